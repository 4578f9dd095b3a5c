/**
 * Bundles all that lives as long as a tab holds its journal, and derives the state of each group.
 *
 * pub/sent-writes.ts has the table of the questions that it asks.
 */
import { GossipError } from '../../lib/base/errors.js'
import type { RefusalCode } from '../../lib/protocol/replica/acceptance.js'
import type { PendingRoom } from '../rooms/events.js'
import type { RoomsPeer } from '../rooms/port/peer.js'
import type { GroupRow } from './group-row.js'
import type { GroupsContext } from './context.js'
import type { Condition } from './published-list.js'
import { GroupMoves } from './pub/group-moves.js'
import { PubLink } from './pub/pub-link.js'
import { notAdmitted } from './pub/reupload.js'
import { SentWrites } from './pub/sent-writes.js'
import { SyncingGracePeriod } from './pub/syncing-grace-period.js'
import type { OwnJournal } from './tabs/own-journal.js'
import { SiblingJournals } from './tabs/sibling-journals.js'

/** The refusals of a pub that has no space for a room's changes. */
const spaceRefusals: readonly string[] = ['room', 'share', 'unknown', 'authors'] satisfies RefusalCode[]

export class ActiveTab {
  readonly siblings: SiblingJournals
  readonly pub: PubLink
  readonly sent: SentWrites
  readonly moves: GroupMoves
  readonly #gracePeriod: SyncingGracePeriod
  /** For each stream to the pub, the uploads of the rooms that replace others. */
  readonly #uploads = new WeakMap<RoomsPeer, Map<string, () => boolean>>()

  /** @throws GossipError `ERR_OPTION` for a wrong address. */
  constructor(private readonly context: GroupsContext, readonly own: OwnJournal) {
    this.siblings = new SiblingJournals(context, own)
    this.pub = new PubLink(context, own)
    this.sent = new SentWrites(context, own, this.pub, this.siblings)
    this.moves = new GroupMoves(context, this)
    this.#gracePeriod = new SyncingGracePeriod(context, own.journal)
    own.journal.rooms.on('change', context.reviewSoon).on('close', () => this.siblings.close())
  }

  /** @param isLocked says whether a tab takes all journals, so that no other may collect them */
  review(isLocked: boolean): void {
    this.own.review()
    this.pub.review()
    if (!isLocked) this.siblings.review()
    this.sent.review()
    this.#gracePeriod.review(this.pub.connection?.peer)
    const uploaded = this.#followUploads()
    this.moves.review((room) => uploaded.has(room))
  }

  /** Returns a function that gives the present state of a group that is not gone. */
  conditions(): (group: GroupRow) => Condition {
    const { pub, sent, moves } = this
    const survey = pub.survey()
    const isCovered = this.siblings.coverage()
    return (group) => {
      const { room, move, replaced } = group
      if (pub.connection === null) return { state: 'waiting', error: pub.failure }
      const answer = pub.connection.answers.get(room)
      const isInSync = survey.isInSync(room)
      const pending = isInSync ? null : survey.pendingOf(room)
      // A move does not wait to send, so a full room is not in its way.
      const hindrance = pending !== null && isFull(pending) ? null : pub.errorOf(pending)
      if (move !== null) return { state: 'syncing', error: moves.failureOf(group) ?? hindrance }
      if (pub.lacksAdmission(room)) return { state: 'waiting', error: answer?.refusal ?? notAdmitted(group, answer) }
      if (pending !== null && isFull(pending)) return { state: 'full', error: fullError() }
      const isFetching = isUnderWay(pending) && this.#gracePeriod.covers(pub.connection.peer, room)
      const isCurrent = (isInSync || isFetching) && answer !== undefined && isCovered(room) && replaced.length === 0
      if (isCurrent && sent.isRecorded(group)) return { state: 'saved', error: null }
      return { state: 'syncing', error: hindrance ?? sent.failureOf(group) }
    }
  }

  /** Follows the upload of each room that replaces another, and returns the finished rooms. Later writes delay no upload. */
  #followUploads(): Set<string> {
    const uploaded = new Set<string>()
    const peer = this.pub.connection?.peer
    if (peer === undefined) return uploaded
    const survey = peer.survey()
    const isCovered = this.siblings.coverage()
    const uploads = new Map<string, () => boolean>()
    for (const { room, replaced } of this.context.catalog.value.groups) {
      const begun = this.#uploads.get(peer)?.get(room)
      if (replaced.length === 0 || (begun === undefined && !isCovered(room))) continue
      const isDelivered = begun ?? peer.awaitDelivery(room)
      uploads.set(room, isDelivered)
      if (survey.isDelivered(room) || isDelivered()) uploaded.add(room)
    }
    this.#uploads.set(peer, uploads)
    return uploaded
  }
}

function isUnderWay(pending: PendingRoom | null): boolean {
  return pending === null || pending.reason === 'due' || pending.reason === 'syncing'
}

function isFull({ error }: PendingRoom): boolean {
  return Array.isArray(error?.cause) && error.cause.some((code: string) => spaceRefusals.includes(code))
}

function fullError(): GossipError {
  const remedy = 'Its owner can delete what is old, and then renew the group.'
  return new GossipError('ERR_FULL', `the group is full at the pub; new writes stay on this device. ${remedy}`)
}
