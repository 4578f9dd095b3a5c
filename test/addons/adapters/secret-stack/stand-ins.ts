/**
 * Stands in for secret-stack 6, muxrpc and ssb-friends, in virtual time. test/system/ssb has the real ones.
 */
import { EventEmitter } from 'node:events'
import { gossip, type PluginApi, type PluginOptions } from '../../../../addons/entries/secret-stack.js'
import type { BlockDetails, Friends, Frames, Graph, Hops } from '../../../../addons/adapters/secret-stack/peer-types.js'
import type { Abort, Source, SourceCallback } from '../../../../lib/base/pull.js'
import { pump } from '../../../../lib/base/pump.js'
import { Chance } from '../../../../addons/sim/chance.js'
import type { Person } from '../../signed/hosts.js'
import { Clock, runPromises } from '../../../support/clock.js'
import { codeOf } from '../../../support/thrown.js'

/** A source without backpressure. */
class Queue<Item> {
  readonly #items: Item[] = []
  #end: Abort = null
  #waiting: SourceCallback<Item> | null = null

  readonly source: Source<Item> = (abort, done) => {
    if (!abort) this.#waiting = done
    this.end(abort)
    if (abort) done(abort)
  }

  push(item: Item): void {
    if (!this.#end) this.#items.push(item)
    this.#serve()
  }

  end(end: Abort): void {
    this.#end ||= end
    this.#serve()
  }

  #serve(): void {
    const done = this.#waiting
    if (done === null || (this.#items.length === 0 && !this.#end)) return
    this.#waiting = null
    if (this.#items.length > 0) done(null, this.#items.shift())
    else done(this.#end)
  }
}

/** The follow graph of one peer. Like ssb-friends, it tells of edges, and never of unreachable identities. */
export class FakeFriends implements Friends {
  /** How often `hops` was called. */
  readings = 0
  #graph: Graph = {}
  /** The calls that wait for the index; null while it is ready. */
  #waiting: (() => void)[] | null = null
  readonly #edges = new Queue<Graph>()
  readonly #lists = new Queue<Hops>()
  /** The targets of this peer's private contact messages. */
  readonly #private = new Set<string>()

  constructor(private readonly own: string) {}

  say(source: { id: string }, target: { id: string }, value: 1 | -1 | -2): void {
    ;(this.#graph[source.id] ??= {})[target.id] = value
    if (this.#waiting === null || this.readings > 0) this.#edges.push({ [source.id]: { [target.id]: value } })
  }

  /** Like `say`, in a message that only this peer can read. */
  sayPrivately(target: { id: string }, value: 1 | -1 | -2): void {
    this.#private.add(target.id)
    this.say({ id: this.own }, target, value)
  }

  isBlocking({ source, dest }: { source: string; dest: string }, done: (error: null, details: BlockDetails) => void): void {
    this.#whenReady(() => {
      const response = this.#graph[source]?.[dest] === -1
      done(null, { response, private: response && this.#private.has(dest) })
    })
  }

  /** Empties the index. Calls wait until `finish`. */
  reset(): void {
    this.#graph = {}
    this.stall()
    if (this.readings > 0) this.#lists.push(this.#distances())
  }

  /** Makes calls wait until `finish`, as an index does that is always a little behind its log. */
  stall(): void {
    this.#waiting = []
  }

  finish(): void {
    const waiting = this.#waiting ?? []
    this.#waiting = null
    for (const run of waiting) run()
  }

  hops(done: (error: null, distances: Hops) => void): void {
    this.readings += 1
    this.#whenReady(() => done(null, this.#distances()))
  }

  graph(done: (error: null, graph: Graph) => void): void {
    this.#whenReady(() => done(null, this.#graph))
  }

  hopStream({ live }: { live: boolean }): Source<Hops> {
    return live ? this.#lists.source : (_, done) => done(null, this.#distances())
  }

  graphStream(): Source<Graph> {
    this.#whenReady(() => this.#edges.push(this.#graph))
    return this.#edges.source
  }

  #distances(): Hops {
    const distances = new Map([[this.own, 0]])
    for (const [id, distance] of distances) {
      for (const [other, value] of Object.entries(distance < 0 ? {} : this.#graph[id] ?? {}))
        if (!distances.has(other)) distances.set(other, value > 0 ? distance + 1 : value - distance)
    }
    return Object.fromEntries(distances)
  }

  #whenReady(run: () => void): void {
    if (this.#waiting === null) run()
    else this.#waiting.push(run)
  }
}

/** What a peer has under the plugin's name. */
type Api = { replicate(this: unknown): Frames }

export class FakePeer extends EventEmitter {
  readonly id = this.person.id
  pullGossip: Api | undefined
  friends: FakeFriends | undefined
  #close = (done: () => void): void => done()
  readonly close = Object.assign((done: () => void) => this.#close(done), {
    hook: (around: (close: (done: () => void) => void, args: unknown[]) => void) => {
      const inner = this.#close
      this.#close = (done) => around(inner, [done])
    }
  })

  constructor(readonly person: Person) {
    super()
  }
}

/** One end of a connection. */
class FakeRpc extends EventEmitter {
  closed = false

  constructor(readonly id: string, readonly pullGossip: { replicate(): Frames }, readonly manifest: (done: () => void) => void) {
    super()
  }
}

/** Carries a packet of so many bytes to the other end, and then calls `arrive`. */
type Carry = (from: FakePeer, bytes: number, arrive: () => void) => void

/** The bytes that muxrpc adds to a packet, and the size at which its encryption adds 34 more. */
const [packetHeaderBytes, boxBytes] = [43, 4_096]

export class Wire {
  /** How often either end has called `replicate`. */
  calls = 0
  /** The deliveries that wait; null while packets flow. */
  #held: (() => void)[] | null = null
  readonly #queues: Queue<unknown>[] = []
  readonly #ends: [FakeRpc, FakeRpc]

  constructor(
    clock: Clock,
    from: FakePeer,
    to: FakePeer,
    private readonly carry: Carry = (_from, _bytes, arrive) => void clock.after(1, arrive)
  ) {
    const echo = (caller: FakePeer, callee: FakePeer) => (done: () => void) =>
      this.#send(caller, '', () => this.#send(callee, '', done))
    this.#ends = [
      new FakeRpc(to.id, { replicate: () => this.#call(from, to, this.#ends[1]) }, echo(from, to)),
      new FakeRpc(from.id, { replicate: () => this.#call(to, from, this.#ends[0]) }, echo(to, from))
    ]
    to.emit('rpc:connect', this.#ends[1], false)
    from.emit('rpc:connect', this.#ends[0], true)
  }

  /** Delivers nothing until `resume`. */
  pause(): void {
    this.#held = []
  }

  resume(): void {
    const held = this.#held ?? []
    this.#held = null
    for (const send of held) send()
  }

  close(): void {
    for (const queue of this.#queues) queue.end(new Error('unexpected end of parent stream'))
    for (const end of this.#ends) Object.assign(end, { closed: true }).emit('closed')
  }

  #call(caller: FakePeer, callee: FakePeer, rpc: FakeRpc): Frames {
    const [there, back] = [new Queue<unknown>(), new Queue<unknown>()]
    this.calls += 1
    this.#queues.push(there, back)
    this.#send(caller, '', () => {
      const stream = callee.pullGossip?.replicate.call({ id: rpc.id, _emit: rpc.emit.bind(rpc) })
      if (stream === undefined) return back.end(new Error('method:pullGossip,replicate is not in list of allowed methods'))
      stream.sink(there.source)
      this.#pipe(callee, stream.source, back)
    })
    return { source: back.source, sink: (read) => this.#pipe(caller, read, there) }
  }

  #pipe(from: FakePeer, read: Source<unknown>, to: Queue<unknown>): void {
    pump(read, () => false, (frame, next) => {
      const text = JSON.stringify(frame)
      this.#send(from, text, () => to.push(JSON.parse(text)))
      next()
    }, (end) => this.#send(from, '', () => to.end(end)))
  }

  #send(from: FakePeer, { length }: string, arrive: () => void): void {
    const send = (): void => this.carry(from, packetHeaderBytes + length + 34 * Math.ceil(length / boxBytes), arrive)
    if (this.#held === null) send()
    else this.#held.push(send)
  }
}

export type Started = FakePeer & Pick<PluginApi, 'open'>
export type Opened = Started & Awaited<ReturnType<PluginApi['open']>> & { errors: string[] }

export class World {
  readonly clock = new Clock()
  readonly #chance = new Chance(1)

  /** Starts a peer with the plugin. */
  start(person: Person, options: Partial<PluginOptions> = {}, friends?: FakeFriends): Started {
    const { clock } = this
    const peer = Object.assign(new FakePeer(person), { friends })
    const random = (): number => this.#chance.next()
    const plugin = gossip({ net: 'lunch', follow: 'all', time: clock, now: clock.date, random, ...options })
    const api = plugin.init(peer, { keys: person.keys, timers: {} })
    return Object.assign(peer, { pullGossip: api as unknown as Api, open: api.open })
  }

  /** Starts a peer, and waits for its store. `errors` gets the codes that it emits. */
  async open(...args: Parameters<World['start']>): Promise<Opened> {
    return this.opened(this.start(...args))
  }

  async opened(peer: Started): Promise<Opened> {
    const opening = peer.open()
    await this.run(500)
    const { store, me } = await opening
    const errors: string[] = []
    store.on('error', (error) => errors.push(codeOf(error)))
    return Object.assign(peer, { store, me, errors })
  }

  dial(from: FakePeer, to: FakePeer): Wire {
    return new Wire(this.clock, from, to)
  }

  /** Lets time pass, with turns for promises at its start. */
  async run(ms: number): Promise<void> {
    for (const share of [0, 0, 0.5, 0.5, 0]) {
      for (let i = 0; i < 5; i += 1) await runPromises()
      this.clock.run(ms * share)
    }
  }
}

/** Writes a status at one peer. Returns whether it reaches the other in time. */
export async function arrives(world: World, from: Opened, to: Opened, ms = 1_000): Promise<boolean> {
  const [name, value] = [`${from.id}/status`, world.clock.now()]
  from.store.register(name).write(value)
  await world.run(ms)
  return to.store.register(name).value === value
}
