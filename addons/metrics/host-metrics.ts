/**
 * Defines the metrics of a host, and counts the events that they need.
 *
 * It imports only types from lib/host. Code from there would be bundled into every small entry (scripts/node-bundles.mjs).
 */
import type { Core } from '../../lib/host/core/core.js'
import type { PeerEvents } from '../../lib/host/core/events.js'
import type { PeerView } from '../../lib/host/core/peer-view.js'
import type { PeerListeners } from '../../lib/host/core/subscriber.js'
import { mismatches, type RefusalReason } from '../node/links/link-refusals.js'
import type { GossipNode } from '../node/node.js'
import { labelOf, PeerTraffic, type Figure } from './peer-traffic.js'
import type { Add, Sample } from './registry.js'

/** The labels that tell the samples of one host apart. */
export const labelNames = ['peer', 'why', 'code', 'by', 'bound', 'state', 'member']

/** The limits on inbound links and clients. */
const bounds = [
  'inboundMax',
  'inboundAddressMax',
  'pendingMax',
  'pendingAddressMax',
  'faultsMax',
  'peersMax',
  'clientsMax'
] as const

/** The metrics that are fields of `statistics()`. */
const statistics = [
  ['cells', 'cells', 'Cells that the store holds.'],
  ['bytes', 'held_bytes', 'Bytes of memory that all cells use.'],
  ['historyCells', 'history_cells', 'About how many of the cells are history.'],
  ['historyBytes', 'history_bytes', 'About how many of the held bytes are history.'],
  ['authors', 'authors', 'Authors that are remembered: each start of a host without a journal is one.'],
  ['recvBytes', 'received_bytes_total', 'Bytes that came from all peers.'],
  ['sentBytes', 'sent_bytes_total', 'Bytes that went to all peers.'],
  ['recvChanges', 'received_changes_total', 'Changes that came from all peers.'],
  ['sentChanges', 'sent_changes_total', 'Changes that went to all peers.'],
  ['recv', 'received_frames_total', 'Frames that came from all peers.'],
  ['sent', 'sent_frames_total', 'Frames that went to all peers.'],
  ['duplicates', 'duplicates_total', 'Changes from all peers that this host already had.'],
  ['refused', 'refused_changes_total', 'Changes that came from peers and were refused here.'],
  ['unknown', 'unknown_messages_total', 'Messages of peers that this version does not know.'],
  ['misled', 'misled_total', 'False claims found: a peer said that this host holds a change which it lacks.']
] as const

export class HostMetrics {
  /** When `coherent` last changed. */
  since = Date.now()
  #clockAlarms = 0
  #listed: PeerView[] | null = null
  readonly #traffic = new PeerTraffic()
  /** Refused inbound links, by reason. Each starts at 0, so that alerts see the first refusal. */
  readonly #refusals = new Map<RefusalReason, number>([...bounds, ...mismatches].map((why) => [why, 0]))

  /** `node` is null for a store that does not listen or dial. */
  constructor(private readonly core: Core, private readonly node: GossipNode | null) {
    const listeners: PeerListeners = {
      coherent: () => this.since = Date.now(),
      incoherent: () => this.since = Date.now(),
      clock: () => this.#clockAlarms += 1,
      disconnect: (peer) => this.#traffic.noteDisconnect(peer),
      refused: (refusal) => this.#traffic.noteRefusal(refusal.peer, refusal)
    }
    // Listeners on the store would silence the warnings that these events cause.
    core.attach({ notify: <K extends keyof PeerEvents>(event: K, ...args: PeerEvents[K]) => listeners[event]?.(...args) })
    node?.on('refusal', (why) => this.#refusals.set(why, (this.#refusals.get(why) ?? 0) + 1))
  }

  define(add: Add): void {
    this.#defineStore(add)
    this.#definePeers(add)
    if (this.node !== null) this.#defineNode(add, this.node)
  }

  #defineStore(add: Add): void {
    const { core } = this
    add('coherent', '1 while every expected host was heard from.', () => Number(core.coherent))
    add('coherent_since_seconds', 'When pull_gossip_coherent last changed, in seconds since 1970.', () => this.since / 1_000)
    add('doubt', '1 for each expected host that keeps this host from being coherent, with the reason.', () => {
      return core.doubts().map(({ host, why }) => ({ labels: { peer: labelOf(host), why }, value: 1 }))
    })
    add(
      'writable',
      '1 while writes are accepted, 0 while the journal cannot be written.',
      () => Number(!core.replica.writer?.failure)
    )
    add('clock_alarms_total', 'Alarms that a received register is dated in the future; at most one an hour.', () => {
      return this.#clockAlarms
    })
    add('max_cells', 'Cells that the store may hold: its limit cellsMax.', () => core.limits.cellsMax)
    add('held_max_bytes', 'Bytes of memory that all cells may take: the limit bytesMax.', () => core.limits.bytesMax)
    add(
      'filling',
      '1 while the history is larger than the space that a limit has left.',
      () => Number(core.history.filling !== null)
    )
    for (const [field, name, help] of statistics) add(name, help, () => core.statistics()[field])
  }

