/**
 * Carries out the moves and renewals that the catalog has recorded. Each step can be repeated.
 *
 * 1. The catalog has the new secret, so a lost answer loses no group. The old room stops syncing.
 * 2. The pub replaces the room. No other member can write to it from then on.
 * 3. This journal fetches all of it. It does not wait to send, because the room may be full.
 * 4. The catalog names the new room. Each journal then renames the old one. A renewal copies first.
 * 5. Once the new room is uploaded, the pub may delete the old one.
 *
 * If the pub has lost the old room, steps 2 and 3 are left out, and `reupload.ts` brings the new room
 * to the pub.
 *
 * If the pub refuses an owner, step 2 is repeated, because giving up would send the later writes to
 * the removed member.
 */
import { refusalOf } from '../../admission/messages.js'
import { GossipError, isGossipError, reasonIn } from '../../../lib/base/errors.js'
import type { RefusalCode } from '../../../lib/protocol/replica/acceptance.js'
import type { Contents } from '../catalog.js'
import {
  abandonMove,
  beginCopy,
  finishMove,
  finishRenewal,
  hasBeenOwner,
  noteReleased,
  type GroupRow,
  type Move
} from '../group-row.js'
import type { GroupsContext } from '../context.js'
import type { GroupStore } from '../device.js'
import { invitationOf } from '../invitation.js'
import type { OwnJournal } from '../tabs/own-journal.js'
import type { SiblingJournals } from '../tabs/sibling-journals.js'
import { copyValues, leftBehindError } from './copy-live-values.js'
import { standingOf, type PubLink, type PubConnection } from './pub-link.js'
import { refusalIn } from './reupload.js'
import type { SentWrites } from './sent-writes.js'

type Parts = { own: OwnJournal; pub: PubLink; siblings: SiblingJournals; sent: SentWrites }

type OldRoom = 'kept' | 'deleted' | 'lost'

/** The pub's word that it forbids the old room may be from before the replacement, but not for this long. */
const forbiddenMsMax = 1_000

/** The refusals of changes that no device need ever take. Waiting for those would let a member block the move. */
const invalidCodes: readonly string[] = ['name', 'part', 'body', 'impostor', 'right', 'signature'] satisfies RefusalCode[]

/** `isRetried` says that the move stays in the catalog. Otherwise it is about to be removed. */
type OnRefusal = (error: Error, isRetried: boolean) => void

export class GroupMoves {
  /** The calls that wait for a move. A refusal that reaches none is reported. */
  readonly #callers = new Set<{ room: string; onRefusal: OnRefusal }>()
  /** The groups whose move runs. A renewal's copy can outlast its stream. */
  readonly #running = new Set<string>()
  /** The failures that prove that the pub has not taken a move. */
  readonly #refusals = new WeakSet<Error>()

  constructor(private readonly context: GroupsContext, private readonly parts: Parts) {}

  /** Calls `onRefusal` if the pub refuses the move to `room`. Returns a function that ends this. */
  watch(room: string, onRefusal: OnRefusal): () => void {
    const caller = { room, onRefusal }
    this.#callers.add(caller)
    return () => void this.#callers.delete(caller)
  }

  failureOf({ move }: GroupRow): Error | null {
    return move === null ? null : this.parts.pub.connection?.jobs.failureOf(jobOf(move)) ?? null
  }

  /** Whether the pub has refused the last attempt at a group's move, and no other is under way. */
  isRefused(group: GroupRow): boolean {
    const failure = this.failureOf(group)
    return failure !== null && this.#refusals.has(failure) && !this.#running.has(group.id)
  }

