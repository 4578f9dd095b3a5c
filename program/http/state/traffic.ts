/**
 * Lists the peers of a host, and sums their traffic over all connections since the start.
 */
import { BoundedMap } from '../../../lib/base/bounded-map.js'
import type { GossipNode, NodePeer } from '../../../lib/node/node.js'
import { refusalCodesMax, trafficHostsMax } from '../../common/limits.js'

/**
 * Returns the connected, kept and expected hosts. A host that was never met appears by its address.
 */
export function peersOf(node: GossipNode): NodePeer[] {
  const known = node.peers()
  const hosts = new Set(known.map(({ host }) => host))
  const expected = node.store.peers().filter(({ host, connected }) => !connected && !hosts.has(host))
  return [...known, ...expected.map((peer) => ({ ...peer, uri: null, kept: false, keptThere: null, packets: 0 }))]
}

/**
 * The names that pull-gossip generates: `page-` with a life for pages, and a UUID for other hosts.
 */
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

export type Refused = { code: string; by: 'us' | 'peer'; count: number }

type Past = { sums: Record<Figure, number>; refused: Map<string, Refused> }

export class PeerTraffic {
  /** Totals of closed connections by label, least recently used first. */
  private readonly past = new BoundedMap<string, Past>(trafficHostsMax)

  constructor(private readonly node: GossipNode) {
    node.store.on('disconnect', (peer) => {
      const { sums } = this.of(labelOf(peer.host))
      for (const figure of summed) sums[figure] += peer[figure]
    })
    node.store.on('refused', ({ peer: { host }, code, count, by }) => {
      const { refused } = this.of(labelOf(host))
      const key = `${by} ${code}`
      const known = refused.get(key)
      if (known !== undefined) known.count += count
      // A peer can send any code, so the map is bounded.
      else if (refused.size < refusalCodesMax) refused.set(key, { code, by, count })
    })
  }

  /** Returns one counter for each label, over closed and open connections. */
  totals(figure: Figure): ReadonlyMap<string, number> {
    const totals = new Map([...this.past].map(([host, { sums }]) => [host, sums[figure]]))
    for (const peer of this.node.store.peers()) {
      const label = labelOf(peer.host)
      totals.set(label, (totals.get(label) ?? 0) + peer[figure])
    }
    return totals
  }

  /** Changes that were refused on either side, by code. */
  refused(label: string): Refused[] {
    return [...this.past.get(label)?.refused.values() ?? []]
  }

  private of(label: string): Past {
    const past = this.past.get(label) ??
      { sums: { bytesIn: 0, bytesOut: 0, changesIn: 0, changesOut: 0, duplicates: 0 }, refused: new Map<string, Refused>() }
    this.past.set(label, past)
    return past
  }
}
