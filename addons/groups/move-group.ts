/**
 * Records a move or a renewal, and waits for its end. `pub/group-moves.ts` carries it out, in any tab.
 */
import type { Replacement } from '../admission/messages.js'
import { GossipError } from '../../lib/base/errors.js'
import { createSecret } from '../private/secret.js'
import { checkSpace, groupIn } from './catalog.js'
import { beginMove, hasBeenOwner, type GroupRow } from './group-row.js'
import { invitationOf } from './invitation.js'
import { goneError } from './published-list.js'
import { timeoutMsDefault, type RemovalOptions } from './options.js'
import { checkCopyable } from './pub/copy-live-values.js'
import type { Answer } from './pub/pub-link.js'
import type { Tab } from './tab.js'

/**
 * Resolves with the group in its new room, once that is uploaded or full. If the room is full,
 * whatever does not fit at the pub stays on the owner's device.
 */
export async function replaceRoom(tab: Tab, id: string, how: Replacement, options: RemovalOptions): Promise<GroupRow> {
  const { timeoutMs = timeoutMsDefault, discard = false } = options
  const { context } = tab
  const room = await record(tab, id, how, { timeoutMs, discard })
  let refusal: Error | undefined
  const stopWatching = tab.active?.moves.watch(room, (error) => {
    refusal = error
  })
  const cause = (): Error | null => tab.conditions()(context.catalog.find(room) ?? groupIn(context.catalog.value, id)).error
  return context.until(() => {
    const next = context.catalog.value.groups.find((group) => group.room === room || group.former.includes(room))
    if (next !== undefined) return isFinished(tab, next) && next
    if (groupIn(context.catalog.value, id).move?.room === room) return false
    throw refusal ??
      new GossipError('ERR_RIGHT', 'the pub has refused the new room, or another move came first; this call changed nothing.')
  }, { timeoutMs, outcome: 'the work continues in the background, and groups.list will have the new link', cause }).finally(
    stopWatching
  )
}

function isFinished(tab: Tab, next: GroupRow): boolean {
  return next.replaced.length === 0 || ['full', 'gone'].includes(tab.conditions()(next).state)
}

/** Resolves with the new room's name. A second call joins the first, as after a double click. */
async function record(tab: Tab, id: string, how: Replacement, { timeoutMs, discard }: RemovalOptions): Promise<string> {
  const { catalog } = tab.context
  const { room, secret } = await invitationOf(await createSecret())
  await catalog.refresh()
  const { own } = await tab.demand((active) => {
    const group = groupIn(catalog.value, id)
    checkMovable(group, how)
    if (tab.lock.isTaken || !active.own.journal.isReady(group.room)) return false
    if (group.move !== null) return active
    const answer = active.pub.connection?.answers.get(group.room)
    if (answer === undefined) return false
    checkAnswer(answer, group, how)
    return active
  }, { timeoutMs, outcome: 'nothing was changed' })
  if (how === 'renew' && !discard) await own.journal.use(groupIn(catalog.value, id).room, checkCopyable)
  return own.update((draft) => {
    if (how === 'renew') checkSpace(draft)
    const group = groupIn(draft, id)
    checkMovable(group, how)
    return beginMove(group, { how, room, secret, slot: own.journal.slot }, discard === true).room
  })
}

/** Refuses a call whose new link the pub would not confirm. */
function checkAnswer({ refusal, isListed }: Answer, group: GroupRow, how: Replacement): void {
  if (refusal !== null && hasBeenOwner(group)) throw refusal
  if (!isListed || how !== 'move') return
  const problem = 'the pub knows the group only by a listed ticket, and not by its id'
  throw new GossipError('ERR_RIGHT', `${problem}; nothing was changed. To remove a member, renew or copy the group.`)
}

function checkMovable(group: GroupRow, how: Replacement): void {
  if (group.gone !== null) throw goneError(group.gone)
  if (group.move === null || group.move.how === how) return
  throw new GossipError('ERR_LOCKED', 'the group is being moved or renewed; nothing was changed. Try again when it is saved.')
}
