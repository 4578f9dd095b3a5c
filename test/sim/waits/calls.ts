/**
 * The promises of `ready` and `settled`, as docs/guide/store.md makes them: what is true when a
 * call resolves, when it may reject, and when it must end.
 */
import type { SettledOptions } from '../../../index.js'
import { minute } from '../../addons/rooms/world.js'
import type { Host } from './host.js'
import { nextMoment, type End } from './line.js'
import type { Write } from './writes.js'

/** With the default limits, a peer counts as silent after so long without a frame. The millisecond is for rounding. */
export const silentMs = 11_500 - 1

export abstract class Call {
  protected readonly calledAt = nextMoment()
  /** The streams that were open at the call. */
  protected readonly atCall: readonly End[]
  /** The hosts that were expected at the call, each with `dropsOf` at that time. */
  readonly #expected: ReadonlyMap<string, number>

  constructor(readonly name: string, readonly host: Host, readonly timeoutMs: number | undefined) {
    this.atCall = host.openEnds
    this.#expected = new Map(host.expected.surely.map((other) => [other, host.expected.dropsOf(other)]))
  }

  /** Makes the call. Resolves with the promises that its result breaks, or rejects like the call. */
  abstract make(): Promise<string[]>

  /** Whether nothing holds the call up any more but a few round trips. */
  abstract get isDue(): boolean

  /** Whether the call may reject with an error that is neither its timeout nor `ERR_CLOSED`. */
  abstract mayFailWith(error: Error): boolean

  /** The hosts that have been expected from the call until now. */
  protected get expectedThroughout(): string[] {
    const { expected } = this.host
    return expected.surely.filter((other) => this.#expected.get(other) === expected.dropsOf(other))
  }

  /** The streams that were open at the call, or were created later. */
  protected get sinceCall(): End[] {
    return this.host.ends.filter(({ endedAt }) => endedAt > this.calledAt)
  }
}

export class ReadyCall extends Call {
  readonly #awaited = this.atCall.filter(({ isAwaited }) => isAwaited)
  /** How often each host had been forgotten, or had left, before the call. */
  readonly #drops = new Map(this.#awaited.map(({ far }) => [far?.name, this.host.expected.dropsOf(far?.name ?? '')]))
  readonly #dropsAtCall = this.host.expected.drops
  readonly #wasNaming = this.host.expected.named.size > 0

  constructor(host: Host, timeoutMs: number | undefined) {
    super('ready', host, timeoutMs)
  }

