/**
 * Serves `DELETE` on a counter, register or set, and on `/names`.
 *
 * A deletion cannot be undone, so it takes its parameters only in their exact spelling, and only once.
 */
import { GossipError, isGossipError } from '../../../lib/base/errors.js'
import { together } from '../../../lib/host/store/dry-run.js'
import type { Store } from '../../../lib/host/store/store.js'
import { isServerName } from '../../../lib/protocol/log/server-names.js'
import { deletableKinds, type KindName } from '../../common/kinds.js'
import { checkName, checkWriteAccess, fields, hasBody, Refusal, type Answer, type Request, type Route } from '../answer.js'
import { parametersOf } from '../api/table.js'
import { Query } from '../query.js'
import type { HostStateWatch } from '../state/host-state.js'
import { isKept, kept } from './kept-after-removal.js'
import { doubted } from './value-answer.js'
import { IdempotencyNote, noteFields } from './idempotent-writes.js'

/** Which names are meant. `text` is the name, or the prefix if `name` is null. */
type Selection = { name: string | null; text: string; kind: KindName | null }

/** The deletions that are under way, by the name of their note. */
type Running = Map<string, Promise<Answer>>

/** Deletes one name of one kind. `parameters` are those that the query may have. */
export async function deleteOne(
  store: Store,
  what: { kind: string; name: string },
  request: Request,
  parameters: readonly string[]
): Promise<Answer> {
  const { kind, name } = what
  const note = IdempotencyNote.of(store, await fieldsOfDeletion(request, parameters), { delete: name, kind })
  if (kind === 'register' && note?.name === name) throw deletesNote()
  if (note?.isWritten === true) return { json: { name, deleted: false, ...doubted(store), repeated: true } }
  let deleted = false
  const remove = (): true => {
    deleted = store.delete(what)
    return true
  }
  // The note comes first: a second deletion would remove what was written since the first.
  if (note === null) remove()
  else note.writeBefore(remove)
  return { json: { name, deleted, ...kept(store, Number(isKept(store, kind, name)), 'name'), ...doubted(store) } }
}

/** Serves `DELETE /names`: one `name` in all kinds, or all names with a `prefix`. */
export function deleteNamesRoute(watch: HostStateWatch): Route {
  const running: Running = new Map()
  return (request) => {
    const { method, path } = request
    return method === 'DELETE' && path.length === 1 && path[0] === 'names' ? deleteNames(watch, request, running) : null
  }
}

async function deleteNames(watch: HostStateWatch, request: Request, running: Running): Promise<Answer> {
  const { store } = watch.node
  const parameters = parametersOf('/names', 'delete')
  const given = await fieldsOfDeletion(request, parameters)
  const selection = selectionIn(new Query(request.query, parameters))
  const { name, text, kind } = selection
  checkName(request, text)
  const note = IdempotencyNote.of(store, given, { [name === null ? 'deleteAll' : 'delete']: text, kind })
  if (note === null) return deleteSelected(watch, selection, null)
  if ((kind ?? 'register') === 'register' && (name === null ? note.name.startsWith(text) : note.name === text))
    throw deletesNote()
  // A retry after a timeout may arrive before the first request has written its note.
  while (running.has(note.name)) await Promise.allSettled([running.get(note.name)])
  const answer = deleteSelected(watch, selection, note).finally(() => running.delete(note.name))
  running.set(note.name, answer)
  return answer
}

async function deleteSelected(
  watch: HostStateWatch,
  selection: Selection,
  note: IdempotencyNote | null
): Promise<Answer> {
  const { store } = watch.node
  const { name, text, kind } = selection
  if (note?.isWritten === true) return { json: { deleted: 0, ...doubted(store), repeated: true } }
  // The dry run refuses a note without space before anything is deleted.
  together(store, () => (store.dryRun === undefined ? undefined : note?.write()))
  const deleted = name === null
    ? await store.deleteAll({ prefix: text, kind: kind ?? undefined })
    : deleteInKinds(store, name, kindsOf(selection))
  try {
    // The note comes last, so that a retry completes a deletion that was interrupted.
    note?.write()
  } catch (error) {
    if (!isGossipError(error)) throw error
    const message = `${deleted} names were deleted, but once could not be recorded (${error.code}): do not repeat it.`
    return { status: error.code === 'ERR_FULL' ? 507 : 503, json: { code: error.code, message, written: true } }
  }
  const left = watch.pub === null ? 0 : await countListed(watch, selection)
  return { json: { deleted, ...kept(store, left, 'name'), ...doubted(store) } }
}

function kindsOf({ kind }: Selection): readonly KindName[] {
  return kind === null ? deletableKinds : [kind]
}

/** Returns how many of the kinds had the name. An error says which were deleted before it. */
function deleteInKinds(store: Store, name: string, kinds: readonly KindName[]): number {
  const deleted: KindName[] = []
  try {
    for (const kind of kinds) if (store.delete({ kind, name })) deleted.push(kind)
  } catch (error) {
    if (deleted.length === 0 || !isGossipError(error)) throw error
    throw new GossipError(error.code, `the ${deleted.join(' and the ')} of that name was deleted, and then: ${error.message}`)
  }
  return deleted.length
}

/** Counts the selected names that a signed host lists. */
async function countListed(watch: HostStateWatch, selection: Selection): Promise<number> {
  const { name, text: prefix } = selection
  if (name !== null) return kindsOf(selection).filter((kind) => isKept(watch.node.store, kind, name)).length
  let count = 0
  for (const kind of kindsOf(selection)) {
    count +=
      (await watch.directory.list({ text: '', kind, isServer: isServerName(prefix) }, { prefix, offset: 0, limit: 0 })).found
  }
  return count
}

function selectionIn(query: Query): Selection {
  const [name, prefix, kind] = [query.text('name'), query.text('prefix'), query.one('kind', deletableKinds)]
  const text = name ?? prefix
  if (text === null || (name !== null && prefix !== null))
    throw new Refusal(400, 'give either name or prefix; nothing was deleted.')
  if (prefix === '') throw new Refusal(400, 'the prefix is empty, and would match every name; nothing was deleted.')
  // An unset variable of a script must not widen the deletion to all kinds.
  if (query.text('kind') === '') throw new Refusal(400, 'kind is empty: give it a value, or leave it out; nothing was deleted.')
  return { name, text, kind }
}

/** Checks the write access and the parameters, and returns `once` and `onceMs`. The body is optional. */
async function fieldsOfDeletion(request: Request, parameters: readonly string[]): Promise<Map<string, unknown>> {
  checkWriteAccess(request)
  for (const key of request.query.keys()) {
    if (!parameters.includes(key)) {
      throw new Refusal(
        400,
        `DELETE has no parameter ${JSON.stringify(key)}, only ${parameters.join(', ')}; nothing was deleted.`
      )
    }
    if (request.query.getAll(key).length > 1) throw new Refusal(400, `${key} is given twice; nothing was deleted.`)
  }
  if (request.path.length > 1 && request.query.has('name')) throw new Refusal(400, 'name is given twice; nothing was deleted.')
  return fields(hasBody(request) ? request : { ...request, body: () => Promise.resolve({}) }, noteFields)
}

function deletesNote(): Refusal {
  return new Refusal(400, 'once names a register that this request deletes: choose another name; nothing was deleted.')
}
