/**
 * Indexes a node's targets by host and by address. A target is a host or an address that the node
 * dials; `target.ts` explains it, and the special targets called "seekers".
 *
 * When targets come and go, it requests the actions `expect` and `forget`. So `coherent` depends on
 * the hosts that are kept.
 */
import { withoutToken } from '../../lib/base/redact-address.js'
import { ExtraDials } from './extra-dials.js'
import { Backoff } from './backoff.js'
import type { Dial } from './dial.js'
import { Target } from './target.js'

export class Targets {
  /** Oldest first. */
  readonly all = new Set<Target>()
  readonly #byHost = new Map<string, Target>()

  constructor(private readonly dial: Dial) {}

  /** The number of targets, not counting seekers and hosts that closed with `leave`. */
  get keptCount(): number {
    return [...this.all].filter(({ isSeeker, hasLeft }) => !isSeeker && !hasLeft).length
  }

  /** The oldest targets whose hosts closed with `leave`, while there are more than `outboundMax` targets. */
  leftInExcess(): Target[] {
    const left = [...this.all].filter(({ hasLeft }) => hasLeft)
    return left.slice(0, Math.max(0, this.keptCount + left.length - this.dial.limits.outboundMax))
  }

  keptHosts(): string[] {
    return [...this.#byHost].filter(([, { hasLeft }]) => !hasLeft).map(([host]) => host)
  }

  /** Returns the target of a host, even if that host closed with `leave`. */
  of(host: string): Target | undefined {
    return this.#byHost.get(host)
  }

  /** Returns the target of a host, unless that host closed with `leave`. */
  kept(host: string): Target | undefined {
    const target = this.#byHost.get(host)
    return target?.hasLeft === false ? target : undefined
  }

  /** Returns the target that has one of these addresses. */
  at(uris: readonly string[]): Target | undefined {
    return [...this.all].find(({ addresses, isSeeker }) => !isSeeker && addresses.some((uri) => uris.includes(uri)))
  }

  /** Returns the target of a host, or all targets with this address, as the user gave it or else as `peers()` shows it. */
  matching(hostOrUri: string): Target[] {
    const known = this.#byHost.get(hostOrUri)
    if (known !== undefined) return [known]
    const given = [...this.all].filter(({ isSeeker }) => !isSeeker)
    const exact = given.filter(({ uris }) => uris.has(hostOrUri))
    return exact.length > 0 ? exact : given.filter(({ uris }) => [...uris].map(withoutToken).includes(hostOrUri))
  }

  /** Returns the target that looks for more hosts at an address. */
  seeker(uri: string): Target | undefined {
    return [...this.all].find(({ uris, isSeeker }) => isSeeker && uris.has(uri))
  }

  add(host: string | null, uris: readonly string[], now: number): Target {
    const target = this.#create(host, uris, now)
    if (host !== null) this.#byHost.set(host, target)
    this.dial.request({ type: 'expect', hostOrUri: target.name })
    return target
  }

  /** Starts to look for more hosts at an address, unless a seeker already does. */
  addSeeker(uri: string, dialAt: number): void {
    if (this.seeker(uri) === undefined) this.#create(null, [uri], dialAt).markSeeker()
  }

  delete(target: Target): void {
    this.all.delete(target)
    if (target.host !== null) this.#byHost.delete(target.host)
    if (!target.isSeeker && !target.hasLeft) this.dial.request({ type: 'forget', hostOrUri: target.name })
  }

  /** Stops keeping and expecting a host that leaves. The user's addresses are still dialled. */
  markLeft(target: Target): void {
    target.markLeft()
    this.dial.request({ type: 'forget', hostOrUri: target.name })
  }

  /** Like `markLeft`. A member may be kept by name, or by an address at which it has never answered. */
  markMemberLeft(host: string, uris: readonly string[]): void {
    for (const target of this.all) {
      const isHost = target.host === null ? !target.isSeeker && uris.some((uri) => target.uris.has(uri)) : target.host === host
      if (isHost && !target.hasLeft) this.markLeft(target)
    }
  }

  /** Keeps and expects a host again, if it had left. */
  markBack(target: Target | undefined): void {
    if (target?.hasLeft !== true) return
    target.markBack()
    this.dial.request({ type: 'expect', hostOrUri: target.name })
  }

  /** Records that another host answered for a target. All hosts may then be sought there again. */
  resetSelfDials(target: Target, uri: string): void {
    for (const one of this.all) if (one === target || one.host !== null) one.resetSelfDials(uri)
  }

  /**
   * Records which host answered for a target. If that host already has a target, merges the two.
   */
  identify(target: Target, host: string): void {
    const { name, isSeeker } = target
    const known = this.#byHost.get(host)
    if (known !== undefined) {
      for (const uri of target.uris) known.uris.add(uri)
      this.all.delete(target)
    } else {
      target.identify(host)
      this.#byHost.set(host, target)
      this.dial.request({ type: 'expect', hostOrUri: host })
    }
    if (!isSeeker) this.dial.request({ type: 'forget', hostOrUri: name })
  }

  /**
   * Adds a user's address to the target of `host`, and creates that target if needed. Called when
   * `host` answers at an address where another host answered before.
   */
  giveAddress(host: string, uri: string, now: number): void {
    const known = this.#byHost.get(host)
    if (known === undefined) this.add(host, [uri], now)
    else known.uris.add(uri)
  }

  /** Takes a user's address from a target. Unless another target has it, it is dialled as if no host had answered yet. */
  releaseAddress(target: Target, uri: string, now: number): void {
    target.removeAddress(uri)
    if (this.at([uri]) === undefined) this.add(null, [uri], now)
  }

  #create(host: string | null, uris: readonly string[], dialAt: number): Target {
    const { limits, random } = this.dial
    const target = new Target(host, uris, new Backoff(limits, random), new ExtraDials(limits), dialAt)
    this.all.add(target)
    return target
  }
}
