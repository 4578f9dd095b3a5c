/**
 * Defines a group's row in the catalog, and each change of its state. Other files only read the row.
 *
 *     newGroup ─► live ─┬─ beginMove ─► moving ─┬─ finishMove ────► live, in the new room
 *                       │                       ├─ abandonMove ───► live, in the old room
 *                       │                       └─ finishRenewal ─► `renewed`, and a new group
 *                       ├─ moveTo ─► live, in the room of a link
 *                       └─ takeStanding ─┬─► `moved` ─ moveTo ─► live
 *                                        ├─► `unlisted`, `foreign` ─ takeStanding, moveTo, correctId ─► live
 *                                        └─► `renewed`, `ended`: final
 *
 * A live group has neither `gone` nor `move`. Two facts change beside that state:
 *
 * | fact | begins with | ends with |
 * |---|---|---|
 * | `replaced`: the pub keeps old rooms for this device | `finishMove`, `finishRenewal`, `releaseLater` | `noteReleased` |
 * | `isLacking`: this copy may be the last | `noteLack`, `takeStanding`, `finishRenewal` | `noteLack`, `finishRenewal` |
 *
 * Call the changes only on the draft of `GroupCatalog.update`.
 */
import type { Replacement, Standing } from '../admission/messages.js'
import type { Vector } from '../rooms/port/port.js'
import type { Invitation } from './invitation.js'

/**
 * A move or renewal that has not reached its new room. The holder of the journal `slot` continues it.
 * No tab syncs the old room with a pub that still serves it to the other members.
 */
export type Move = Readonly<{
  how: Replacement
  room: string
  secret: string
  slot: number
  /** Whether writes that this device cannot take may stay behind. */
  discard?: boolean
  /** Set once the pub has accepted a renewal. The copy could miss a later write. */
  isCopying?: true
}>

export type Gone = 'moved' | 'renewed' | 'ended' | 'unlisted' | 'foreign'

type Row = {
  /** The name of the group's first room. */
  id: string
  room: string
  secret: string
  ticket: string
  /** The group's earlier rooms on this device. A journal that has one renames it. */
  former: readonly string[]
  /** The tickets of `former`, by room. A row that 0.6.0 stored has none. */
  formerTickets?: Readonly<Record<string, string>>
  /** Whether this device asks the pub to admit the group. */
  isCreator: boolean
  isOwner: boolean
  /** Whether an earlier answer has called this user the owner, and no later one has named another. */
  wasOwner?: boolean
  gone: Gone | null
  move: Move | null
  /** The rooms that the pub keeps until this device has uploaded `room`. */
  replaced: readonly string[]
  /** This device's writes that a renewal has copied, or that 0.6.0 stored as confirmed by the pub. */
  sent: Readonly<Vector>
  /** Set while the pub is known to lack more of this copy than new writes (pub/sent-writes.ts). */
  isLacking?: true
}

export type GroupRow = Readonly<Row>

/** Whether a pub has retired the group's room for good. Any other answer may change. */
export function isRetired({ gone }: GroupRow): boolean {
  return gone === 'moved' || gone === 'renewed' || gone === 'ended'
}

/** Whether this user is the last owner that the device has heard of. Such a device brings the group back to a pub. */
export function hasBeenOwner({ wasOwner = false, isOwner, gone }: GroupRow): boolean {
  return wasOwner || (isOwner && gone !== 'foreign')
}

/** Until a move or renewal is uploaded, only this device may have the new secret, or other members' writes. */
export function isMoving({ move, replaced }: GroupRow): boolean {
  return move !== null || replaced.length > 0
}

/** All rooms that a journal may have for a group. */
export function roomsOf({ room, former, move }: GroupRow): string[] {
  return [room, ...former, ...move === null ? [] : [move.room]]
}

export function newGroup(fields: Invitation & Partial<GroupRow>): GroupRow {
  return { former: [], isCreator: false, isOwner: false, gone: null, move: null, replaced: [], sent: {}, ...fields }
}

/** Takes the pub's answer about the group's room. A retired room stays gone, whatever a pub says later. */
export function takeStanding(group: Row, { state, isOwner, isUnfetched, hasOtherOwner }: Standing): void {
  if (group.move !== null || isRetired(group)) return
  const wasOwner = hasBeenOwner(group)
  group.isOwner = isOwner
  group.gone = state === 'current' || state === 'unknown' || state === 'unsupported' ? null : state
  if (isUnfetched) group.isLacking = true
  if (hasOtherOwner) {
    group.isCreator = false
    delete group.wasOwner
  } else if (wasOwner && !hasBeenOwner(group)) group.wasOwner = true
}

/** Names the id of a `foreign` group. Its room was joined by the bare secret, before the pub could name the id. */
export function correctId(group: Row, id: string): void {
  group.id = id
  group.gone = null
}

export function noteLack(group: Row, isLacking: boolean): void {
  if (isLacking) group.isLacking = true
  else delete group.isLacking
}

/** Returns the recorded move. A second call of the same kind joins the first, and can only add `discard`. */
export function beginMove(group: Row, move: Omit<Move, 'discard'>, discard: boolean): Move {
  if (group.move?.how !== move.how) group.move = move
  if (discard) group.move = { ...group.move, discard }
  return group.move
}

export function beginCopy(group: Row): void {
  group.move &&= { ...group.move, isCopying: true }
}

/** Lets the holder of another journal continue the move. */
export function handOverMove(group: Row, slot: number): void {
  group.move &&= { ...group.move, slot }
}

export function abandonMove(group: Row): void {
  group.move = null
}

/** Gives a group its next room, which has acknowledged nothing yet. */
export function moveTo(group: Row, { room, secret, ticket }: Omit<Invitation, 'id'>): void {
  group.former = [...group.former, group.room]
  group.formerTickets = { ...group.formerTickets, [group.room]: group.ticket }
  Object.assign(group, { room, secret, ticket, isCreator: false, gone: null, move: null, sent: {} })
}

/** Like `moveTo`, at the device that has made the move. */
export function finishMove(group: Row, next: Invitation): void {
  releaseLater(group, group.room)
  moveTo(group, next)
  group.isOwner = true
}

/**
 * Retires a group, and returns the group that has its values.
 *
 * @param copied has this device's writes that the new group has taken over; null if names stay behind
 */
export function finishRenewal(group: Row, next: Invitation, copied: Vector | null): GroupRow {
  const fresh = newGroup({ ...next, isCreator: true, isOwner: true, replaced: [...group.replaced, group.room] })
  if (copied !== null) markSent(group, copied)
  // The pub will delete those names, so `leave` must not take this copy for a spare one.
  else if (!group.move?.discard) group.isLacking = true
  Object.assign(group, { gone: 'renewed', move: null, replaced: [] })
  return fresh
}

/** Lets the pub delete an old room once the group's present room is uploaded. */
export function releaseLater(group: Row, room: string): void {
  if (!group.replaced.includes(room)) group.replaced = [...group.replaced, room]
}

export function noteReleased(group: Row, rooms: readonly string[]): void {
  group.replaced = group.replaced.filter((room) => !rooms.includes(room))
}

function markSent(group: Row, written: Vector): void {
  const sent = { ...group.sent }
  for (const [author, seq] of Object.entries(written)) sent[author] = Math.max(seq, sent[author] ?? 0)
  group.sent = sent
  delete group.isLacking
}
