/**
 * Opens a group's store for the application, and refuses the writes that could never be sent.
 */
import { GossipError } from '../base/errors.js'
import { groupIn, type Contents, type GroupRow } from './catalog.js'
import type { GroupStore } from './device.js'
import { goneError } from './list.js'
import type { Removal } from './removal.js'
import type { Tab } from './tab.js'

export async function openStore(tab: Tab, removal: Removal, id: string): Promise<GroupStore> {
  const { catalog } = tab.context
  if (catalog.find(id) === undefined) await catalog.refresh()
  for (;;) {
    const { journal, room } = await tab.until(({ own }) => {
      const [group, failure] = [groupIn(catalog.value, id), own.jobs.failureOf('prepare')]
      if (own.journal.isReady(group.room)) return { journal: own.journal, room: group.room }
      if (failure !== null) throw failure
      return false
    })
    // The group may move, or another tab may take the journal, while the room loads.
    const isCurrent = (): boolean => journal.isReady(room) && catalog.find(id)?.room === room
    const store = await journal.open(room).catch((error: unknown) => (isCurrent() ? Promise.reject(error) : null))
    if (store !== null && isCurrent()) return guarded(store, tab, removal, id)
  }
}

/** Each write of a store begins with `checkOpen`. */
function guarded(store: GroupStore, { context: { catalog } }: Tab, removal: Removal, id: string): GroupStore {
  let contents: Contents | undefined
  let group: GroupRow | undefined
  const checkOpen = (): void => {
    if (store.isClosed) throw closedError()
    if (contents !== catalog.value) [contents, group] = [catalog.value, catalog.find(id)]
    if (group === undefined || removal.isRemoving(group)) throw pausedError('removed from this device')
    if (group.gone !== null) throw goneError(group.gone)
    if (group.move?.how === 'renew') throw pausedError('renewed')
  }
  return Object.assign(store, { checkOpen })
}

function closedError(): GossipError {
  const remedy = 'A move or another tab closes it too: open the group again at the event reopen.'
  return new GossipError('ERR_CLOSED', `this store of the group is closed; nothing was written. ${remedy}`)
}

function pausedError(what: string): GossipError {
  return new GossipError('ERR_LOCKED', `the group is being ${what}; nothing was written.`)
}
