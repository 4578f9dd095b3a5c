/**
 * Connects a tab's journal to the pub, and finds out how each group stands there.
 */
import { refusalOf, type Standing } from '../../admission/messages.js'
import { PubRequests } from '../../admission/requests.js'
import { GossipError, isGossipError, misuse, reasonIn } from '../../../lib/base/errors.js'
import { ignore } from '../../../lib/base/pull.js'
import type { RoomsConnection } from '../../rooms/connect.js'
import type { PendingRoom } from '../../rooms/events.js'
import type { RoomsStreamOptions } from '../../rooms/options.js'
import type { RoomsPeer, Survey } from '../../rooms/port/peer.js'
import type { RoomsStream, Vector } from '../../rooms/port/port.js'
import { hasBeenOwner, isRetired, noteLack, takeStanding, type GroupRow } from '../group-row.js'
import { BackgroundJobs, type GroupsContext } from '../context.js'
import { tokenOf, withoutSecret } from '../options.js'
import type { OwnJournal } from '../tabs/own-journal.js'
import { bringToPub, endHold } from './reupload.js'

/** The pub is asked again after this time about a room that it does not serve. */
const askAgainMs = 30_000

/** What the pub has said about a room. `refusal` says why it does not take the group from this device. */
export type Answer = Standing & { refusal: Error | null; wasForbidden: boolean; at: number }

/** One stream to the pub, with all that ends with it. */
export type PubConnection = {
  peer: RoomsPeer
  requests: PubRequests
  jobs: BackgroundJobs
  answers: Map<string, Answer>
  /** The rooms that the pub has closed to the other members, at this stream's request. */
  replaced: Set<string>
}

const unreached: Survey = { pendingOf: () => null, isDelivered: () => false, isInSync: () => false }

export class PubLink {
  /** Null without the option `connect`. */
  readonly dialler: RoomsConnection | null = null
  /** Called at the end of each session, with what the pub still lacks of the data from before it. */
  onSessionEnd: (room: string, lacking: Vector) => void = ignore
  #connection: PubConnection | null = null
  readonly #wanted = new Set<string>()
  /** The rooms whose answer is outdated. */
  readonly #outdated = new Set<string>()
  #hasReportedToken = false