  #definePeers(add: Add): void {
    const each = (name: string, help: string, value: (streams: PeerView[]) => number | boolean): void => {
      add(`peer_${name}`, help, () => byPeer([...this.#hosts()].map(([host, all]) => [labelOf(host), Number(value(all))])))
    }
    add('peers', 'Peers that are connected.', () => [...this.#hosts().values()].filter(isConnected).length)
    each('connected', '1 while the peer is connected; for (unnamed), how many are.', isConnected)
    each('silent', '1 while the peer is connected but silent; for (unnamed), how many are.', isSilent)
    each('lag_changes', 'Changes held here that the peer has not acknowledged, also while it is away.', lagOf)
    add('peer_round_trip_seconds', 'Time from the last ping to the answer of the peer.', () => {
      const longest = new Map<string, number>()
      for (const { host, rttMs } of this.#peers()) {
        if (rttMs !== null) longest.set(labelOf(host), Math.max(rttMs / 1_000, longest.get(labelOf(host)) ?? 0))
      }
      return byPeer(longest)
    })
    const total = (name: string, help: string, figure: Figure): void => {
      add(`peer_${name}_total`, help, () => byPeer(this.#traffic.totals(figure, this.#peers())))
    }
    total('received_bytes', 'Bytes that came from the peer.', 'bytesIn')
    total('sent_bytes', 'Bytes that went to the peer.', 'bytesOut')
    total('received_changes', 'Changes that came from the peer.', 'changesIn')
    total('sent_changes', 'Changes that went to the peer.', 'changesOut')
    total('duplicates', 'Changes from the peer that this host already had.', 'duplicates')
    add('peer_refused_changes_total', 'Changes that were refused between this host and the peer, by code and by whom.', () => {
      return [...new Set(this.#peers().map(({ host }) => labelOf(host)))].flatMap((peer) => {
        return this.#traffic.refused(peer).map(({ code, by, count }) => ({ labels: { peer, code, by }, value: count }))
      })
    })
  }

  #defineNode(add: Add, node: GossipNode): void {
    add('peer_waiting_packets', 'Packets that wait for the peer. Only at a node.', () => {
      return byPeer(node.peers().map(({ host, packets }) => [labelOf(host), packets]))
    })
    add('clients', 'Clients (pull-gossip/client) that are connected. Only at a node.', () => node.listening.clients?.size ?? 0)
    add(
      'links_refused_total',
      'Inbound links that were refused, by the limit that was reached or the reason. Only at a node.',
      () => {
        return [...this.#refusals].map(([bound, value]) => ({ labels: { bound }, value }))
      }
    )
    // `node.members()` throws outside a mesh.
    const membersThatAre = (state: string) => node.links.mesh?.members().filter((member) => member.state === state) ?? []
    add('members', 'Members of the network, including this host, by state: there, missing or closed. Only at a node.', () => {
      return ['there', 'missing', 'closed'].map((state) => ({ labels: { state }, value: membersThatAre(state).length }))
    })
    add('member_missing_since_seconds', 'When each missing member was last heard, in seconds since 1970. Only at a node.', () => {
      return membersThatAre('missing').map(({ host, since }) => ({ labels: { member: host }, value: since / 1_000 }))
    })
  }

  /** The streams of each peer. A peer has two if both ends dial. */
  #hosts(): Map<string, PeerView[]> {
    const hosts = new Map<string, PeerView[]>()
    for (const peer of this.#peers()) hosts.set(peer.host, [...hosts.get(peer.host) ?? [], peer])
    return hosts
  }

  /**
   * The store's peers, and the hosts that a node keeps without expecting them. All metrics of a
   * scrape share one list, because each peer's `lag` may visit every author.
   */
  #peers(): PeerView[] {
    if (this.#listed !== null) return this.#listed
    queueMicrotask(() => this.#listed = null)
    const peers = this.core.peers()
    const hosts = new Set(peers.map(({ host }) => host))
    return this.#listed = [...peers, ...this.node?.peers().filter(({ host }) => !hosts.has(host)) ?? []]
  }
}

function isConnected(streams: PeerView[]): boolean {
  return streams.some(({ connected }) => connected)
}

function isSilent(streams: PeerView[]): boolean {
  return streams.every(({ silent }) => silent)
}

/** The lag of a silent stream grows even if the peer gets all changes over another one. */
function lagOf(streams: PeerView[]): number {
  const heard = isSilent(streams) ? streams : streams.filter(({ silent }) => !silent)
  return Math.max(...heard.map(({ lag }) => lag))
}

function byPeer(values: Iterable<[label: string, value: number | null]>): Sample[] {
  return [...values].map(([peer, value]) => ({ labels: { peer }, value }))
}
