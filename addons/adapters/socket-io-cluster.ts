/**
 * Joins one Socket.IO server to the others. Passes messages to and from the adapters of its
 * namespaces, and sends one heartbeat for all of them.
 */
import { isVolatile, Type } from './socket-io-messages.js'
import type { Answer, Beat, Body, Command, Message } from './socket-io-messages.js'
import { PendingRequests } from './socket-io-requests.js'
import { noVersion, ServerRoster } from './socket-io-roster.js'
import { Topics, type Host } from './socket-io-topic.js'

export type ClusterOptions = { key: string; heartbeatInterval: number; heartbeatTimeout: number }

/** The adapter of a namespace. */
export interface Receiver {
  /** `sentAt` is set if the command was delayed. `answer` replies to its sender. */
  receive(command: Command, sentAt: number | null, answer: (answer: Answer) => void): void
}

/** What the next beat has to say. */
type Due = {
  isHello: boolean
  hasNames: boolean
  changes: Map<string, boolean>
  asks: Map<string, number>
  answers: Map<string, number>
}

/** A volatile message is dropped after this delay. */
const volatileMs = 1_000

export class Cluster {
  readonly id = crypto.randomUUID().slice(0, 8)
  readonly roster: ServerRoster
  readonly requests: PendingRequests
  readonly #topics: Topics
  readonly #adapters = new Map<string, Receiver>()
  #version = 0
  #due: Due | null = null
  #cancelBeat = (): void => {}
  #isClosed = false

  constructor(private readonly node: Host & { closing: unknown }, private readonly options: ClusterOptions) {
    const { core } = node
    this.roster = new ServerRoster(core, options.heartbeatTimeout, {
      ask: (server, version) => this.#nextBeat().asks.set(server, version),
      onLoss: () => this.requests.review()
    })
    this.requests = new PendingRequests(core, this.roster)
    this.#topics = new Topics(node, options.key, this.id, (message, sender, host) => this.#receive(message, sender, host))
    if (node.closing !== null) {
      this.#isClosed = true
      this.#topics.close()
      return
    }
    core.on('disconnect', ({ host }) => this.roster.suspect(host))
    // A node skips the events that its first peer already holds, and that peer may do the same.
    if (!core.peers().some(({ synced }) => synced)) core.once('sync', () => this.#sayHello())
    core.attach({ close: () => this.#close() })
    this.#sayHello()
    this.#beatRegularly()
  }

  add(nsp: string, adapter: Receiver): void {
    this.#adapters.set(nsp, adapter)
    this.#nextBeat().changes.set(nsp, true)
  }

  remove(nsp: string, adapter: Receiver): void {
    if (this.#adapters.get(nsp) !== adapter) return
    this.#adapters.delete(nsp)
    this.#nextBeat().changes.set(nsp, false)
  }

  /** Sends a user's command to the other servers of a namespace. */
  send(nsp: string, command: Command): void {
    this.#publish(nsp, command, command.type === Type.fetch || isVolatile(command))
  }

  #publish(nsp: string, body: Body, isSignal: boolean, to?: string): void {
    this.#topics.publish({ uid: this.id + nsp, nsp, to, at: this.node.core.clock(), ...body }, isSignal)
  }

  #receive(message: Message, sender: string, host: string): void {
    if (this.#isClosed) return
    const { at } = message
    const beat = message.type === Type.beat ? message.data : null
    if (beat !== null) this.#answer(beat, sender, at)
    const delay = this.roster.hear(sender, host, at, beat, beat?.answers?.find(([server]) => server === this.id)?.[1])
    if (message.to !== undefined) this.requests.take(message as Answer, sender)
    else if (beat === null) delay.pass(at, (sentAt) => this.#deliver(message, sentAt))
  }

  #deliver(message: Message, sentAt: number | null): void {
    const { nsp, uid } = message
    if (sentAt !== null && isVolatile(message) && this.node.core.time.now() - sentAt > volatileMs) return
    this.#adapters.get(nsp)?.receive(message as Command, sentAt, (answer) => {
      if (!this.#isClosed) this.#publish(nsp, answer, true, uid)
    })
  }

  /** Answers the question that a beat may have for this server. */
  #answer({ isHello, asks }: Beat, sender: string, at: number): void {
    const known = isHello ? noVersion : asks?.find(([server]) => server === this.id)?.[1]
    if (known === undefined) return
    const due = this.#nextBeat()
    due.answers.set(sender, at)
    due.hasNames ||= known !== this.#version
  }

  #sayHello(): void {
    Object.assign(this.#nextBeat(), { isHello: true, hasNames: true })
  }

  #beatRegularly(): void {
    this.#cancelBeat = this.node.core.time.after(this.options.heartbeatInterval, () => {
      this.#beatRegularly()
      if (this.#adapters.size > 0) this.#nextBeat()
    }, true)
  }

  /** Schedules a beat, and returns its content so far. */
  #nextBeat(): Due {
    if (this.#due === null) queueMicrotask(() => this.#beat())
    return this.#due ??= { isHello: false, hasNames: false, changes: new Map(), asks: new Map(), answers: new Map() }
  }

  #beat(): void {
    const due = this.#due
    this.#due = null
    if (due === null || this.#isClosed) return
    if (due.changes.size > 0) this.#version += 1
    const data: Beat = { version: this.#version }
    if (due.hasNames) data.names = [...this.#adapters.keys()]
    else if (due.changes.size > 0) data.changes = [...due.changes]
    if (due.isHello) data.isHello = true
    if (due.asks.size > 0) data.asks = [...due.asks]
    if (due.answers.size > 0) data.answers = [...due.answers]
    this.#publish('', { type: Type.beat, data }, true)
  }

  #close(): void {
    for (const [nsp, adapter] of this.#adapters) this.remove(nsp, adapter)
    this.#beat()
    this.#isClosed = true
    this.#cancelBeat()
    this.#topics.close()
    this.roster.close()
  }
}
