/**
 * Serves `/folders` for the page's tree: the folders directly under a prefix, with their sizes.
 *
 * A folder is a prefix that ends with a slash. The walk skips the names inside each folder.
 */
import { setImmediate as turn } from 'node:timers/promises'
import { BoundedMap } from '../../../lib/base/bounded-map.js'
import type { Named } from '../../../lib/host/store/names.js'
import { ownerOf } from '../../../lib/protocol/signed/identity.js'
import { rowsMax } from '../../common/limits.js'
import { atPath, type Request, type Route } from '../answer.js'
import { internalParameters } from '../api/table.js'
import { Query } from '../query.js'
import type { NameDirectory } from '../state/name-directory.js'
import type { HostStateWatch } from '../state/host-state.js'

export type Folders = { folders: { prefix: string; names: number }[]; hasMore: boolean }

/** The folders in one answer. */
const foldersMax = 100

/** The answers that are kept until a name is added or removed. Pages ask every second. */
const keptMax = 64

export function foldersRoute(watch: HostStateWatch): Route {
  const kept = new BoundedMap<string, { version: number; json: Folders }>(keptMax)
  return atPath('folders', async (request) => {
    const query = new Query(request.query, internalParameters.get('folders') ?? [])
    const [prefix, after] = [query.text('prefix') ?? '', query.text('after')]
    const { directory } = watch
    await directory.current()
    const [key, { version }] = [JSON.stringify([prefix, after, request.isServer]), directory]
    const known = kept.get(key)
    const json = known?.version === version ? known.json : await foldersOf(directory, prefix, after, request)
    kept.set(key, { version, json })
    return { json }
  })
}

/** `last` is the last folder of the previous answer, or null. */
async function foldersOf(
  directory: NameDirectory,
  prefix: string,
  last: string | null,
  { isServer, signal }: Request
): Promise<Folders> {
  const search = { text: '', kind: null, isServer }
  // The base64 of an identity may have slashes.
  const startOf = (name: string): number => Math.max(prefix.length, ownerOf(name)?.length ?? 0)
  /** Returns the size of a folder, and its last name. */
  const measure = async (folder: string): Promise<{ names: number; end: Named }> => {
    const { found, names: [end] } = await directory.list(search, { prefix: folder, descending: true, offset: 0, limit: 1 })
    return { names: found, end: end ?? { name: folder, kind: '' } }
  }
  const folders: Folders['folders'] = []
  let after = last === null ? null : (await measure(last)).end
  // A connection that has closed gets no answer, so the rest of the walk would be wasted.
  for (;; await turn()) {
    signal.throwIfAborted()
    const { names, next } = await directory.list(search, { prefix, after, offset: 0, limit: rowsMax })
    const inner = names.find(({ name }) => name.includes('/', startOf(name)))?.name
    if (inner === undefined && next === null) return { folders, hasMore: false }
    after = names.at(-1) ?? null
    if (inner === undefined) continue
    if (folders.length === foldersMax) return { folders, hasMore: true }
    const folder = inner.slice(0, inner.indexOf('/', startOf(inner)) + 1)
    const { names: size, end } = await measure(folder)
    if (size > 0) folders.push({ prefix: folder, names: size })
    after = end
  }
}
