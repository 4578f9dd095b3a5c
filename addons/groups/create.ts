/**
 * Opens a device's groups in Node. Pages get `page/index.ts`, with the types of this file.
 */
import type { Schema } from '../../lib/base/schema.js'
import { openFolder } from './folder-device.js'
import { Groups } from './groups.js'
import { checkGroupsOptions, type GroupsOptions } from './options.js'

/**
 * Opens the private groups of this device. `S` tells the compiler the stores' names and values.
 *
 * A page passes `journal`, and Node passes `folder`. Without `folder`, Node stores and dials nothing,
 * so a server can render the page's code. In a page, a second call closes the groups of the first.
 *
 * Rejects with `ERR_OPTION`, `ERR_DISK`, `ERR_JOURNAL`, or with `ERR_LOCKED` if another process has the folder.
 *
 * @example
 * ```ts
 * import { createGroups } from 'pull-gossip/groups'
 *
 * const groups = await createGroups({ folder: 'family' })
 * const store = await groups.open(await groups.create())
 * store.set('list').add('milk')
 * console.log(groups.list.value.map(({ state }) => state)) // prints: [ 'waiting' ]
 * await groups.close()
 * ```
 */
export async function createGroups<S extends Schema = Schema>(options: GroupsOptions): Promise<Groups<S>> {
  checkGroupsOptions(options)
  const given = { ...options }
  return given.folder === undefined ? new Groups<S>(null, given) : new Groups<S>(await openFolder(given.folder), given).start()
}
