/**
 * Defines what a member asks a pub, and what the pub answers. See spec/rooms.md.
 *
 *     ['admits']                                 the pub's first message after `hi`
 *     ['ask', number, token, verb, ...fields]
 *     ['answer', number, word, isOwner, ...notes]
 *     ['recheck', room]                          `isOwner` has changed for this member
 */
import { GossipError, isGossipError, type GossipErrorCode } from '../../lib/base/errors.js'
import { isObject } from '../../lib/base/json.js'

/** A move keeps the group's id. A renewal begins a group with a new id. */
export type Replacement = 'move' | 'renew'

/** The tickets in one `replay`. */
export const replayedMax = 10

export type Request =
  | ['check', id: string, room: string]
  | ['admit', ticket: string]
  | ['replay', tickets: string[]]
  | [Replacement, room: string, ticket: string]
  | ['release' | 'end', room: string]

/**
 * What a room is to a group.
 *
 * | state | meaning |
 * |---|---|
 * | `current` | the pub serves the room as that group |
 * | `unknown` | the room is not admitted yet |
 * | `moved`, `renewed`, `ended` | the room is retired for good |
 * | `unlisted` | the operator has removed the room's ticket, and may add it again |
 * | `foreign` | the room belongs to another group |
 * | `unsupported` | the pub takes no requests |
 */
export const roomStates = ['current', 'unknown', 'moved', 'renewed', 'ended', 'unlisted', 'foreign', 'unsupported'] as const

/**
 * What a pub may add to a room's state.
 *
 * | note | meaning |
 * |---|---|
 * | `token` | the member has sent a token that is wrong, replaced or withdrawn |
 * | `listed` | the room is `foreign` only because the operator has listed its ticket, which names no id |
 * | `unfetched` | the operator or a loss has retired the room, so a member may have the last copy of a write |
 * | `other` | the member has a valid token or login, and the room has another owner |
 * | `held` | the room is `current`, but the pub was restored, and waits for the owner. The answer's word is `unknown` |
 */
export type Note = 'token' | 'listed' | 'unfetched' | 'other' | 'held'

/** `isOwner`: whether the member that asks may move, renew and end the group. The other flags are notes. */
export type Standing = {
  state: (typeof roomStates)[number]
  isOwner: boolean
  isListed?: true
  isUnfetched?: true
  hasOtherOwner?: true
  isHeld?: true
}

const refusals = {
  unsupported: ['ERR_RIGHT', 'the pub does not take this request', 'Ask its operator to update the pub.'],
  token: ['ERR_RIGHT', 'the token is missing, wrong or withdrawn', "Ask the pub's operator for a token."],
  owner: ['ERR_RIGHT', "only the group's owner may do this", "The pub's operator can reassign the group."],
  retired: ['ERR_RIGHT', 'the group has moved, or was renewed, ended or removed', 'Ask a member for the new link.'],
  unknown: ['ERR_RIGHT', 'the pub has not admitted that room', "The group's creator must connect first, with a token."],
  taken: ['ERR_RIGHT', 'that room is in use, or was used before', 'Create the new room from a new secret.'],
  rooms: ['ERR_FULL', 'the owner has as many rooms as the quota roomsMax allows', 'End a group, or finish a move.'],
  full: ['ERR_FULL', 'the pub has admitted as many rooms as its limit admittedMax allows', 'Ask its operator to raise that.'],
  daily: ['ERR_FULL', 'the owner got as many rooms in 24 hours as the quota dailyMax allows', 'Try again later.']
} as const satisfies Record<string, readonly [GossipErrorCode, string, string]>

/** Why a pub refuses a request. A refused request has changed nothing. */
export type Refusal = keyof typeof refusals

export function isRefusal(word: unknown): word is Refusal {
  return typeof word === 'string' && Object.hasOwn(refusals, word)
}

/** The code and the problem of a refusal, without the advice for the one who has asked. */
export function problemOf(cause: Refusal): string {
  const [code, problem] = refusals[cause]
  return `${code}: ${problem}`
}

export function refused(cause: Refusal): GossipError {
  const [code, problem, remedy] = refusals[cause]
  return new GossipError(code, `${problem}; nothing was changed. ${remedy}`, { cause })
}

/** Returns why the pub has refused a request. Null means that the outcome is unknown, so repeat the request. */
export function refusalOf(error: unknown): Refusal | null {
  return isGossipError(error) && isRefusal(error.cause) ? error.cause : null
}

/** Returns the unvalidated message in a frame of rooms, or an empty list. */
export function messageIn(frame: unknown): readonly unknown[] {
  return isObject(frame) && Array.isArray(frame['$']) ? frame['$'] : []
}
