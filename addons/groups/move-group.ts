/**
 * Records a move or a renewal, and waits for its end. `pub/group-moves.ts` carries it out, in any tab.
 */
import type { Replacement } from '../admission/messages.js'
import { GossipError } from '../../lib/base/errors.js'
import { ignore } from '../../lib/base/pull.js'
import { createSecret } from '../private/secret.js'
import type { ActiveTab } from './active-tab.js'
import { checkSpace, groupIn } from './catalog.js'
import { beginMove, hasBeenOwner, type GroupRow } from './group-row.js'
import { invitationOf } from './invitation.js'
import { goneError } from './published-list.js'
import { timeoutMsDefault, type RemovalOptions } from './options.js'
import { checkCopyable } from './pub/copy-live-values.js'
import { listedError, type GroupMoves } from './pub/group-moves.js'
import type { Answer } from './pub/pub-link.js'
import type { Tab } from './tab.js'
import type { HeldJournal } from './tabs/held-journal.js'

/**
 * Resolves with the group in its new room, once that is uploaded or full. If the room is full,
 * whatever does not fit at the pub stays on the owner's device.
 */
export async function replaceRoom(tab: Tab, id: string, how: Replacement, options: RemovalOptions): Promise<GroupRow> {
  const { timeoutMs = timeoutMsDefault, discard = false } = options
  const { context } = tab
  const recording = record(tab, id, how, { timeoutMs, discard })
  const room = await tab.whileRecording(id, recording)
  let refusal: Error | undefined
  let goesOn = false
  const stopWatching = tab.active?.moves.watch(room, (error, isRetried) => {
    refusal = error
    goesOn = isRetried
  })
  const cause = (): Error | null => tab.conditions()(context.catalog.find(room) ?? groupIn(context.catalog.value, id)).error
  return context.until(() => {
    const next = context.catalog.value.groups.find((group) => group.room === room || group.former.includes(room))
    if (next !== undefined) return isFinished(tab, next) && next
    // A move that is given up must have left the catalog, or it would lock the caller's next call.
    if (!goesOn && groupIn(context.catalog.value, id).move?.room === room) return false
    throw refusal ??
      new GossipError('ERR_RIGHT', 'the pub has refused the new room, or another move came first; this call changed nothing.')
  }, { timeoutMs, outcome: 'the work continues in the background, and groups.list will have the new link', cause }).finally(
    stopWatching
  )
}

function isFinished(tab: Tab, next: GroupRow): boolean {
  return next.replaced.length === 0 || ['full', 'gone'].includes(tab.conditions()(next).state)
}

/**
 * Stores the call in the catalog, also offline, and resolves with the new room's name. A second call
 * joins the first, as after a double click.
 *
 * The room is paused from the call's own turn on. So no later write reaches a peer, or outlives a
 * crash, unless the catalog has the move, which then holds the room back.
 */
async function record(tab: Tab, id: string, how: Replacement, { timeoutMs, discard }: RemovalOptions): Promise<string> {
  const { catalog } = tab.context
  const withRoom = (active: ActiveTab | null): ActiveTab | false =>
    active?.own.journal.isReady(groupIn(catalog.value, id).room) === true && active
  // These two waits may come before the pause: if one is needed, no store of the group is open.
  if (catalog.find(id) === undefined) await catalog.refresh()
  const { own, own: { journal }, pub, moves } = withRoom(tab.active) ||
    await tab.demand(withRoom, { timeoutMs, outcome: 'nothing was changed' })
  const old = groupIn(catalog.value, id)
  checkMovable(old, how, moves)
  checkAnswer(pub.connection?.answers.get(old.room), old, how)
  const resume = journal.port.pause(old.room)
  try {
    if (how === 'renew' && !discard) await checkPaused(journal, old.room)
    const { room, secret } = await invitationOf(await createSecret())
    return await own.update((draft) => {
      if (how === 'renew') checkSpace(draft)
      const group = groupIn(draft, id)
      checkMovable(group, how, moves)
      return beginMove(group, { how, room, secret, slot: journal.slot }, discard === true).room
    })
  } finally {
    resume()
  }
}

/** Runs `checkCopyable` on a paused room. It does not await `close`, which would hang until the pause ends. */
async function checkPaused(journal: HeldJournal, room: string): Promise<void> {
  const store = await journal.open(room)
  try {
    checkCopyable(store)
  } finally {
    store.close().catch(ignore)
  }
}

/** Refuses a call if the pub has already said that it would not confirm the new link. */
function checkAnswer(answer: Answer | undefined, group: GroupRow, how: Replacement): void {
  if (answer === undefined) return
  if (answer.refusal !== null && hasBeenOwner(group)) throw answer.refusal
  if (answer.isListed && how === 'move') throw listedError()
}

/** A move may replace a renewal that the pub refuses, and the other way round. */
function checkMovable(group: GroupRow, how: Replacement, moves: GroupMoves): void {
  if (group.gone !== null) throw goneError(group.gone)
  if (group.move === null || group.move.how === how || moves.isRefused(group)) return
  throw new GossipError('ERR_LOCKED', 'the group is being moved or renewed; nothing was changed. Try again when it is saved.')
}
