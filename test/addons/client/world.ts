/**
 * Runs real clients and real nodes in virtual time. Only sockets, disks and browsers are simulated.
 */
import { Client, type ClientOptions } from '../../../addons/client/page/client.js'
import type { ClientSocket, Scope } from '../../../addons/client/page/globals.js'
import { nodePlatform } from '../../../addons/node/create.js'
import type { GossipNode, NodeOptions, Transport } from '../../../addons/entries/node.js'
import { ProcessNode } from '../../../addons/node/process-node.js'
import { Chance } from '../../../addons/sim/chance.js'
import { VirtualClock } from '../../../addons/sim/clock.js'
import { Shelf } from '../../../addons/sim/journal.js'
import type { Time } from '../../../lib/base/time.js'
import type { EventSource } from '../../../lib/base/wake-from-sleep.js'
import type { Connection } from '../../../lib/transport/connection.js'
import { Process } from '../rooms/world/process.js'
import { Storage, type User } from './storage.js'
import { connectionOf, webSocketOf, wire, type End, type SimConnection } from './wire.js'

export class World {
  readonly clock = new VirtualClock()
  readonly chance: Chance
  readonly servers: Server[] = []
  /** The longest delay of a chunk on a wire. */
  latencyMs = 5
  /** Time that has passed for the clocks, but not for the timers. */
  skippedMs = 0
  /** Real work, such as the import of a module. No virtual time passes until it is done. */
  readonly realWork: Promise<unknown>[] = []

  constructor(seed = 1) {
    this.chance = new Chance(seed)
  }

  readonly random = (): number => this.chance.next()

  readonly date = (): number => this.clock.date() + this.skippedMs

  /** Starts a server, which is linked with the earlier ones. */
  server(host: string, options: Partial<NodeOptions> = {}, hasJournal = true): Server {
    const server = new Server(this, host, { connect: this.servers.map((one) => `sim://${one.host}`), ...options }, hasJournal)
    this.servers.push(server)
    return server.start()
  }

  /** Opens a page. */
  page(options: PageOptions = {}): Page {
    return new Page(this, options)
  }

  storage(): Storage {
    return new Storage(this.clock, () => this.random() * 8)
  }

  wire(): [End, End] {
    return wire(this.clock, () => this.random() * this.latencyMs)
  }

  /** Advances time. Promises settle between two timers. */
  async run(ms: number): Promise<void> {
    const { clock } = this
    const until = clock.now() + ms
    for (;;) {
      await new Promise(setImmediate)
      if (this.realWork.length > 0) await Promise.all(this.realWork.splice(0))
      else if (clock['turn'].length > 0) clock.settle()
      else if (clock.now() >= until && clock.nextAt > until) return
      else clock.runUntil(Math.min(clock.nextAt, until))
    }
  }
}

/** Returns timers whose callbacks go through `call`. */
function timeOf(clock: Time, call: (run: () => void) => void): Time {
  return {
    now: () => clock.now(),
    soon: (run) => clock.soon(() => call(run)),
    after: (ms, run) => {
      let isCancelled = false
      const cancel = clock.after(ms, () =>
        call(() => {
          if (!isCancelled) run()
        }))
      return () => {
        isCancelled = true
        cancel()
      }
    }
  }
}

export class Server {
  node!: GossipNode
  readonly shelf: Shelf | null
  readonly warnings: string[] = []
  /** Time that only this server's timers have seen pass, as while it computes. */
  busyMs = 0
  /** If set, later connections are WebSockets, and sending a message keeps the server busy this long. */
  sendMs = 0
  /** How far this server's clock is ahead. */
  skewMs = 0
  /** The connections of clients, the newest last. */
  readonly connections: SimConnection[] = []
  #accept: ((connection: Connection, from: string | null) => void) | null = null
  #ends: End[] = []
  #process = { isAlive: false }

  constructor(
    private readonly world: World,
    readonly host: string,
    private readonly options: Partial<NodeOptions>,
    hasJournal: boolean
  ) {
    this.shelf = hasJournal ? new Shelf(world.chance, { writeMs: 10 }) : null
  }

  get isUp(): boolean {
    return this.#process.isAlive
  }

