/**
 * What all random histories of sessions share: who is to be linked with whom, and how hosts and links are lost and come back.
 *
 * The same seed gives the same frames at the same times, as long as random numbers are drawn in the same order.
 */
import type { Host, HostOptions } from './host.js'
import type { Link, LinkOptions } from './link.js'
import { World } from './world.js'

export class History extends World {
  /** Who is to be linked with whom; see `heal`. */
  protected readonly pairs: [Host, Host][] = []

  /** The seeds of planted bugs were found with lives that are called l0, l1 and so on. */
  constructor(seed: number, startAt: number, hosts: HostOptions = {}) {
    super({ seed, startAt, hosts: { life: (number) => `l${number - 1}`, ...hosts } })
  }

  /** Links forget what they carried: there are millions of frames. */
  override link(left: Host, right: Host, options: LinkOptions = {}): Link {
    return super.link(left, right, { records: false, ...options })
  }

  /** Links all pairs that are not linked, with any latency up to that. */
  heal(latencyMsMax = 30): void {
    this.links = this.links.filter((link) => link.up)
    for (const [left, right] of this.pairs) {
      if (this.links.some((link) => link.joins(left, right))) continue
      this.link(left, right, { latencyMs: this.chance.whole(0, latencyMsMax), bytesPerMs: 1_000 })
    }
  }

  /** Cuts all links of a host. It notices at once, and each of its peers after a time of its own. */
  isolate(host: Host, lateMs = (): number => 0): void {
    for (const link of this.links) {
      if (!link.up || !link.ends.some((end) => end.host === host)) continue
      const late = lateMs()
      link.cut(link.ends[0].host === host ? [0, late] : [late, 0])
    }
  }

  /** Sessions that ended by an error, in words. */
  failures(): string[] {
    return this.hosts.flatMap(({ name, endings }) =>
      endings.flatMap((error) => (error === null ? [] : [`a session of ${name} failed: ${error.message}`]))
    )
  }
}
