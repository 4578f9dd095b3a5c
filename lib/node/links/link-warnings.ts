/**
 * Emits process warnings about links, if the user has no listener for `backoff` or `refused`.
 */
import { isGossipError } from '../../base/errors.js'
import type { NodeEvents } from '../events.js'
import { mismatchOf, RepeatFilter } from './link-refusals.js'
import type { Platform } from '../platform.js'

/**
 * After this many failed dials, the address is probably wrong. The dials take about 30 s, which
 * gives a host time to start.
 */
const failuresMax = 8

/** Says why a dial failed. At an address where no host was met, the scheme may be the wrong one. */
export function explainFailure(hostOrUri: string, error: Error | null): string {
  if (error === null) return 'the connection was closed without a word. A port that expects TLS does that: check the scheme.'
  const isOtherProtocol = hostOrUri.includes('://') && isGossipError(error) && error.code === 'ERR_CUT'
  return isOtherProtocol ? `${error.message} A port that speaks HTTP does that: dial it with ws:// or wss://.` : error.message
}

export class LinkWarnings {
  readonly #repeats = new RepeatFilter()
  #hasWarnedOfRefusal = false

  constructor(private readonly host: string, private readonly platform: Platform) {}

  /**
   * Warns of an address at which no host has ever answered. Also warns of a mismatch, such as a
   * wrong key, once in ten minutes for each host.
   *
   * There is no warning if the node dialled itself. That is normal for a DNS name that lists all
   * hosts.
   */
  onBackoff(hostOrUri: string, { error, failures }: NodeEvents['backoff'][1], hasListener: boolean): void {
    if (hasListener) return
    const why = mismatchOf(error)?.why
    const isDue = why === undefined
      ? failures === failuresMax && hostOrUri.includes('://')
      : why !== 'self' && this.#repeats.take(why, hostOrUri, performance.now())
    if (isDue) this.platform.warn(`${this.host} has no link to ${hostOrUri}: ${explainFailure(hostOrUri, error)}`)
  }

  /**
   * Warns the first time that a web page or a host is refused for lack of rights. A browser does
   * not tell a page why it was refused, so the developer can see the reason only here.
   *
   * Later refusals are not reported: strangers could cause any number of them.
   */
  onRefused(hasListener: boolean, ...[why, address, error]: NodeEvents['refused']): void {
    if (why !== 'right' || hasListener || this.#hasWarnedOfRefusal) return
    this.#hasWarnedOfRefusal = true
    this.platform.warn(`${this.host} refused ${address}: ${error?.message}`)
  }
}
