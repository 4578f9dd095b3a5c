/**
 * Connects a tab's journal to the pub, and finds out how each group stands there.
 */
import { refusalOf, type Standing } from '../../admission/messages.js'
import { PubRequests } from '../../admission/requests.js'
import { misuse } from '../../base/errors.js'
import { obstacleOf, type RoomsConnection } from '../../rooms/connect.js'
import type { PendingRoom } from '../../rooms/events.js'
import type { RoomsStreamOptions } from '../../rooms/options.js'
import type { RoomsStream } from '../../rooms/wire/rooms-stream.js'
import { groupIn, type GroupRow } from '../catalog.js'
import { Jobs, type Context } from '../context.js'
import { tokenOf, withoutSecret } from '../options.js'
import type { OwnJournal } from '../tabs/own-journal.js'

/** The pub is asked again after this time about a room that it does not serve. */
const askAgainMs = 30_000

/** What the pub has said about a room. `refusal` says why it has not admitted this device's new group. */
export type Answer = Standing & { refusal: Error | null; wasForbidden: boolean; at: number }

/** One stream to the pub, with all that ends with it. */
export type Visit = { stream: RoomsStream; requests: PubRequests; jobs: Jobs; answers: Map<string, Answer> }

export class PubLink {
  /** Null without the option `connect`. */
  readonly connection: RoomsConnection | null = null
  #visit: Visit | null = null
  readonly #wanted = new Set<string>()