  start(more: Partial<NodeOptions> = {}): this {
    const { world, world: { clock, random }, host } = this
    const process = this.#process = { isAlive: true }
    const time = {
      ...timeOf(clock, (run) => {
        if (process.isAlive) run()
      }),
      now: () => clock.now() + this.busyMs
    }
    const sim: Transport = {
      listen: async (uri, accept) => {
        if (process.isAlive) this.#accept = accept
        return {
          uri,
          close: () => {
            this.#accept = null
          }
        }
      },
      connect: async (uri) => {
        const end = process.isAlive ? world.servers.find((one) => uri === `sim://${one.host}`)?.dial() : null
        if (end == null) throw Object.assign(new Error(`no server is at ${uri}`), { code: 'ECONNREFUSED' })
        this.#ends.push(end)
        return connectionOf(end)
      }
    }
    const now = (): number => world.date() + this.skewMs
    const options = { host, time, now, random, listen: `sim://${host}`, transports: { sim }, audit: false }
    const platform = { ...nodePlatform, warn: (warning: unknown) => this.warnings.push(String(warning)) }
    this.node = new ProcessNode({ ...options, journal: this.shelf?.open(time), ...this.options, ...more }, platform)
    return this
  }

  /** Ends the process at once. Data that it has sent may still arrive. */
  kill(): this {
    this.#process.isAlive = false
    this.#accept = null
    this.shelf?.crash()
    for (const end of this.#ends.splice(0)) end.close()
    return this
  }

  /** Returns the other end of a new connection; null if the server is down. */
  dial(more: Partial<Connection> = {}, address: string | null = null): End | null {
    if (this.#accept === null) return null
    const [near, far] = this.world.wire()
    const connection = connectionOf(far, more)
    this.#ends = [...this.#ends.filter(({ isClosed }) => !isClosed), far]
    if (more.client !== undefined) this.connections.push(connection)
    this.#accept(this.sendMs > 0 ? { ...webSocketOf(far, () => this.busyMs += this.sendMs), ...more } : connection, address)
    return near
  }

  counter(name: string): number {
    return this.node.store.counter(name).value
  }
}

export type PageOptions = ClientOptions & {
  /** Chooses the server of each dial. Default: the first. */
  route?: () => Pick<Server, 'dial'> | undefined
  storage?: Storage
  user?: string
  address?: string
  /** How far the page's clock is ahead. */
  skewMs?: number
  /** Whether the browser emits `freeze`, as Chromium does. Default: true. */
  canFreeze?: boolean
  /** The page's `document.hidden`. */
  hidden?: boolean
}

/** A page with one client. */
export class Page implements User {
  readonly client: Client
  /** The events of the client, as text. */
  readonly events: string[] = []
  /** This page's ends of its connections, the newest last. */
  readonly ends: End[] = []
  /** The addresses that the page has dialled. */
  readonly urls: string[] = []
  state: 'running' | 'frozen' | 'gone' = 'running'
  hasCrashed = false
  /** While true, dials are not answered. */
  isOffline = false
  /** How many more messages the browser sends. It drops the others. */
  sendsLeft = Infinity
  /** Whether the page is left for one of the same origin, which Chromium announces. */
  isSwapped = true
  readonly #process: Process
  #frozen: (() => void)[] = []
  readonly #document: EventSource & { hidden?: boolean }
  readonly #listeners = new Set<readonly [string, (event: { persisted?: boolean }) => void]>()

  constructor(private readonly world: World, readonly options: PageOptions) {
    const { route: _, storage, user: _user, address: _address, skewMs: _skewMs, canFreeze = true, hidden, ...given } = options
    const target: EventSource = {
      addEventListener: (type, listener) => this.#listeners.add([type, listener]),
      removeEventListener: (type, listener) => {
        for (const one of this.#listeners) if (one[0] === type && one[1] === listener) this.#listeners.delete(one)
      }
    }
    this.#document = { ...target, ...canFreeze && { onfreeze: null }, ...hidden !== undefined && { hidden } }
    const scope: Scope = {
      ...target,
      document: this.#document,
      ...storage?.scopeOf(this),
      Date: { now: () => world.date() + (options.skewMs ?? 0) },
      Math: { random: world.random },
      location: { href: 'https://site.test/' },
      WebSocket: this.#socketClass()
    }
    this.#process = new Process(world.clock)
    // In a browser, `soon` is a microtask, which runs even at `pagehide`.
    const time = { ...timeOf(this.#process, (run) => this.call(run)), soon: queueMicrotask }
    this.client = new Client({ ...storage && { keep: 'user' }, ...given }, scope, time)
      .on('refused', ({ name }, code) => this.events.push(`refused ${name} ${code}`))
      .on('unsure', (writes) => this.events.push(`unsure ${writes.map(({ name }) => name).join()}`))
      .on('backoff', (_, { error }) => this.events.push(`backoff ${(error as { code?: string }).code}`))
      .on('error', (error) => this.events.push(`error ${(error as { code?: string }).code ?? String(error)}`))
  }

  /** This page's end of its newest connection. */
  get end(): End {
    return this.ends.at(-1) as End
  }

  /** What the client has set up in the page. */
  get holdings(): { timers: number; listeners: number } {
    return { timers: this.#process.timers, listeners: this.#listeners.size }
  }

  call(run: () => void): void {
    if (this.state === 'running') run()
    else if (this.state === 'frozen') this.#frozen.push(run)
  }

  dispatch(type: string, event = {}): void {
    for (const one of [...this.#listeners]) if (one[0] === type) one[1](event)
  }

  /** The events that begin with this word. */
  told(word: string): string[] {
    return this.events.filter((event) => event.startsWith(word))
  }

  /** Subscribes to a handle, and returns it. */
  watch<Handle extends { subscribe(listener: () => void): unknown }>(handle: Handle): Handle {
    handle.subscribe(() => {})
    return handle
  }

  /**
   * Leaves the page. It stays in the back/forward cache, or is closed. `listeners` are the page's own,
   * which run after those of the client.
   */
  async hide(state: 'frozen' | 'gone', ...listeners: (() => unknown)[]): Promise<void> {
    const persisted = state === 'frozen'
    const freeze = (): unknown => persisted && this.options.canFreeze !== false && this.dispatch('freeze')
    const conceal = (): unknown => this.#document.hidden === false && this.#setHidden(true)
    if (this.isSwapped) this.dispatch('pageswap', { activation: {} })
    for (const listener of [() => this.dispatch('pagehide', { persisted }), ...listeners, conceal, freeze]) {
      listener()
      await new Promise(setImmediate)
    }
    this.state = state
    if (persisted && this.options.canFreeze !== false) return
    // The browser closes the sockets.
    for (const end of this.ends) end.close()
    if (!persisted) this.options.storage?.release(this)
  }

  /** Brings the page back from the cache. */
  show(): void {
    this.state = 'running'
    if (this.options.hidden === false) this.#setHidden(false)
    this.dispatch('pageshow')
    this.wake()
  }

  /** Lets a frozen page run again, as after a sleep. */
  wake(): void {
    this.state = 'running'
    for (const run of this.#frozen.splice(0)) run()
  }

  /** Ends the page without an event. */
  crash(): void {
    ;[this.state, this.hasCrashed] = ['gone', true]
    for (const end of this.ends) end.close()
    this.options.storage?.release(this)
  }

  #setHidden(isHidden: boolean): void {
    this.#document.hidden = isHidden
    this.dispatch('visibilitychange')
  }

  #socketClass(): new(url: string) => ClientSocket {
    const dial = (): End | null => {
      const { route = () => this.world.servers[0], user, address } = this.options
      const end = route()?.dial({ client: 'default', user }, address) ?? null
      if (end !== null) this.ends.push(end)
      return end
    }
    const { urls, world: { clock } } = this
    const isOffline = (): boolean => this.isOffline
    const call = (run: () => void): void => this.call(run)
    const maySend = (): boolean => this.sendsLeft-- > 0
    return class {
      binaryType = ''
      readonly #listeners = new Map<string, (event: never) => void>()
      readonly #end = isOffline() ? undefined : dial()

      constructor(url: string) {
        urls.push(url)
        const emit = (data: Uint8Array | null): void => call(() => {
          this.#listeners.get(data === null ? 'close' : 'message')?.({ data, code: 1006, reason: '' } as never)
        })
        if (this.#end === null) clock.after(1, () => emit(null))
        else if (this.#end !== undefined) this.#end.onData = emit
      }

      addEventListener(type: string, listener: (event: never) => void): void {
        this.#listeners.set(type, listener)
      }

      send(text: string): void {
        if (maySend()) this.#end?.send(text)
      }

      close(): void {
        this.#end?.close()
      }
    }
  }
}
