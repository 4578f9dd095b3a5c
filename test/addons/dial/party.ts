/**
 * Simulates hosts that run the real `Dial`, on connections that have delays and can break at one
 * end.
 *
 * A wire stands for a connection and its session: hello, link messages, pings and bye, in order in
 * each direction. When a wire dies, each end notices after its own delay. The address `m:service`
 * resolves to all listening hosts.
 */
import { ActionQueue } from '../../../addons/node/links/action-queue.js'
import type { DialAction, DialInput } from '../../../addons/dial/actions.js'
import { Dial } from '../../../addons/dial/dial.js'
import type { Link, LinkEnd, LinkMessage } from '../../../addons/dial/link.js'
import type { DialAttempt } from '../../../addons/dial/target.js'
import { limits, type Limits } from '../../../lib/base/limits.js'
import type { VirtualClock } from '../../../addons/sim/clock.js'

/** Returns a random number from 0 to below 1. */
export type Random = () => number

type Frame = { hello: { host: string; life: string } } | { message: LinkMessage } | { ask: true } | { echo: true } | {
  bye: string
}

/** The state that all hosts of a simulation share. */
export class World {
  readonly listeners = new Map<string, Party>()
  readonly wires = new Set<Wire>()
  /** The hosts that are partitioned from the rest. */
  readonly cut = new Set<Party>()
  dials = 0
  readonly dialledAt: number[] = []

  constructor(
    readonly clock: VirtualClock,
    readonly random: Random,
    /** The maximum delay of a message. */
    readonly delayMs = 50
  ) {}
}

/** One end of a wire. */
export class End {
  link: Link | null = null
  ended = false
  peer: End | null = null
  /** When the last message from this end arrives. No message overtakes another. */
  private lastAt = 0
  private hasSentBye = false

  constructor(
    readonly party: Party,
    readonly wire: Wire
  ) {}

  begin(link: Link): void {
    this.link = link
    this.party.ends.set(link, this)
    this.send({ hello: { host: this.party.host, life: this.party.life } })
  }

  send(frame: Frame): void {
    const { world } = this.party
    const { peer, wire } = this
    if (peer === null || this.hasSentBye) return
    this.hasSentBye = 'bye' in frame
    if (wire.dead) return
    const at = Math.max(this.lastAt, world.clock.now() + Math.ceil(world.random() * wire.delayMs))
    this.lastAt = at
    world.clock.after(at - world.clock.now(), () => {
      if (!wire.dead || wire.drains) peer.take(frame)
    })
  }

  /** Sends a bye, and ends. */
  close(reason: string): void {
    this.send({ bye: reason })
    this.end()
  }

  /** Ends the link at this end only. */
  end(end: Partial<LinkEnd> = {}): void {
    if (this.ended) return
    this.ended = true
    const { link, party } = this
    if (link === null) return
    party.ends.delete(link)
    party.handle({ type: 'ended', link, end: { error: null, left: false, mirrored: false, ...end } })
  }

  private take(frame: Frame): void {
    const { link, party } = this
    if (this.ended || link === null) return
    if ('hello' in frame) this.hello(frame.hello)
    else if ('message' in frame) party.handle({ type: 'message', link, message: frame.message })
    else if ('ask' in frame) this.send({ echo: true })
    else if ('echo' in frame) party.handle({ type: 'probeAnswered', link })
    else
      this.end({
        error: frame.bye === 'close' || frame.bye === 'leave' ? null : new Error(frame.bye),
        left: frame.bye === 'leave'
      })
  }

  private hello({ host, life }: { host: string; life: string }): void {
    const { link, party } = this
    if (link === null) return
    if (host === party.host) {
      this.send({ bye: 'self' })
      this.end({ mirrored: life === party.life, error: new Error('self') })
    } else {
      party.handle({ type: 'hello', link, peer: { host, life, isNode: true } })
    }
  }
}

/** A connection between two parties. */
export class Wire {
  dead = false
  /** Whether messages in flight still arrive after the wire has died. */
  drains = false
  /** Each wire has its own delay, so a message can overtake one on another wire. */
  readonly delayMs: number
  readonly left: End
  readonly right: End

  constructor(
    readonly world: World,
    dialler: Party,
    other: Party
  ) {
    this.delayMs = world.delayMs * world.random()
    this.left = new End(dialler, this)
    this.right = new End(other, this)
    this.left.peer = this.right
    this.right.peer = this.left
    world.wires.add(this)
  }

  /** Breaks the wire. The ends notice after these delays. */
  die(leftMs: number, rightMs: number): void {
    if (this.dead) return
    this.dead = true
    this.drains = this.world.random() < 0.5
    this.world.wires.delete(this)
    for (const [end, ms] of [[this.left, leftMs], [this.right, rightMs]] as const) {
      this.world.clock.after(ms, () => end.end({ error: new Error('broken') }))
    }
  }
}

