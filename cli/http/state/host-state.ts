/**
 * Collects the data for routes and metrics: coherence, recent changes, names, hosts and traffic.
 *
 * Changes and names cost time and memory, so they are tracked only after the first request for
 * them. Everything else is counted from the start.
 */
import { authorsOf } from '../../../lib/host/core/inspect.js'
import { isGossipError } from '../../../lib/base/errors.js'
import { isServerName } from '../../../lib/protocol/log/server-names.js'
import type { GossipNode } from '../../../addons/node/node.js'
import { HostMetrics } from '../../../addons/metrics/host-metrics.js'
import type { ChangeView } from '../../../lib/host/core/change-view.js'
import { hostsMax, tailMax } from '../../common/limits.js'
import type { Expiry } from '../../host/certificates.js'
import type { SignedPub } from '../../host/signed-pub.js'
import { DepartedAuthors } from './departed-authors.js'
import { NameDirectory } from './name-directory.js'
import { FarLinks } from './far-links.js'
import { BusBuffer } from './bus-buffer.js'
import { NewsBuffer } from './news-buffer.js'

/** A change, and the peer that sent it. `from` is null for a local write. */
export type Noted = { number: number; at: number; change: ChangeView; from: string | null }

export class HostStateWatch {
  /** The certificate that expires first, or null. */
  expiry: Expiry | null = null
  /** Why the key file cannot be used, so that the former keys still let peers in; or null. */
  keyFault: string | null = null
  readonly busBuffer: BusBuffer
  readonly news: NewsBuffer
  /** Hosts that ended a session because their journal failed. They stay here until synced. */
  readonly journalless = new Set<string>()
  readonly metrics: HostMetrics
  readonly departed: DepartedAuthors
  readonly farLinks: FarLinks
  /** Changes recorded so far. They are for the page, so names of servers are left out. */
  count = 0
  /** The first `hostsMax` hosts that wrote stored changes. */
  readonly hosts = new Set<string>()
  private readonly ring: Noted[] = []
  private names: NameDirectory | null = null

  /** `pub` is null unless the host is signed. */
  constructor(readonly node: GossipNode, readonly pub: SignedPub | null = null) {
    this.busBuffer = new BusBuffer(node)
    this.news = new NewsBuffer(node)
    this.metrics = new HostMetrics(node.core, node)
    this.departed = new DepartedAuthors(node)
    this.farLinks = new FarLinks(node)
    node.store.on('disconnect', ({ host }, error) => {
      if (isGossipError(error) && error.cause === 'disk') this.journalless.add(host)
    })
    node.store.on('sync', ({ host }) => {
      this.journalless.delete(host)
    })
  }

  /** When `coherent` last changed. */
  get since(): number {
    return this.metrics.since
  }

  /** The index of names. The first access builds it. */
  get directory(): NameDirectory {
    if (this.names !== null) return this.names
    const names = new NameDirectory(this.node.store)
    this.names = names
    this.node.store.on('change', (change, from) => {
      this.meet(change.host)
      if (!isServerName(change.name)) this.note(change, from)
    })
    for (const { host, series } of authorsOf(this.node.core).all) if (series.size > 0) this.meet(host)
    return names
  }

  /** Returns the newest changes from a number on, at most `tailMax`. */
  tail(above: number): Noted[] {
    const from = Math.max(above, this.count - tailMax)
    return Array.from({ length: this.count - from }, (_, i) => this.ring[(from + i) % tailMax] as Noted)
  }

  private note(change: ChangeView, from: string | null): void {
    const number = this.count
    this.ring[number % tailMax] = { number, at: Date.now(), change, from }
    this.count = number + 1
  }

  private meet(host: string): void {
    if (this.hosts.size < hostsMax) this.hosts.add(host)
  }
}