  /** @param isUploaded says whether the pub has all that the device has of a room */
  review(isUploaded: (room: string) => boolean): void {
    const { own: { journal }, pub: { connection } } = this.parts
    if (connection === null) return
    for (const group of this.context.catalog.value.groups) {
      const { id, room, move, replaced } = group
      if (move?.slot === journal.slot && journal.isReady(room) && !this.#running.has(id)) {
        connection.jobs.start(jobOf(move), id, () => {
          this.#running.add(id)
          return this.#advance(connection, group, move).finally(() => this.#running.delete(id))
        })
      }
      if (replaced.length > 0 && isUploaded(room))
        connection.jobs.start(`release ${id}`, id, () => this.#release(connection, group))
    }
  }

  async #advance(connection: PubConnection, group: GroupRow, move: Move): Promise<void> {
    const { own: { journal }, siblings } = this.parts
    const next = await invitationOf(move.secret)
    // A call that replaces this move may be on its way into the catalog.
    await this.context.catalog.idle()
    if (!this.#isRecorded(move)) return
    const old = await this.#replace(connection, group, move, next.ticket)
    this.context.trace(`${move.how}: the pub answers`, group.room, old instanceof Error ? refusalOf(old) : old)
    if (old instanceof Error) return this.#refuse(connection, group, move, old)
    if (move.how === 'renew') await this.#finish(move, beginCopy)
    if (!this.#isRecorded(move)) return
    if (old === 'kept') {
      const isFetched = await journal.use(group.room, () => this.fetch(connection, group, move))
      if (!isFetched) return
    } else this.context.report(lostError(`the pub has ${old} the old room before this device fetched it`), group.id)
    if (move.how === 'renew') await this.#until(connection, move, () => siblings.coverage()(group.room))
    if (!this.#isRecorded(move)) return
    if (move.how === 'renew') return journal.use(group.room, (store) => this.#renew(group, move, store))
    await this.#finish(move, (row) => finishMove(row, next))
  }

  /** Resolves with what the pub has of the old room, or with its refusal. */
  async #replace({ requests }: PubConnection, group: GroupRow, { how }: Move, ticket: string): Promise<OldRoom | Error> {
    const standing = await requests.check(group.id, group.room)
    if (standing.isListed && how === 'move') return listedError()
    const isNew = standing.state === 'unknown' && group.isCreator && !hasBeenOwner(group)
    const unadmitted = isNew ? await refusalIn(requests.admit(group.ticket)) : null
    if (unadmitted !== null) return unadmitted
    const replacing = requests.replace(group.room, ticket, how)
    const refusal = await refusalIn(replacing)
    if (refusal === null) return (await replacing).isReleased ? 'deleted' : 'kept'
    // Giving up would bring the old room back to this pub, and with it the removed member.
    const { state } = await requests.check(group.id, group.room)
    return state === 'unknown' && hasBeenOwner(group) ? 'lost' : refusal
  }

  /**
   * Resolves with false if the pub forbids the room. The repeated replacement then tells why.
   *
   * Only a session that begins after the replacement shows all that the room will ever hold.
   */
  private async fetch(connection: PubConnection, { id, room }: GroupRow, move: Move): Promise<boolean> {
    const { context, parts: { pub } } = this
    const { peer } = connection
    const isForbidden = (): boolean => peer.reasonOf(room) === 'forbidden'
    const patientUntil = context.time.now() + forbiddenMsMax
    context.reviewAt(patientUntil)
    pub.fetchReplaced(connection, room)
    await this.#until(
      connection,
      move,
      () => peer.fetched(room) !== null || (isForbidden() && context.time.now() >= patientUntil)
    )
    const codes = peer.fetched(room)?.refused
    if (codes === undefined) return false
    context.trace(`${move.how}: has fetched`, room, ...codes)
    if (codes.includes('disk'))
      throw new GossipError('ERR_DISK', 'this device could not store the old room; the move is tried again.')
    const passing = codes.filter((code) => !invalidCodes.includes(code))
    if (passing.length > 0 && !move.discard) throw incompleteError(move, passing)
    if (codes.length > 0) context.report(lostError(`this device refuses changes of the old room as ${codes.join(' and ')}`), id)
    return true
  }

  /** Also resolves if the move is no longer recorded. */
  async #until({ peer }: PubConnection, move: Move, condition: () => boolean): Promise<void> {
    await this.context.until(() => {
      if (peer.isOpen) return !this.#isRecorded(move) || condition()
      throw new GossipError('ERR_RESET', 'the stream to the pub ended; the move continues when the pub is connected again.')
    })
  }

  async #renew({ id, room }: GroupRow, move: Move, old: GroupStore): Promise<void> {
    const { own: { journal }, sent } = this.parts
    const next = await invitationOf(move.secret)
    const written = sent.writtenTo(room) ?? {}
    const errors = await journal.fill(move, (fresh) => copyValues(old, fresh))
    await this.#finish(move, (row, { groups }) => {
      groups.push(finishRenewal(row, next, errors.length === 0 ? written : null))
    })
    if (errors.length > 0) this.context.report(leftBehindError('renewal', errors), id)
  }

  /** Gives up a refused move if the old room is closed, or is not this user's. Otherwise it throws, so that the move is repeated. */
  async #refuse({ requests, answers }: PubConnection, group: GroupRow, move: Move, refusal: Error): Promise<void> {
    const { id, room } = group
    // An earlier attempt may have succeeded, with a token that this tab lacks. The new secret must then stay.
    if ((await requests.check(move.how === 'move' ? id : move.room, move.room)).state === 'current') throw refusal
    const { state, isOwner } = await standingOf(requests, id, room)
    const isClosed = state === 'moved' || state === 'renewed' || state === 'ended'
    const isOwn = hasBeenOwner(group) || isOwner || (group.isCreator && state === 'unknown')
    const callers = [...this.#callers].filter((caller) => caller.room === move.room)
    const waiting = isOwn && !isClosed ? waitingError(refusal) : null
    for (const caller of callers) caller.onRefusal(waiting ?? refusal, waiting !== null)
    if (waiting !== null) {
      this.#refusals.add(waiting)
      throw waiting
    }
    if (callers.length === 0) this.context.report(abandonedError(refusal), id)
    answers.delete(room)
    await this.#finish(move, (row, { journals }) => {
      abandonMove(row)
      if (move.how === 'renew') journals[move.slot]?.drops.push(move.room)
    })
  }

  async #release({ requests }: PubConnection, { id, replaced }: GroupRow): Promise<void> {
    for (const room of replaced) {
      const refusal = await refusalIn(requests.release(room))
      if (refusal !== null && refusalOf(refusal) !== 'unknown') this.context.report(refusal, id)
    }
    this.parts.pub.retryOverQuota()
    await this.parts.own.update(({ groups }) => {
      for (const group of groups) noteReleased(group, replaced)
    })
  }

  #isRecorded({ room }: Move): boolean {
    return this.context.catalog.value.groups.some(({ move }) => move?.room === room)
  }

  /** Does nothing if the group was left meanwhile. */
  #finish({ room }: Move, change: (group: GroupRow, draft: Contents) => void): Promise<void> {
    return this.parts.own.update((draft) => {
      const group = draft.groups.find(({ move }) => move?.room === room)
      if (group !== undefined) change(group, draft)
    })
  }
}

