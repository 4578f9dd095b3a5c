/**
 * Sums the traffic of each peer over all its connections, because a counter of Prometheus must not fall.
 */
import { addKnown } from '../../lib/base/add-known.js'
import { BoundedMap } from '../../lib/base/bounded-map.js'
import type { PeerView } from '../../lib/host/core/peer-view.js'

/** Hosts whose traffic is remembered after they disconnect. Each takes a few hundred bytes. */
const hostsMax = 10_000

/** Different refusal codes of one peer, both directions together. A peer can send any code. */
const refusalCodesMax = 64

/** The names that pull-gossip generates: `page-` with a life for pages, and a UUID for other hosts. */
const generatedName = /^(page-[\da-z]{18}|[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12})$/

/**
 * Returns the `peer` label of a host. Generated names share one label, or each page load would add
 * series to Prometheus.
 */
export function labelOf(host: string): string {
  return generatedName.test(host) ? '(unnamed)' : host
}

/** Counters of a peer that restart with each connection. */
const summed = ['bytesIn', 'bytesOut', 'changesIn', 'changesOut', 'duplicates'] as const

export type Figure = (typeof summed)[number]

type Refused = { code: string; by: 'us' | 'peer'; count: number }

type Past = { sums: Record<Figure, number | null>; refused: Map<string, Refused> }

export class PeerTraffic {
  /** Totals of closed connections by label, least recently used first. */
  readonly #past = new BoundedMap<string, Past>(hostsMax)

  noteDisconnect(peer: PeerView): void {
    const { sums } = this.#pastOf(peer)
    for (const figure of summed) sums[figure] = addKnown(sums[figure], peer[figure])
  }

  noteRefusal(peer: PeerView, { code, by, count }: Refused): void {
    const { refused } = this.#pastOf(peer)
    const key = `${by} ${code}`
    const known = refused.get(key)
    if (known !== undefined) known.count += count
    else if (refused.size < refusalCodesMax) refused.set(key, { code, by, count })
  }

  /** Returns one counter for each label of `peers`, over closed and open connections. */
  totals(figure: Figure, peers: readonly PeerView[]): Map<string, number | null> {
    const totals = new Map<string, number | null>()
    for (const peer of peers) {
      const label = labelOf(peer.host)
      const before = totals.has(label) ? totals.get(label) : this.#past.get(label)?.sums[figure]
      totals.set(label, addKnown(before === undefined ? 0 : before, peer[figure]))
    }
    return totals
  }

  /** Changes that were refused on either side, by code. */
  refused(label: string): Refused[] {
    return [...this.#past.get(label)?.refused.values() ?? []]
  }

  #pastOf({ host }: PeerView): Past {
    const label = labelOf(host)
    const past = this.#past.get(label) ??
      { sums: { bytesIn: 0, bytesOut: 0, changesIn: 0, changesOut: 0, duplicates: 0 }, refused: new Map<string, Refused>() }
    this.#past.set(label, past)
    return past
  }
}