/** One life of a host. */
export class Party {
  readonly dial: Dial<End>
  readonly ends = new Map<Link, End>()
  readonly events: string[] = []
  readonly expected = new Set<string>()
  gone = false
  private readonly queue = new ActionQueue<DialAction<End>>((action) => this.#perform(action))
  private readonly aborted = new Set<DialAttempt>()
  private timer: (() => void) | null = null
  private readonly limits: Limits

  constructor(
    readonly world: World,
    readonly host: string,
    readonly life: string,
    readonly uri: string | null,
    bounds: Partial<Limits> = {}
  ) {
    this.limits = { ...limits, ...bounds }
    this.dial = new Dial({ host, limits: this.limits, random: world.random })
    if (uri === null) return
    this.handle({ type: 'listening', uris: [uri] })
    world.listeners.set(uri, this)
  }

  get now(): number {
    return this.world.clock.now()
  }

  handle(input: DialInput<End>): void {
    if (this.gone) return
    this.queue.run(() => this.dial.handle(input, this.now))
    this.timer?.()
    this.timer = null
    const at = this.dial.deadlineAt
    if (at < Infinity)
      this.timer = this.world.clock.after(Math.max(1, Math.ceil(at - this.now)), () => this.handle({ type: 'tick' }))
  }

  /** Ends the process without a bye. Its peers notice within `ms`. */
  crash(ms: number): void {
    this.#stop()
    for (const { wire } of [...this.ends.values()])
      wire.die(Math.ceil(ms * this.world.random()), Math.ceil(ms * this.world.random()))
  }

  /** Closes all links with a bye that says `leave`. */
  leave(): void {
    this.#stop()
    for (const end of [...this.ends.values()]) end.close('leave')
  }

  #stop(): void {
    this.gone = true
    this.timer?.()
    if (this.uri !== null && this.world.listeners.get(this.uri) === this) this.world.listeners.delete(this.uri)
  }

  #perform(action: DialAction<End>): void {
    switch (action.type) {
      case 'dial':
        return this.#dial(action.attempt)
      case 'abortDial':
        return void this.aborted.add(action.attempt)
      case 'open':
        return action.connection.begin(action.link)
      case 'refuse':
        return action.connection.close('full')
      case 'destroy':
        return action.connection.wire.die(1, 1)
      case 'send':
        return this.ends.get(action.link)?.send({ message: action.message })
      case 'probe':
        return this.ends.get(action.link)?.send({ ask: true })
      case 'close':
        return this.ends.get(action.link)?.close(action.reason)
      case 'expect':
        return void this.expected.add(action.hostOrUri)
      case 'forget':
        return void this.expected.delete(action.hostOrUri)
      case 'connected':
        if (action.how !== 'moved') this.events.push(`${action.how === 'new' ? 'connect' : 'reconnect'} ${action.host}`)
        return
      case 'disconnected':
        return void this.events.push(`disconnect ${action.host}`)
      case 'backoff':
        return void this.events.push(`backoff ${action.hostOrUri}`)
    }
  }

  #dial(attempt: DialAttempt): void {
    const { world } = this
    world.dials += 1
    world.dialledAt.push(this.now)
    world.clock.after(Math.ceil(world.random() * world.delayMs), () => {
      if (this.gone || this.aborted.has(attempt)) return
      const isService = attempt.uri === 'm:service'
      const resolvedUris = this.dial.resolvedToTry(attempt, isService ? [...world.listeners.keys()] : [])
      if (isService && resolvedUris.length === 0) return this.handle({ type: 'dialSkipped', attempt })
      const resolved = isService ? resolvedUris[Math.floor(world.random() * resolvedUris.length)] ?? null : null
      const other = world.listeners.get(resolved ?? attempt.uri)
      // A dial across a partition is not refused: it hangs until its timeout.
      if (world.cut.has(this) !== (other !== undefined && world.cut.has(other))) return
      if (other === undefined) return this.handle({ type: 'dialFailed', attempt, error: new Error('refused') })
      const wire = new Wire(world, this, other)
      this.handle({ type: 'dialled', attempt, connection: wire.left, resolved })
      other.handle({ type: 'accepted', connection: wire.right, address: this.host })
    })
  }
}

/** An impostor of a running host. It sends very high choices, and advertises its own address. */
export class Spoofer extends Party {
  constructor(...args: ConstructorParameters<typeof Party>) {
    super(...args)
    this.handle({ type: 'listening', uris: ['m:spoofer'] })
    ;(this.dial as unknown as { choiceCount: number }).choiceCount = 1e9
  }
}
