/**
 * Serves `DELETE` on a counter, register or set, and on `/names`.
 *
 * Other requests ignore unrelated parameters. A deletion refuses them: `DELETE /sets/online?has=bob`
 * was meant to delete less than the set.
 */
import { isGossipError } from '../../../lib/base/errors.js'
import { together } from '../../../lib/host/store/dry-run.js'
import type { Store } from '../../../lib/host/store/store.js'
import { deletableKinds, type KindName } from '../../common/kinds.js'
import { checkName, checkWriteAccess, fields, Refusal, type Answer, type Request, type Route } from '../answer.js'
import { parametersOf } from '../api/table.js'
import { Query } from '../query.js'
import { doubted } from './reading.js'
import { Note, noteFields } from './once.js'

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
  const note = Note.of(store, await fieldsOfDeletion(request, parameters), { delete: name, kind })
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
  return { json: { name, deleted, ...doubted(store) } }
}

/** Serves `DELETE /names`: one `name` in all kinds, or all names with a `prefix`. */
export function deleteNamesRoute(store: Store): Route {
  const running: Running = new Map()
  return (request) => {
    const { method, path } = request
    return method === 'DELETE' && path.length === 1 && path[0] === 'names' ? deleteNames(store, request, running) : null
  }
}

async function deleteNames(store: Store, request: Request, running: Running): Promise<Answer> {
  const parameters = parametersOf('/names', 'delete')
  const given = await fieldsOfDeletion(request, parameters)
  const selection = selectionIn(new Query(request.query, parameters))
  const { name, text, kind } = selection
  checkName(request, text)
  const note = Note.of(store, given, { [name === null ? 'deleteAll' : 'delete']: text, kind })
  if (note === null) return deleteSelected(store, selection, null)
  if ((kind ?? 'register') === 'register' && (name === null ? note.name.startsWith(text) : note.name === text))
    throw deletesNote()
  // A retry after a timeout may arrive before the first request has written its note.
  while (running.has(note.name)) await Promise.allSettled([running.get(note.name)])
  const answer = deleteSelected(store, selection, note).finally(() => running.delete(note.name))
  running.set(note.name, answer)
  return answer
}

async function deleteSelected(store: Store, { name, text, kind }: Selection, note: Note | null): Promise<Answer> {
  const kinds = kind === null ? deletableKinds : [kind]
  if (note?.isWritten === true) return { json: { deleted: 0, ...doubted(store), repeated: true } }
  // The dry run refuses a note without room before anything is deleted.
  together(store, () => (store.trial === undefined ? undefined : note?.write()))
  const deleted = name === null
    ? await store.deleteAll({ prefix: text, kind: kind ?? undefined })
    : kinds.filter((one) => store.delete({ kind: one, name })).length
  try {
    // The note comes last, so that a retry completes a deletion that was interrupted.
    note?.write()
  } catch (error) {
    if (!isGossipError(error)) throw error
    const message = `${deleted} names were deleted, but once could not be recorded (${error.code}): do not repeat it.`
    return { status: error.code === 'ERR_FULL' ? 507 : 503, json: { code: error.code, message, written: true } }
  }
  return { json: { deleted, ...doubted(store) } }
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
  const { 'content-length': length = '0', 'transfer-encoding': encoding } = request.raw.headers
  const hasBody = length !== '0' || encoding !== undefined
  return fields(hasBody ? request : { ...request, body: () => Promise.resolve({}) }, noteFields)
}

function deletesNote(): Refusal {
  return new Refusal(400, 'once names a register that this request deletes: choose another name; nothing was deleted.')
}