/** With `discard`, the move is another job, and so does not wait for the pause after a failure. */
function jobOf({ room, discard }: Move): string {
  return `move ${room}${discard ? ' discard' : ''}`
}

function incompleteError({ how }: Move, codes: string[]): GossipError {
  const problem = `this device refuses saved writes as ${codes.join(' and ')}; the old link is closed, and the pub keeps them.`
  const remedy = `Raise its limits or correct its clock, and the work goes on. Or call ${how} with { discard: true }.`
  return new GossipError('ERR_FULL', `${problem} ${remedy}`)
}

function lostError(problem: string): GossipError {
  return new GossipError('ERR_LOST', `${problem}; only other members' copies keep the writes that this device lacks.`)
}

export function listedError(): GossipError {
  const problem = 'the pub knows the group only by a listed ticket, and not by its id'
  const remedy = 'To remove a member, renew or copy the group.'
  return new GossipError('ERR_RIGHT', `${problem}; nothing was changed. ${remedy}`)
}

function waitingError(refusal: Error): Error {
  if (!isGossipError(refusal)) return refusal
  const problem = 'the pub refuses the new link, so the old one still works, and writes stay on this device.'
  const remedy = 'The device keeps trying. If the pub goes on refusing, copy the group.'
  const reason = reasonIn(refusal).replace('; nothing was changed', '')
  return new GossipError(refusal.code, `${problem} ${remedy} The reason: ${reason}`, { cause: refusal.cause })
}

function abandonedError(cause: Error): Error {
  if (!isGossipError(cause) || refusalOf(cause) === 'retired') return cause
  const problem = 'the pub has refused a move or renewal, so the old link still works.'
  return new GossipError(cause.code, `${problem} The reason: ${reasonIn(cause)}`, { cause })
}
