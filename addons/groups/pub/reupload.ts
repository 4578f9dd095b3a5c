/**
 * Brings a group to a pub that lacks its room: a new group, or one that the pub has lost.
 *
 * 1. Only an owner's device does that. Another member could undo a removal.
 * 2. One request closes the former rooms and opens the current one, so no former room opens meanwhile.
 * 3. The device never fetches a former room that a restore has revived. Removed members can write to it.
 * 4. If the pub's rooms of this id cannot lead to this device's room, the group is *stranded*.
 */
import { refusalOf, replayedMax, type Refusal, type Standing } from '../../admission/messages.js'
import type { PubRequests } from '../../admission/requests.js'
import { GossipError } from '../../../lib/base/errors.js'
import { groupIn } from '../catalog.js'
import { hasBeenOwner, releaseLater, type GroupRow } from '../group-row.js'
import type { OwnJournal } from '../tabs/own-journal.js'

type EarlierRoom = Standing & { room: string }

/** For each refusal that strands a group: the problem, and the only way out other than copying the group. */
const whyStranded = {
  owner: ['the pub has an earlier room of the group under another owner', "the pub's operator reassigns that room"],
  retired: ['the group has ended at this pub, or has gone on in another room', 'another device of the owner has a working link'],
  taken: ['the pub has an earlier room of the group under another id', 'you use another pub'],
  unknown: ['the pub has lost the group, and this device lacks its first ticket', 'an older device of the owner brings it back']
} as const satisfies Partial<Record<Refusal, readonly [problem: string, wayOut: string]>>

/**
 * Resolves with the reason why the pub does not take the group. Null means that the pub has taken it, or
 * that this user is not its owner. Rejects if the outcome is unknown.
 */
export async function bringToPub(requests: PubRequests, own: OwnJournal, group: GroupRow): Promise<Error | null> {
  const { id, room, ticket, former, isCreator } = group
  const wasOwner = hasBeenOwner(group)
  if (id === room) return isCreator || wasOwner ? refusalIn(requests.admit(ticket)) : null
  const earlier = await Promise.all([...new Set([id, ...former])].map(async (old): Promise<EarlierRoom> => {
    return { room: old, ...await requests.check(id, old) }
  }))
  if (earlier.some(({ state }) => state === 'ended' || state === 'renewed')) return strandedError('retired')
  const revived = earlier.find(({ state }) => state === 'current')
  const ownsFormerRoom = revived !== undefined && revived.isOwner && former.includes(revived.room)
  if (!wasOwner && !ownsFormerRoom) return null
  if (revived?.isOwner) await own.update((draft) => releaseLater(groupIn(draft, id), revived.room))
  const refusal = await refusalIn(replayFrom(requests, group, revived?.room ?? id, earlier))
  const word = refusalOf(refusal)
  return isStranding(word) ? strandedError(word) : refusal
}

/** At an owner's device, asks a restored pub to serve the group's room again. Resolves as `bringToPub` does. */
export async function endHold(
  requests: PubRequests,
  group: GroupRow,
  { isOwner, hasOtherOwner }: Standing
): Promise<Error | null> {
  return isOwner || (hasBeenOwner(group) && !hasOtherOwner) ? refusalIn(requests.admit(group.ticket)) : null
}

/** Resolves with the pub's refusal of a request, or with null. Rejects if the outcome is unknown. */
export function refusalIn(request: Promise<unknown>): Promise<Error | null> {
  return request.then(() => null, (error: Error) => (refusalOf(error) === null ? Promise.reject(error) : error))
}

/** The error of a member that waits for the owner. */
export function notAdmitted({ id, room }: GroupRow, standing: Standing | undefined): GossipError {
  if (standing?.isHeld) {
    const problem = "the pub was restored from a backup, and waits for the group's owner; writes stay on this device."
    const remedy = "Ask the owner to connect or to send the new link, or ask the pub's operator to release the group."
    return new GossipError('ERR_RIGHT', `${problem} ${remedy}`, { cause: 'restored' })
  }
  const byHand = id === room ? ", or give its ticket to the pub's operator" : ''
  const remedy = `Its owner must connect with a token${byHand}. If the owner has done so, the group may have been renewed or ` +
    'ended: ask for a new link. If neither helps, copy it into a new group.'
  const problem = 'the pub has not admitted the group'
  return new GossipError('ERR_RIGHT', `${problem}; writes stay on this device. ${remedy}`, { cause: 'unknown' })
}

async function replayFrom(requests: PubRequests, group: GroupRow, start: string, earlier: EarlierRoom[]): Promise<void> {
  const { ticket, formerTickets = {} } = group
  const first = formerTickets[start]
  // A room that the pub serves can also be moved without its ticket.
  if (first === undefined) return void await requests.replace(start, ticket, 'move')
  const later = earlier.slice(earlier.findIndex(({ room }) => room === start)).slice(1)
  const between = later.filter(({ state }) => state === 'unknown').flatMap(({ room }) => formerTickets[room] ?? [])
  // The newest rooms are the likeliest to have late members.
  await requests.replay([first, ...between.slice(2 - replayedMax), ticket])
}

function isStranding(word: Refusal | null): word is keyof typeof whyStranded {
  return word !== null && word in whyStranded
}

function strandedError(word: keyof typeof whyStranded): GossipError {
  const [problem, wayOut] = whyStranded[word]
  const remedy = `Unless ${wayOut}, copy the group into a new one, and send the members its link.`
  return new GossipError('ERR_RIGHT', `${problem}; writes stay on this device. ${remedy}`, { cause: 'stranded' })
}
