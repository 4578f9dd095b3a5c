/**
 * Holds the server's state of one connected client, handles its requests, and builds its messages.
 */
import {
  hasFeature,
  lastMax,
  listsMax,
  rankedMax,
  topicsMax,
  type Answer,
  type Did,
  type Do,
  type Hello,
  type Kind,
  type Request,
  type Topic
} from '../messages.js'
import type { Link } from '../../dial/link.js'
import { isGossipError } from '../../../lib/base/errors.js'
import { overFixedLimit } from '../../../lib/base/connection-failures.js'
import type { Visitor } from '../../../lib/host/store/query/ranking-cache.js'
import type { Store } from '../../../lib/host/store/store.js'
import type { Connection } from '../../../lib/transport/connection.js'
import type { KindView } from './kind-view.js'
import { ListSubscription } from './list-subscription.js'
import { ClientPresence } from './presence.js'
import { RankedSubscription } from './ranked-subscription.js'
import { parseRequest, selectionIn } from './parse-requests.js'
import { SetSubscription, type SetWatchers } from './set-watchers.js'
import { ClientSocket } from './socket.js'
import { NameSubscription, type Feed, type RowReader } from './subscription.js'
import { additionsUpto, type ClientWrites } from './client-writes.js'

/** What a client's session needs of its server. */
export interface ClientSessionContext {
  readonly store: Store
  readonly sets: SetWatchers
  /** Whether the store may lack the data of a peer. */
  readonly isPartial: boolean
  view(kind: Kind): KindView
  /** Makes writes, or forwards them to their server. The answer goes to `client.answer`. */
  write(client: ClientSession, writes: Do): void
  /** The client has sent its first message. */
  greeted(client: ClientSession): void
  /** Includes the client in the next round. `isAwaited`: the client waits for an answer. */
  schedule(client: ClientSession, isAwaited: boolean): void
  /** Ends the client's connection. `error` is null after a normal end. */
  fail(client: ClientSession, error: unknown): void
}

const heartbeat = '{}\n\n'
const ping = '{"ping":true}\n\n'

/**
 * The steps after which a message takes no more subscriptions. Only a search among names that the
 * client may not read takes so many.
 */
const stepsMax = 2 * listsMax * lastMax

export class ClientSession implements RowReader {
  readonly socket: ClientSocket
  readonly presence: ClientPresence
  readonly visitor: Visitor
  /** When the last message arrived, or the connection was accepted. */
  heardAt: number
  hasSpoken = false
  /** The last number that was taken in this visit. Unknown during a write, whose listener may close the server. */
  last: number | undefined = 0
  /** Whether a round has built a message that waits for the journal. */
  isInRound = false
  /** The number of names that the last `beginRound` looked at. */
  steps = 0
  /** Whether a round has skipped this client, because its connection was full. */
  #isSkipped = false
  #hasHello = false
  /** Whether the client was last told that the store may lack data. */
  #isToldPartial = false
  /** Whether a message was sent since the last `beat`. */
  #wasSent = false
  readonly #subscriptions = new Map<string, Feed>()
  #lists = 0
  #ranked = 0
  readonly #due = new Set<Feed>()
  readonly #did = new Map<string, Did>()
  #no: [name: string, code: string][] = []
  #time: Answer['time']
  /** The authors that the client has asked for, and whose changes the store holds. */
  readonly #has = new Set<string>()
  /** The refused topics as JSON, each with its code. */
  readonly #cannot = new Map<string, string>()