  async make(): Promise<string[]> {
    await this.host.calls.ready({ timeoutMs: this.timeoutMs })
    const met = this.sinceCall.filter((end) => this.#hasCaughtUp(end)).map(({ peer }) => peer)
    return [
      ...this.#awaited.filter((end) => !this.#isCleared(end)).map((end) => `resolves without ${this.#lackOf(end)}`),
      ...this.expectedThroughout.filter((host) => !met.includes(host)).map((host) => `resolves without the expected ${host}`),
      ...met.length === 0 ? ['resolves without any peer'] : []
    ]
  }

  get isDue(): boolean {
    const { openEnds, expected } = this.host
    const hasEnded = this.#awaited.some(({ isOpen }) => !isOpen)
    const needed = hasEnded ? openEnds.filter(({ isAwaited }) => isAwaited) : this.#awaited
    const good = openEnds.filter(({ isGood }) => isGood)
    const isServed = (end: End): boolean =>
      good.some((one) =>
        one === end ||
        (end.peer !== null && one.peer === end.peer && one.createdAt > end.createdAt && (one.receives || !end.receives))
      )
    const isBack = (host: string): boolean => {
      const hasReceived = this.sinceCall.some(({ peer, receives }) => peer === host && receives)
      return good.some(({ peer, receives }) => peer === host && (receives || !hasReceived))
    }
    if (!needed.every(isServed) || !expected.possibly.every(isBack)) return false
    // Without any stream that could take the place of one that has ended, the call rejects.
    // After `forget`, it may wait for the next stream instead.
    return good.length > 0 || (hasEnded && expected.named.size === 0 && expected.drops === this.#dropsAtCall)
  }

  /** A stream that was awaited, or that took another's place, has ended with that error, and its peer is not expected. */
  mayFailWith(error: Error): boolean {
    const { expectedThroughout } = this
    return this.sinceCall.some((end) => {
      if (end.isOpen || !end.isAwaited || expectedThroughout.includes(end.peer ?? '')) return false
      if (!this.#awaited.some((one) => one === end || (!one.isOpen && one.createdAt < end.createdAt))) return false
      return end.error === null ? codeOf(error) === 'ERR_RESET' : error.message.startsWith(end.error.message)
    })
  }

  /** Whether the store has what a stream's peer held, or what the peer of a stream in its place held. */
  #isCleared(end: End): boolean {
    const { ends, expected } = this.host
    if (this.#hasCaughtUp(end)) return true
    // A stream that never connected leaves the wait to the hosts that the program has named.
    if (!end.isOpen && end.peer === null && (end.label === 'host' || this.#wasNaming || expected.named.size > 0)) return true
    if (!end.isOpen && expected.dropsOf(end.far?.name ?? '') > (this.#drops.get(end.far?.name) ?? 0)) return true
    return ends.some((later) => {
      const isSameHost = later.far !== null && later.far.name === end.far?.name && (later.receives || !end.receives)
      const isSuccessor = (later.isAwaited && later.createdAt > end.endedAt) || (end.id !== null && later.id === end.id)
      return later.createdAt > end.createdAt && (isSameHost || isSuccessor) && this.#isCleared(later)
    })
  }

  #hasCaughtUp(end: End): boolean {
    return end.peer !== null && this.#lacking(end) === undefined
  }

  #lacking({ offered, far }: End): Write | undefined {
    return this.host.lacking(far?.unexpired(offered) ?? [])
  }

  #lackOf(end: End): string {
    return end.peer === null ? `a hello of ${end.far?.name ?? 'a visitor'}` : `${this.#lacking(end)?.name} of ${end.peer}`
  }
}

export class SettledCall extends Call {
  readonly #writes = this.host.ownWrites

  constructor(host: Host, private readonly peers: NonNullable<SettledOptions['peers']>, timeoutMs: number | undefined) {
    super(`settled(${peers})`, host, timeoutMs)
  }

  async make(): Promise<string[]> {
    const { host, peers } = this
    const named = await host.calls.settled({ peers, timeoutMs: this.timeoutMs })
    const writes = host.unexpired(this.#writes)
    const hasWrites = (end: End): boolean => end.far?.lacking(writes) === undefined && !hasReportedDrop(end, writes)
    const liars = named.filter((name) => !this.sinceCall.some((end) => end.peer === name && hasWrites(end)))
    const faults = liars.map((name) => `names ${name}, which lacks a write`)
    if (writes.length === 0) return faults
    const least = peers === 'connected' ? 0 : peers === 'all' ? 1 : peers
    if (new Set(named).size < least) faults.push(`resolves with only [${named.join()}]`)
    return [
      ...faults,
      ...this.#needed().filter((name) => host.deliversTo(name) && !named.includes(name)).map((name) => `resolves without ${name}`)
    ]
  }

  get isDue(): boolean {
    const { peers, host, host: { openEnds, expected } } = this
    if (!host.writes.some(({ by }) => by === host.name)) return true
    const able = new Set(
      openEnds.filter(({ isGood, delivers, far }) => isGood && delivers && far !== null && !host.isLateAt(far)).map(({ peer }) =>
        peer
      )
    )
    const greeted = openEnds.filter(({ peer }) => peer !== null)
    if (peers === 'connected') return greeted.every(({ peer, quietMs }) => able.has(peer) || quietMs > silentMs)
    if (peers !== 'all') return able.size >= peers
    return able.size > 0 && [...expected.possibly, ...greeted.map(({ peer }) => peer)].every((name) => able.has(name))
  }

  mayFailWith(): boolean {
    return false
  }

  /** The hosts that the result must name. */
  #needed(): string[] {
    const connected = this.atCall.filter(({ isOpen, greetedAt }) => isOpen && greetedAt < this.calledAt)
    const peersOf = (ends: End[]): string[] => ends.flatMap(({ peer }) => peer ?? [])
    if (this.peers === 'all') return [...this.expectedThroughout, ...peersOf(connected)]
    return this.peers === 'connected' ? peersOf(connected.filter((end) => Math.max(end.gapMsMax, end.quietMs) < silentMs)) : []
  }
}

/**
 * Whether a peer has said that it has dropped one of these writes. That is certain if its clock is
 * further ahead than any write lasts, and all that it has ever received came over this stream.
 */
function hasReportedDrop({ host, far }: End, writes: readonly Write[]): boolean {
  if (far?.ends.length !== 1 || far.options.shelf !== null || far.now() - host.now() < 100 * minute) return false
  return writes.some((write) => write.endAt < Infinity && !far.has(write))
}

export function codeOf(error: Error): unknown {
  return 'code' in error ? error.code : undefined
}
