/**
 * Hosts without stores, the links between them, and a clock: for tests of sessions, frame by frame. `History` plays random ones.
 *
 *     const world = new World()
 *     const [a, b] = [world.host('a'), world.host('b')]
 *     a.increment('calls')
 *     const link = world.link(a, b)
 *     world.run(100)
 *     // b.read('calls') is 1, and link.messages(a) has what a said.
 *
 * The simulator of users, `Network` in addons/sim, has the same clock and chance. It runs whole stores, whose links carry bytes.
 */
import { withoutRequest } from '../../lib/protocol/wire/ascii-escape.js'
import { Session, type SessionOptions } from '../../lib/protocol/sync/session.js'
import { Chance } from '../../addons/sim/chance.js'
import { VirtualClock } from '../../addons/sim/clock.js'
import { Host, type HostOptions } from './host.js'
import { Link, plain, type LinkOptions, type Message } from './link.js'

export type WorldOptions = {
  seed?: number
  /** What the clock shows at first, in milliseconds. */
  startAt?: number
  /** How hosts are made that say nothing else. */
  hosts?: HostOptions
}

export class World {
  readonly clock: VirtualClock
  readonly chance: Chance
  readonly hosts: Host[] = []
  links: Link[] = []
  private readonly usual: HostOptions

  constructor({ seed = 1, startAt = 1_700_000_000_000, hosts = {} }: WorldOptions = {}) {
    this.clock = new VirtualClock(startAt)
    this.chance = new Chance(seed)
    this.usual = hosts
  }

  get now(): number {
    return this.clock.now()
  }

  host(name: string, options: HostOptions = {}): Host {
    const host = new Host(name, this.clock, { ...this.usual, ...options })
    this.hosts.push(host)
    return host
  }

  link(left: Host, right: Host, options: LinkOptions = {}): Link {
    const link = new Link(this.clock, left, right, options)
    this.links.push(link)
    return link
  }

  /** A session whose other end is the test. */
  probe(host: Host, options: Partial<SessionOptions> = {}): Probe {
    return new Probe(this.clock, new Session(host.replica, { ...plain, ...options }, this.now))
  }

  /** A peer that is made up connects, says some frames, and is gone. */
  visit(host: Host, ...frames: object[]): void {
    const { session } = this.probe(host)
    session.pull(this.now)
    for (const frame of frames) session.receive(frame, this.now)
    session.end(null)
  }

  /** Lets time pass. All is said that is to be said meanwhile. */
  run(ms = 0): this {
    this.clock.run(ms)
    return this
  }
}

/** A session whose other end is the test. */
export class Probe {
  constructor(private readonly clock: VirtualClock, readonly session: Session) {}

  /** Says one frame after the other. */
  say(...frames: unknown[]): this {
    for (const frame of frames) this.session.receive(JSON.parse(JSON.stringify(frame)), this.clock.now())
    return this
  }

  /** All messages that the session has to say now. */
  hear(): Message[] {
    const heard: Message[] = []
    for (;;) {
      this.clock.settle()
      const frame = this.session.pull(this.clock.now())
      if (frame === null || frame === 'ended') return heard
      heard.push(...(JSON.parse(JSON.stringify([withoutRequest(frame)])) as (Message | Message[])[]).flat())
    }
  }
}

/** A link that hardly takes time. */
export const fast: LinkOptions = { latencyMs: 1, bytesPerMs: 10_000 }

/** The hello of a peer that is made up. Its digest is like none, unless it is told. */
export function hello(h: string, x = 'other', more: object = {}): object {
  return { v: 1, h, i: '1', x, ...more }
}

/** Changes of a peer that is made up: the seqs themselves, not their differences. */
export function made(
  s: unknown,
  seqs: number[],
  names: string[],
  bodies: unknown[] = seqs.map(() => [1, 0]),
  k = 'counter'
): object {
  return { s, k, q: seqs.map((seq, i) => seq - (seqs[i - 1] ?? 0)), n: names, c: bodies }
}

/** One change of the peer `a`, of its own. */
export function one(seq: number, name: string, body: unknown = [1, 0], more: object = {}): object {
  return { ...made([1, 'a~1'], [seq], [name], [body]), ...more }
}

/** Two hosts in step, and the link between them. */
export function together(world: World): { a: Host; b: Host; link: Link } {
  const [a, b] = [world.host('a'), world.host('b')]
  const link = world.link(a, b)
  world.run(100)
  return { a, b, link }
}

/** A host `b`, and a made-up peer `a` of its that said hello. */
export function met(limits: HostOptions['limits'] = {}, more: object = {}): { world: World; b: Host; probe: Probe } {
  const world = new World()
  const b = world.host('b', { limits })
  const probe = world.probe(b).say(hello('a', 'other', more))
  probe.hear()
  return { world, b, probe }
}

/** The digest of a host that holds nothing. */
export const nothing = '47DEQpj8HBSa+/TImW+5JC'
