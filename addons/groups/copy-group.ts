/**
 * Implements `copy`: begins a new group with the live values that this device has of another. It needs no pub.
 *
 * The new room is in the journal's `drops` until it is whole. So a crash leaves no part of a copy behind.
 */
import { createSecret } from '../private/secret.js'
import type { ActiveTab } from './active-tab.js'
import { checkSpace, groupIn } from './catalog.js'
import { newGroup, type GroupRow } from './group-row.js'
import { invitationOf, type Invitation } from './invitation.js'
import { timeoutMsDefault, type RemovalOptions } from './options.js'
import { checkCopyable, copyValues, leftBehindError } from './pub/copy-live-values.js'
import type { Tab } from './tab.js'
import { takenError } from './tabs/held-journal.js'
import type { OwnJournal } from './tabs/own-journal.js'

/** Resolves with the new group's id. If it rejects, nothing was changed. */
export async function copyGroup(tab: Tab, id: string, options: RemovalOptions): Promise<string> {
  const { timeoutMs = timeoutMsDefault, discard = false } = options
  const { context, context: { catalog } } = tab
  const next = await invitationOf(await createSecret())
  await catalog.refresh()
  for (;;) {
    const { own, room } = await tab.demand((active) => {
      const group = groupIn(catalog.value, id)
      if (!discard && isFetching(active, group)) return false
      const hasAllTabs = active.own.journal.isReady(group.room) && active.siblings.coverage()(group.room)
      return hasAllTabs && !tab.lock.isTaken && { own: active.own, room: group.room }
    }, { timeoutMs, outcome: 'nothing was changed. With { discard: true }, a copy does not wait for the pub' })
    // A move may rename the room before this work has its turn.
    const errors = await own.exclusive(async () => (own.journal.isReady(room) ? copyRoom(own, room, next, discard) : null))
    if (errors === null) continue
    if (errors.length > 0) context.report(leftBehindError('copy', errors), id)
    return next.id
  }
}

/** Whether writes may be on their way from the pub. A group that was just joined is still empty. */
function isFetching({ pub }: ActiveTab, group: GroupRow): boolean {
  const { room } = group
  const peer = pub.connection?.peer
  if (peer === undefined || !pub.isSyncable(group) || peer.fetched(room) !== null) return false
  const survey = peer.survey()
  const pending = survey.pendingOf(room)
  return !survey.isInSync(room) && pending?.reason !== 'forbidden' && pub.errorOf(pending) === null
}

/** Resolves with the errors of the names that stay behind. */
async function copyRoom(own: OwnJournal, room: string, next: Invitation, discard: boolean): Promise<Error[]> {
  const { journal } = own
  if (!discard) await journal.use(room, checkCopyable)
  await own.update((draft) => {
    checkSpace(draft)
    draft.journals[journal.slot]?.drops.push(next.room)
  })
  const errors = await journal.use(room, (old) => journal.fill(next, (fresh) => copyValues(old, fresh)))
  const [firstError] = errors
  if (firstError !== undefined && !discard) throw firstError
  await own.update((draft) => {
    const row = draft.journals[journal.slot]
    if (journal.isClosed || !row?.drops.includes(next.room)) throw takenError()
    checkSpace(draft)
    row.drops = row.drops.filter((dropped) => dropped !== next.room)
    draft.groups.push(newGroup({ ...next, isCreator: true }))
  })
  return errors
}
