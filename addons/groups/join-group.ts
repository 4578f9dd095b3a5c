/**
 * Follows a link: adds its group, or moves a group of this device to the link's room.
 */
import type { Standing } from '../admission/messages.js'
import type { PubRequests } from '../admission/requests.js'
import { misuse, type GossipError } from '../../lib/base/errors.js'
import { ignore } from '../../lib/base/pull.js'
import { groupRoomPrefix } from '../../lib/host/core/group-part.js'
import { checkSpace, type Contents } from './catalog.js'
import { correctId, moveTo, newGroup } from './group-row.js'
import { linkError, type Invitation } from './invitation.js'
import type { Tab } from './tab.js'

/** Two random names share so many characters in a row about once in ten billion pairs. */
const sharedLengthMin = 8

/** Resolves with the group's id. If it rejects, nothing was changed. */
export async function join(tab: Tab, invitation: Invitation, timeoutMs: number): Promise<string> {
  const { id, room } = invitation
  const { catalog } = tab.context
  await catalog.refresh()
  const known = knownId(catalog.value, invitation)
  if (known !== null) return known
  const from = catalog.find(id)?.room
  // A room that `createRooms` has written must open offline, and also if the pub has retired it.
  const isStored = id === room && (await tab.demand(({ own }) => own.journal)).otherRooms.includes(room)
  const deadline = { timeoutMs, outcome: 'nothing was changed. Follow the link again when you are online' }
  if (!isStored) await tab.ask(({ requests }) => checkAtPub(requests, invitation, from), deadline)
  if (from !== undefined) {
    // A new window's journal is empty at first, and the question may show the group's title.
    await tab.demand(({ own, siblings }) => own.journal.isPrepared && siblings.coverage()(from), deadline).catch(ignore)
    await confirm(tab, id)
  }
  return tab.update((draft) => knownId(draft, invitation) ?? add(draft, invitation, from))
}

/**
 * Returns the id under which this device has the link's room; null if the link has news.
 *
 * @throws GossipError `ERR_LINK` if this device knows that the link is old.
 */
function knownId({ groups }: Contents, { id, room }: Invitation): string | null {
  const same = groups.find((group) => group.room === room)
  if (same === undefined) {
    if (groups.some((group) => group.id === room || group.former.includes(room))) throw oldLink()
    return null
  }
  if (same.id !== id && id !== room) return null
  if (same.gone !== null && same.gone !== 'unlisted') throw oldLink()
  return same.id
}

/**
 * Rejects with `ERR_LINK` unless the pub confirms the link, and a move away from this device's room `from`.
 *
 * At a pub that has lost the group, a removed member can admit the first room again, and move that.
 * The rooms of an id form one chain, and only a holder of a room's ticket can put the room into it.
 */
async function checkAtPub(requests: PubRequests, invitation: Invitation, from: string | undefined): Promise<void> {
  checkStanding(invitation, await standingOfLink(requests, invitation))
  if (from === undefined) return
  const { state } = await requests.check(invitation.id, from)
  if (state === 'moved') return
  const remedy = 'If you trust its sender, copy the group to keep unsent writes, leave it, and follow the link again.'
  throw linkError("the pub knows of no move from this device's room, so the link may be forged", remedy)
}

/** A listed ticket names no id. So an id that the pub does not know passes, and such a link moves no group. */
async function standingOfLink(requests: PubRequests, { id, room }: Invitation): Promise<Standing> {
  const standing = await requests.check(id, room)
  if (!standing.isListed || isDamagedCopy(id, room)) return standing
  const first = await requests.check(id, id)
  return first.state === 'unknown' ? requests.check(room, room) : standing
}

/** Until a group moves, its id is its room's name. After a move, the two have nothing in common. */
function isDamagedCopy(id: string, room: string): boolean {
  const characters = id.slice(groupRoomPrefix.length).toLowerCase()
  for (let end = sharedLengthMin; end <= characters.length; end += 1) {
    if (room.toLowerCase().includes(characters.slice(end - sharedLengthMin, end))) return true
  }
  return false
}

/** A group's first room may still wait for its admission. Any later one needs the pub's word. */
function checkStanding({ id, room }: Invitation, { state }: Standing): void {
  if (state === 'current' || (id === room && (state === 'unknown' || state === 'unsupported'))) return
  if (['moved', 'renewed', 'ended', 'unlisted'].includes(state)) throw oldLink()
  if (state !== 'unknown') throw forgedLink()
  const problem = 'the pub does not confirm this link: it is damaged or forged, or the pub has lost the group'
  throw linkError(problem, "Ask the group's owner to connect, and to send the link again.")
}

async function confirm({ context: { given: { confirmMove } } }: Tab, id: string): Promise<void> {
  if (confirmMove === undefined)
    throw misuse('the link moves a group of this device: give createGroups the option confirmMove, which asks the user')
  const answer: unknown = await confirmMove(id)
  if (answer !== true) throw linkError('the move was not confirmed', 'Follow the link again to move the group.')
}

/** @param from is the room that the user has agreed to move */
function add(draft: Contents, invitation: Invitation, from: string | undefined): string {
  const { id, room } = invitation
  const group = draft.groups.find((one) => one.id === id)
  const twin = draft.groups.find((one) => one.room === room)
  if (group?.room !== from) throw linkError('the group has changed meanwhile', 'Follow the link again.')
  if (twin !== undefined) {
    if (group !== undefined || twin.gone !== 'foreign') throw forgedLink()
    correctId(twin, id)
  } else if (group === undefined) {
    checkSpace(draft)
    draft.groups.push(newGroup(invitation))
  } else if (group.gone === 'renewed' || group.gone === 'ended') throw forgedLink()
  else moveTo(group, invitation)
  return id
}

function oldLink(): GossipError {
  return linkError('the link is old: its group has moved, or was renewed or ended', 'Ask a member for the new link.')
}

function forgedLink(): GossipError {
  return linkError('the pub does not confirm this link, so it is damaged or forged', 'Ask a member for the whole link.')
}