  /** `link` counts this connection against the limits. `writes` has the client's rights. */
  constructor(
    private readonly server: ClientSessionContext,
    readonly connection: Connection,
    readonly link: Link,
    readonly hello: Pick<Hello, 'visit' | 'server' | 'f' | 'user'>,
    public writes: ClientWrites
  ) {
    this.heardAt = server.store.core.time.now()
    this.visitor = link.address ?? Symbol()
    this.presence = new ClientPresence(server.store)
    this.socket = new ClientSocket(connection, server.store.core, {
      frame: (frame) => this.#onFrame(frame),
      drain: () => {
        if (this.#isSkipped) server.schedule(this, this.#did.size > 0)
      },
      pause: () => server.schedule(this, true),
      end: (error) => server.fail(this, error)
    })
  }

  get isServer(): boolean {
    return this.writes.permit?.isServer !== false
  }

  canRead(kind: string, name: string): boolean {
    this.steps += 1
    return this.writes.permit?.allows('read', kind, name) !== false
  }

  markDue(subscription: Feed): void {
    this.#due.add(subscription)
    this.server.schedule(this, false)
  }

  refuse({ key }: Feed, code: string): void {
    this.#cannot.set(key, code)
  }

  /** Queues the answer to writes. */
  answer(did: Did): void {
    if (did[0] === this.hello.visit) this.last = did[1] ?? undefined
    this.#did.set(did[0], did)
    this.server.schedule(this, true)
  }

  /** Applies new rights to the subscriptions and to the presence. */
  reauthorize(writes: ClientWrites): void {
    this.writes = writes
    for (const subscription of this.#subscriptions.values()) subscription.resend()
    this.#no.push(...this.presence.review(writes))
    this.server.schedule(this, false)
  }

  /**
   * Returns the pieces of the next message, from the current values; none if nothing is new. Returns
   * null while the connection is full. The client then asks for a round when it has space again.
   */
  beginRound(): string[] | null {
    this.isInRound = this.socket.isReady || this.socket.isClosing
    this.#isSkipped = !this.isInRound
    if (this.#isSkipped) return null
    this.steps = 0
    const { core, replica } = this.server.store
    if (!this.#hasHello) {
      this.#hasHello = true
      // A client sends nothing before the hello. If it has, the next round answers that.
      if (this.hasSpoken) this.server.schedule(this, true)
      const hello: Hello = { ...this.hello, now: Math.floor(replica.clock()), pingMs: replica.limits.pingMs }
      this.#isToldPartial = this.server.isPartial
      if (this.#isToldPartial) hello.partial = true
      return [`${JSON.stringify(hello)}\n\n`]
    }
    const pieces = this.#values()
    const add = (field: keyof Answer, json: string): unknown =>
      pieces.push(`${pieces.length === 0 ? '{' : ','}"${field}":${json}`)
    if (this.#did.size > 0) add('did', JSON.stringify([...this.#did.values()]))
    const raised = this.writes.takeRaised()
    if (raised.length > 0) add('raised', JSON.stringify(raised))
    // With neither a journal nor peers, this host's changes never reach the server at which the client would wait for them.
    if (this.#did.size > 0 && this.#offersHas && (replica.writer !== null || core.coherence.expected.size > 0))
      add('made', JSON.stringify([replica.own.id, additionsUpto(replica.own)]))
    if (this.#has.size > 0) add('has', JSON.stringify([...this.#has]))
    if (this.#no.length > 0) add('no', JSON.stringify(this.#no))
    if (this.#cannot.size > 0) add('cannot', `[${Array.from(this.#cannot, ([key, code]) => `[${key},"${code}"]`).join()}]`)
    if (this.#time !== undefined) add('time', JSON.stringify(this.#time))
    if (this.#isToldPartial && !this.server.isPartial && this.#due.size === 0) {
      this.#isToldPartial = false
      add('partial', 'false')
    }
    if (pieces.length > 0) pieces.push('}\n\n')
    this.#time = undefined
    this.#has.clear()
    this.#cannot.clear()
    this.#did.clear()
    this.#no = []
    return pieces
  }

  /** Sends the message of `beginRound`. */
  endRound(pieces: string[]): void {
    this.isInRound = false
    if (pieces.length === 0) return
    this.#wasSent = true
    this.socket.send(pieces)
  }

  /** Sends a heartbeat, unless a message was sent since the last call. Call it every `pingMs`. */
  beat(isReplyDue: boolean): void {
    const canSend = this.#hasHello && !this.isInRound && this.socket.isReady
    if (canSend && (isReplyDue || !this.#wasSent)) this.socket.send([isReplyDue ? ping : heartbeat])
    this.#wasSent = false
  }

  /** Ends the subscriptions and the presence. */
  leave(): void {
    this.isInRound = false
    for (const subscription of this.#subscriptions.values()) subscription.end()
    this.#subscriptions.clear()
    this.presence.leaveAll()
  }

  get #offersHas(): boolean {
    return this.hello.f?.includes(hasFeature) === true
  }

  #values(): string[] {
    const pieces: string[] = []
    // A subscription that needs another round adds itself again.
    for (const subscription of [...this.#due]) {
      if (this.steps >= stepsMax) break
      this.#due.delete(subscription)
      const { isWhole, rows } = subscription.take() ?? { isWhole: false, rows: [] }
      if (!isWhole && rows.length === 0) continue
      pieces.push(`${pieces.length === 0 ? '{"is":[' : ','}[${subscription.key},${isWhole},[`)
      for (const row of rows) pieces.push(row, ',')
      if (rows.length > 0) pieces.pop()
      pieces.push(']]')
    }
    if (pieces.length > 0) pieces.push(']')
    if (this.#due.size > 0) this.server.schedule(this, false)
    return pieces
  }

  #onFrame(frame: unknown): number {
    const { server } = this
    this.heardAt = server.store.core.time.now()
    if (!this.hasSpoken) server.greeted(this)
    this.hasSpoken = true
    try {
      const request = parseRequest(frame)
      this.#take(request)
      return request.do?.[4].length ?? 0
    } catch (error) {
      server.fail(this, error)
      if (!isGossipError(error)) server.store.core.reportError(error)
      return 0
    }
  }

  #take({ do: writes, want, changes, drop, here, time, has }: Request): void {
    if (drop !== undefined) this.#drop(JSON.stringify(drop))
    if (want !== undefined) this.#want(want, changes === true)
    if (here !== undefined) {
      const code = this.presence.set(here[0], here[1], this.writes)
      if (code !== null) this.#no.push([here[0], code])
    }
    if (time !== undefined) {
      this.#time = [time, Math.floor(this.server.store.replica.clock())]
      this.server.schedule(this, false)
    }
    if (has !== undefined && this.#offersHas) this.#answerHas(...has)
    if (writes?.[0] === this.hello.visit) this.last = undefined
    if (writes !== undefined) this.server.write(this, writes)
    if (want !== undefined || this.#no.length > 0) this.server.schedule(this, true)
  }

  #answerHas(author: string, seq: number): void {
    if ((this.server.store.replica.log.author(author)?.held.have ?? -1) < seq) return
    this.#has.add(author)
    this.server.schedule(this, true)
  }

  #want(topic: Topic, takesChanges: boolean): void {
    const key = JSON.stringify(topic)
    this.#drop(key)
    if (topic[2] > 0) this.#lists += 1
    if (topic[3]?.order === 'value') this.#ranked += 1
    if (this.#subscriptions.size >= topicsMax || this.#lists > listsMax || this.#ranked > rankedMax) {
      throw overFixedLimit({
        what: `a client subscribed to more than ${topicsMax} names, ${listsMax} lists or ${rankedMax} queries by value`
      })
    }
    this.#subscriptions.set(key, this.#feedOf(key, topic, takesChanges))
  }

  #feedOf(key: string, topic: Topic, takesChanges: boolean): Feed {
    const [kind, name, last] = topic
    const view = this.server.view(kind)
    if (kind === 'set' && takesChanges) return new SetSubscription(key, name, this.server.sets, this)
    if (last === 0) return new NameSubscription(key, name, view, this)
    const selection = selectionIn(topic)
    if (selection.isByValue) return new RankedSubscription(key, selection, view.catalog.clientRankings, this)
    return new ListSubscription(key, selection, view, this)
  }

  #drop(key: string): void {
    const subscription = this.#subscriptions.get(key)
    if (subscription === undefined) return
    subscription.end()
    if (subscription.isList) this.#lists -= 1
    if (subscription instanceof RankedSubscription) this.#ranked -= 1
    this.#due.delete(subscription)
    this.#subscriptions.delete(key)
  }
}