  constructor(private readonly context: GroupsContext, private readonly own: OwnJournal) {
    const { connect, transports } = context.given
    const { rooms } = own.journal
    rooms.on('forbidden', () => context.reviewIn(0))
    if (connect === undefined) return
    const address = typeof connect === 'string' ? connect : async () => withoutSecret(await connect())
    this.dialler = rooms.connect(address, { want: this.#wants, transports })
    this.dialler.isShown = () => context.isShown
    this.dialler.onStream((stream) => this.#begin(stream))
    this.dialler.status.subscribe(() => context.reviewIn(0))
  }

  /** Null while the pub does not answer. */
  get connection(): PubConnection | null {
    const connection = this.#connection
    return connection?.peer.isGreeted && this.dialler?.status.value.connected !== false ? connection : null
  }

  /** Why the pub cannot be reached; null if it can, or if no dial has failed yet. */
  get failure(): Error | null {
    const error = this.connection === null ? this.dialler?.status.value.error ?? null : null
    if (!isGossipError(error) || error.code !== 'ERR_RESET') return error
    const outcome = 'the pub is out of reach; your changes are kept on this device, and are sent later.'
    return new GossipError(error.code, `${outcome} The reason: ${reasonIn(error)}`, { cause: error.cause })
  }

  /** Whether the first dial, or a new stream, has neither reached the pub nor failed yet. */
  get isConnecting(): boolean {
    if (this.connection !== null) return false
    return this.dialler === null ? this.#connection?.peer.isOpen ?? false : this.failure === null
  }

  createStream(options: Pick<RoomsStreamOptions, 'id' | 'onEnd'>): RoomsStream {
    if (this.dialler !== null) throw misuse('groups have one pub: use either the option connect, or createStream')
    const stream = this.own.journal.rooms.createStream({ ...options, want: this.#wants })
    const former = this.#connection
    this.#begin(stream)
    former?.peer.close()
    return stream
  }

  survey(): Survey {
    return this.connection?.peer.survey() ?? unreached
  }

  /** Whether the pub says that it has not admitted a room, or holds it. A pub that takes no requests can only forbid it. */
  lacksAdmission(room: string): boolean {
    const { connection } = this
    const { state, isHeld = false } = connection?.answers.get(room) ?? {}
    return isHeld || state === 'unknown' || (state === 'unsupported' && connection?.peer.reasonOf(room) === 'forbidden')
  }

  /** Whether the pub has said on this stream that it serves a room, and has not forbidden it since. */
  serves(room: string): boolean {
    const { connection } = this
    const { state, isHeld = false } = connection?.answers.get(room) ?? {}
    return !isHeld && (state === 'current' || state === 'unsupported') && connection?.peer.reasonOf(room) !== 'forbidden'
  }

  /** Forgets that the pub serves a room, and asks again. A pub that has just died still seems connected. */
  askAgain(room: string): void {
    if (this.serves(room)) this.connection?.answers.delete(room)
    this.context.reviewIn(0)
  }

  /** Why waiting alone may not bring a room in sync. A forbidden room has no error here: the pub's answer explains it. */
  errorOf(pending: PendingRoom | null): Error | null {
    if (pending === null || pending.reason === 'forbidden') return null
    return this.connection?.peer.errorOf(pending) ?? null
  }

  /** Whether a group's room may sync. A member who is being removed can read it until the pub has replaced it. */
  isSyncable({ gone, move, room }: GroupRow): boolean {
    return gone === null && (move === null || this.#connection?.replaced.has(room) === true)
  }

  /** Begins a new session of a room that the pub has replaced. */
  fetchReplaced(connection: PubConnection, room: string): void {
    if (connection !== this.#connection) return
    connection.replaced.add(room)
    this.#want(room, false)
    this.#want(room, true)
  }

  /** Asks again for the groups that the quota `roomsMax` has kept out. Call it when a place has become free. */
  retryOverQuota(): void {
    for (const [room, { refusal }] of this.connection?.answers ?? []) {
      if (refusalOf(refusal) === 'rooms') this.#outdated.add(room)
    }
  }

  review(): void {
    const { catalog: { value: { groups } }, time } = this.context
    const live = new Set(groups.filter((group) => this.isSyncable(group)).map(({ room }) => room))
    for (const room of [...this.#wanted, ...live]) this.#want(room, live.has(room))
    const { connection } = this
    if (connection === null) return
    for (const group of groups) {
      if (group.move !== null || isRetired(group)) continue
      const last = this.#outdated.has(group.room) ? undefined : connection.answers.get(group.room)
      const isForbidden = connection.peer.reasonOf(group.room) === 'forbidden'
      const isServed = last?.state === 'current' && !last.isHeld && !isForbidden
      if (last?.wasForbidden === isForbidden && (isServed || time.now() < last.at + askAgainMs)) continue
      connection.jobs.start(`ask ${group.room}`, group.id, () => this.#ask(connection, group, isForbidden))
    }
  }

  readonly #wants = (room: string): boolean => this.#wanted.has(room) && this.own.journal.isReady(room)

  #want(room: string, isWanted: boolean): void {
    if (this.#wanted.has(room) === isWanted) return
    if (isWanted) this.#wanted.add(room)
    else this.#wanted.delete(room)
    if (!isWanted) this.#connection?.answers.delete(room)
    if (this.own.journal.isReady(room)) this.own.journal.rooms.review(room)
  }

  #begin(stream: RoomsStream): void {
    const { context } = this
    const requests = new PubRequests(stream, tokenOf(context.given))
    const peer = this.own.journal.port.watchPeer(stream, context.reviewSoon)
    this.own.journal.port.watchSessionEnds(stream, (room, lacking) => this.onSessionEnd(room, lacking))
    const replaced = this.#connection?.replaced ?? []
    const jobs = new BackgroundJobs(context, () => !peer.isOpen)
    this.#connection = { peer, requests, jobs, answers: new Map(), replaced: new Set() }
    // A restored pub may serve those rooms again.
    for (const room of replaced) this.#want(room, false)
    const review = (): void => context.reviewIn(0)
    requests.admits.then(review, review)
    requests.onRecheck = (room) => {
      if (this.#wanted.has(room)) this.#outdated.add(room)
      review()
    }
  }

  async #ask({ requests, answers }: PubConnection, group: GroupRow, wasForbidden: boolean): Promise<void> {
    const { id, room } = group
    this.#outdated.delete(room)
    let standing = await standingOf(requests, id, room)
    let refusal: Error | null = null
    if (!isAdmitted(standing)) {
      refusal = standing.isHeld ? await endHold(requests, group, standing) : await this.#bringBack(requests, group, standing)
      // Also after a refusal: the owner's other device may have come first.
      standing = await standingOf(requests, id, room)
    }
    if (isAdmitted(standing)) refusal = null
    if (refusal !== null && refusal.message !== answers.get(room)?.refusal?.message) this.context.report(refusal, id)
    const isServed = standing.state === 'current' && isAdmitted(standing)
    if (isServed && requests.isTokenInvalid && hasBeenOwner(group)) this.#reportToken()
    await this.record(id, room, standing)
    answers.set(room, { ...standing, refusal, wasForbidden, at: this.context.time.now() })
    if (!isServed || wasForbidden) this.context.reviewAt(this.context.time.now() + askAgainMs)
  }

  async #bringBack(requests: PubRequests, group: GroupRow, standing: Standing): Promise<Error | null> {
    const { id, room } = group
    const isNew = group.isCreator && !hasBeenOwner(group)
    if (!isNew) await this.recordLacks(new Map([[room, true]]))
    await this.record(id, room, standing)
    const refusal = await bringToPub(requests, this.own, group)
    this.context.trace('the pub lacks', room, refusal?.cause ?? null)
    return refusal
  }

  #reportToken(): void {
    if (this.#hasReportedToken) return
    this.#hasReportedToken = true
    const problem = "this device's token was replaced or withdrawn; its groups still sync, but it cannot move, renew or end them."
    const remedy = "Enter the newest token on each of your devices, or ask the pub's operator for one."
    this.context.report(new GossipError('ERR_RIGHT', `${problem} ${remedy}`, { cause: 'token' }))
  }

  /** Stores for each of these rooms whether the pub lacks a part of it. */
  recordLacks(lacks: ReadonlyMap<string, boolean>): Promise<void> {
    return this.own.update(({ groups }) => {
      for (const group of groups) {
        const isLacking = lacks.get(group.room)
        if (isLacking !== undefined) noteLack(group, isLacking)
      }
    })
  }

  /** Stores how a group stands. */
  async record(id: string, room: string, standing: Standing): Promise<void> {
    const known = this.context.catalog.find(id)
    if (known === undefined || !isNews(standing, known)) return
    await this.own.update(({ groups }) => {
      const group = groups.find((one) => one.id === id && one.room === room)
      if (group !== undefined) takeStanding(group, standing)
    })
  }
}

/** How a room of this device stands. A pub knows a moved group whose ticket is listed only by that room's name. */
export async function standingOf(requests: PubRequests, id: string, room: string): Promise<Standing> {
  const standing = await requests.check(id, room)
  return standing.isListed ? { ...await requests.check(room, room), isListed: true } : standing
}

function isAdmitted({ state, isHeld }: Standing): boolean {
  return state !== 'unknown' && !isHeld
}

/** Each update copies the whole catalog, and each connection brings an answer for every group. */
function isNews(standing: Standing, group: GroupRow): boolean {
  const next = { ...group }
  takeStanding(next, standing)
  return JSON.stringify(next) !== JSON.stringify(group)
}