  constructor(private readonly context: Context, private readonly own: OwnJournal) {
    const { connect, transports } = context.given
    const { rooms } = own.journal
    rooms.on('forbidden', () => context.reviewIn(0))
    if (connect === undefined) return
    const address = typeof connect === 'string' ? connect : async () => withoutSecret(await connect())
    this.connection = rooms.connect(address, { want: this.#wants, transports })
    this.connection.onStream((stream) => this.#begin(stream))
    this.connection.status.subscribe(() => context.reviewIn(0))
  }

  /** Null while the pub does not answer. */
  get visit(): Visit | null {
    const visit = this.#visit
    const isOpen = visit !== null && visit.stream.isGreeted && this.isOpen(visit.stream)
    return isOpen && this.connection?.status.value.connected !== false ? visit : null
  }

  /** Why the pub cannot be reached; null if it can, or if no dial has failed yet. */
  get failure(): Error | null {
    return this.visit === null ? this.connection?.status.value.error ?? null : null
  }

  isOpen(stream: RoomsStream): boolean {
    return !this.own.journal.isClosed && this.own.journal.rooms.streams.open.has(stream)
  }

  createStream(options: Pick<RoomsStreamOptions, 'id' | 'onEnd'>): RoomsStream {
    if (this.connection !== null) throw misuse('groups have one pub: use either the option connect, or createStream')
    const stream = this.own.journal.rooms.createStream({ ...options, want: this.#wants })
    const former = this.#visit
    this.#begin(stream)
    former?.stream.close()
    return stream
  }

  /** Returns what keeps each room from being in sync now: null if nothing does, and `unwanted` if no stream has it. */
  obstacles(): (room: string) => PendingRoom | 'unwanted' | null {
    const { visit } = this
    const pending = new Map(visit?.stream.pending().map((row) => [row.name, row]))
    return (room) => (visit !== null && this.#wants(room) ? pending.get(room) ?? null : 'unwanted')
  }

  /** Why waiting alone may not bring a room in sync. A forbidden room has no error here: the pub's answer explains it. */
  errorOf(pending: PendingRoom | null): Error | null {
    const end = this.visit?.stream.link.wanting
    if (pending === null || end == null || pending.reason === 'forbidden') return null
    return pending.error ?? obstacleOf([pending], end)
  }

  /** Ends a room's session, and begins another. */
  restart(room: string): void {
    this.#want(room, false)
    this.#want(room, true)
  }

  review(): void {
    const { catalog: { value: { groups } }, time } = this.context
    const live = new Set(groups.filter(({ gone }) => gone === null).map(({ room }) => room))
    for (const room of [...this.#wanted, ...live]) this.#want(room, live.has(room))
    const { visit } = this
    if (visit === null) return
    const forbidden = new Set(visit.stream.pending().filter(({ reason }) => reason === 'forbidden').map(({ name }) => name))
    for (const group of groups) {
      if (group.move !== null || (group.gone ?? 'unlisted') !== 'unlisted') continue
      const [last, isForbidden] = [visit.answers.get(group.room), forbidden.has(group.room)]
      const isServed = last?.state === 'current' && !isForbidden
      if (last?.wasForbidden === isForbidden && (isServed || time.now() < last.at + askAgainMs)) continue
      visit.jobs.start(`ask ${group.room}`, group.id, () => this.#ask(visit, group, isForbidden))
    }
  }

  readonly #wants = (room: string): boolean => this.#wanted.has(room) && this.own.journal.isReady(room)

  #want(room: string, isWanted: boolean): void {
    if (this.#wanted.has(room) === isWanted) return
    if (isWanted) this.#wanted.add(room)
    else this.#wanted.delete(room)
    if (!isWanted) this.#visit?.answers.delete(room)
    if (this.own.journal.isReady(room)) this.own.journal.rooms.review(room)
  }

  #begin(stream: RoomsStream): void {
    const { context } = this
    const requests = new PubRequests(stream, tokenOf(context.given))
    this.#visit = { stream, requests, jobs: new Jobs(context, () => !this.isOpen(stream)), answers: new Map() }
    const review = (): void => context.reviewIn(0)
    requests.admits.then(review, review)
  }

  async #ask({ requests, answers }: Visit, group: GroupRow, wasForbidden: boolean): Promise<void> {
    const { id, room, ticket, isCreator, former } = group
    let standing = await requests.check(id, room)
    let refusal: Error | null = null
    if (standing.state === 'unknown' && (isCreator || former.length > 0)) {
      refusal = await refusalIn(isCreator ? requests.admit(ticket) : this.#repeatMove(requests, group))
      if (refusal === null) standing = await requests.check(id, room)
      else if (refusal.message !== answers.get(room)?.refusal?.message) this.context.report(refusal, id)
    }
    await this.record(id, room, standing)
    answers.set(room, { ...standing, refusal, wasForbidden, at: this.context.time.now() })
  }

  /** A pub that was restored from a backup serves a former room. This device never fetches that: removed members can write to it. */
  async #repeatMove(requests: PubRequests, { id, ticket, former }: GroupRow): Promise<void> {
    for (const old of former) {
      const { state, isOwner } = await requests.check(id, old)
      if (state !== 'current' || !isOwner) continue
      await this.own.update((draft) => {
        const { replaced } = groupIn(draft, id)
        if (!replaced.includes(old)) replaced.push(old)
      })
      await requests.replace(old, ticket, 'move')
      return
    }
  }

  /** Stores how a group stands. A retired room stays gone, whatever a pub says later. */
  async record(id: string, room: string, { state, isOwner }: Standing): Promise<void> {
    const gone = state === 'current' || state === 'unknown' || state === 'unsupported' ? null : state
    const known = this.context.catalog.find(id)
    if (known?.gone === gone && known.isOwner === isOwner) return
    await this.own.update(({ groups }) => {
      const group = groups.find((one) => one.id === id && one.room === room)
      if (group?.move === null && (group.gone ?? 'unlisted') === 'unlisted') Object.assign(group, { isOwner, gone })
    })
  }
}

/** Resolves with the pub's refusal of a request, or with null. Rejects if the outcome is unknown. */
export function refusalIn(request: Promise<unknown>): Promise<Error | null> {
  return request.then(() => null, (error: Error) => (refusalOf(error) === null ? Promise.reject(error) : error))
}
