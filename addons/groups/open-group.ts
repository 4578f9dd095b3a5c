/**
 * Opens a group's store for the application, and refuses the writes that could never be sent.
 */
import { GossipError } from '../../lib/base/errors.js'
import type { StoreHooks } from '../rooms/port/port.js'
import { groupIn, type Contents } from './catalog.js'
import type { GroupRow } from './group-row.js'
import type { GroupStore } from './device.js'
import { goneError } from './published-list.js'
import type { GroupRemoval } from './group-removal.js'
import type { Tab } from './tab.js'

export async function openStore(tab: Tab, removal: GroupRemoval, id: string): Promise<GroupStore> {
  const { catalog } = tab.context
  if (catalog.find(id) === undefined) await catalog.refresh()
  for (;;) {
    const { own, own: { journal }, room } = await tab.until(({ own }) => {
      const { room } = groupIn(catalog.value, id)
      return (own.journal.isReady(room) || own.jobs.failureOf('prepare') !== null) && { own, room }
    })
    if (!journal.isReady(room)) {
      // That failure may be over, or may be about another group.
      await own.prepare(room).catch((error: unknown) => {
        if (!journal.isReady(room) && !journal.isClosed) throw error
      })
      continue
    }
    // The group may move, or another tab may take the journal, while the room loads.
    const isCurrent = (): boolean => journal.isReady(room) && catalog.find(id)?.room === room
    const opening = journal.open(room, guardOf(tab, removal, id))
    const store = await opening.catch((error: unknown) => (isCurrent() ? Promise.reject(error) : null))
    // `move` can pause only a room that is loaded. Any other must get no write until the catalog has the move.
    if (tab.isRecording(id)) await tab.context.until(() => !tab.isRecording(id))
    // After a crash, only the loaded room shows whether it has unsent writes.
    tab.context.reviewSoon()
    if (store !== null && isCurrent()) return store
  }
}

/** Each write runs the guard, so it looks the group up only when the catalog has changed. */
function guardOf({ context: { catalog } }: Tab, removal: GroupRemoval, id: string): StoreHooks['guard'] {
  let contents: Contents | undefined
  let group: GroupRow | undefined
  return (store) => {
    if (store.isClosed) throw closedError()
    if (contents !== catalog.value) {
      contents = catalog.value
      group = catalog.find(id)
    }
    if (group === undefined || removal.isRemoving(group)) throw pausedError('removed from this device')
    if (group.gone !== null) throw goneError(group.gone)
    if (group.move?.isCopying) throw pausedError('renewed')
  }
}

function closedError(): GossipError {
  const remedy = 'A move or another tab closes it too: open the group again at the event reopen.'
  return new GossipError('ERR_CLOSED', `this store of the group is closed; nothing was written. ${remedy}`)
}

function pausedError(what: string): GossipError {
  return new GossipError('ERR_LOCKED', `the group is being ${what}; nothing was written.`)
}
