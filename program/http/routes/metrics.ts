/**
 * Serves `/metrics` in the text format of Prometheus. Each scrape reads the store and `HostStateWatch`.
 */
import { fillingOf } from '../../../lib/host/core/inspect.js'
import type { NodePeer } from '../../../lib/node/node.js'
import { atPath, type Route } from '../answer.js'
import { one, scraperOf, type Add } from '../prometheus.js'
import { labelOf, peersOf, type Figure } from '../state/traffic.js'
import { journalFault } from './probes.js'
import type { HostStateWatch } from '../state/host-state.js'
import { membersOf } from '../state/members.js'

export function metricsRoute(watch: HostStateWatch): Route {
  const scrape = scraperOf(watch.node.host, () => watch.expiry, (add) => {
    for (const define of [healthMetrics, storeMetrics, trafficMetrics, peerMetrics, memberMetrics]) define(add, watch)
  })
  return atPath('metrics', scrape)
}

function healthMetrics(add: Add, watch: HostStateWatch): void {
  const { store } = watch.node
  add('coherent', '1 while every expected host was heard from.', [], () => one(store.coherent ? 1 : 0))
  add(
    'coherent_since_seconds',
    'When pull_gossip_coherent last changed, in seconds since 1970.',
    [],
    () => one(watch.since / 1_000)
  )
  add('writable', '1 while writes are accepted, 0 while the journal cannot be written.', [], () => {
    return one(journalFault(watch.node) === null ? 1 : 0)
  })
  add('files_applied', '1 while the key file and the follow file are in use, 0 while one of them is wrong.', [], () => {
    return one((watch.keyFault ?? watch.pub?.fault ?? null) === null ? 1 : 0)
  })
  add('clock_alarms_total', 'Alarms that a received register is dated in the future; at most one an hour.', [], () => {
    return one(watch.clockAlarms)
  })
  add('doubt', '1 for each expected host that keeps this host from being coherent, with the reason.', ['peer', 'why'], () => {
    return store.doubts().map(({ host, why }) => ({ labels: { peer: labelOf(host), why }, value: 1 }))
  })
}

function storeMetrics(add: Add, watch: HostStateWatch): void {
  const { store, core: { limits } } = watch.node
  add('names', 'Names in the store.', ['kind'], async () => {
    await watch.directory.current()
    return watch.directory.sizes().map(([kind, value]) => ({ labels: { kind }, value }))
  })
  add('cells', 'Cells that the store holds.', [], () => one(store.statistics().cells))
  add('max_cells', 'Cells that the store may hold: its limit cellsMax.', [], () => one(limits.cellsMax))
  add('held_bytes', 'Bytes of memory that all cells use.', [], () => one(store.statistics().bytes))
  add('held_max_bytes', 'Bytes of memory that all cells may take: the limit bytesMax.', [], () => one(limits.bytesMax))
  add('history_cells', 'About how many of the cells are history.', [], () => one(store.statistics().historyCells))
  add('history_bytes', 'About how many of the held bytes are history.', [], () => one(store.statistics().historyBytes))
  add('filling', '1 while the history is larger than the space that a limit has left.', [], () => {
    return one(fillingOf(watch.node.core) === null ? 0 : 1)
  })
  add(
    'authors',
    'Authors that are remembered: each start of a host without a journal is one.',
    [],
    () => one(store.statistics().authors)
  )
  add(
    'departed_bytes',
    'Held bytes of authors that have neither run nor written for an hour.',
    [],
    () => one(watch.departed.bytes)
  )
}

function trafficMetrics(add: Add, watch: HostStateWatch): void {
  const { node: { store }, busBuffer, refusals } = watch
  add('peers', 'Peers that are connected.', [], () => one(store.statistics().peers))
  add('clients', 'Clients (pull-gossip/client) that are connected.', [], () => one(watch.node.listening.clients?.size ?? 0))
  add('links_refused_total', 'Inbound links that were refused, by the limit that was reached or the reason.', ['bound'], () => {
    return [...refusals].map(([bound, value]) => ({ labels: { bound }, value }))
  })
  add('bus_emitted_events_total', 'Events emitted through this host.', [], () => one(busBuffer.emitted))
  add('bus_heard_events_total', 'Events heard by this host, including those emitted through it.', [], () => one(busBuffer.heard))
  add('bus_missed_events_total', 'Events that were dropped everywhere before they came here.', [], () => one(busBuffer.missed))
  add(
    'bus_dropped_events_total',
    'Events that were dropped here before an absent host got them.',
    [],
    () => one(busBuffer.dropped)
  )
  const totals = [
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
  for (const [key, name, help] of totals) add(name, help, [], () => one(store.statistics()[key]))
}

function peerMetrics(add: Add, watch: HostStateWatch): void {
  const { node, traffic } = watch
  const labels = (): string[] => [...new Set(peersOf(node).map(({ host }) => labelOf(host)))]
  const peers = (name: string, help: string, value: (peer: NodePeer) => number): void => {
    add(`peer_${name}`, help, ['peer'], () => {
      return peersOf(node).map((peer) => ({ labels: { peer: labelOf(peer.host) }, value: value(peer) }))
    })
  }
  peers('connected', '1 while the peer is connected; for (unnamed), how many are.', ({ connected }) => (connected ? 1 : 0))
  peers('silent', '1 while the peer is connected but silent; for (unnamed), how many are.', ({ silent }) => (silent ? 1 : 0))
  peers('lag_changes', 'Changes held here that the peer has not acknowledged.', ({ lag }) => lag)
  add('peer_round_trip_seconds', 'Time from the last ping to the answer of the peer.', ['peer'], () => {
    const longest = new Map<string, number>()
    for (const { host, rttMs } of peersOf(node)) {
      if (rttMs !== null) longest.set(labelOf(host), Math.max(rttMs, longest.get(labelOf(host)) ?? 0))
    }
    return [...longest].map(([peer, ms]) => ({ labels: { peer }, value: ms / 1_000 }))
  })
  const totals = (name: string, help: string, figure: Figure): void => {
    add(`peer_${name}_total`, help, ['peer'], () => {
      const values = traffic.totals(figure)
      return labels().map((peer) => ({ labels: { peer }, value: values.get(peer) ?? 0 }))
    })
  }
  totals('received_bytes', 'Bytes that came from the peer.', 'bytesIn')
  totals('sent_bytes', 'Bytes that went to the peer.', 'bytesOut')
  totals('received_changes', 'Changes that came from the peer.', 'changesIn')
  totals('sent_changes', 'Changes that went to the peer.', 'changesOut')
  totals('duplicates', 'Changes from the peer that this host already had.', 'duplicates')
  peers('waiting_packets', 'Packets that wait for the peer.', ({ packets }) => packets)
  const refusedHelp = 'Changes that were refused between this host and the peer, by code and by whom.'
  add('peer_refused_changes_total', refusedHelp, ['peer', 'code', 'by'], () => {
    return labels().flatMap((peer) => {
      return traffic.refused(peer).map(({ code, by, count }) => ({ labels: { peer, code, by }, value: count }))
    })
  })
}

function memberMetrics(add: Add, { node }: HostStateWatch): void {
  add('members', 'Members of the network, including this host, by state: there, missing or closed.', ['state'], () => {
    const states = membersOf(node).map(({ state }) => state)
    return ['there', 'missing', 'closed'].map((state) => ({
      labels: { state },
      value: states.filter((other) => other === state).length
    }))
  })
  add('member_missing_since_seconds', 'When each missing member was last heard, in seconds since 1970.', ['member'], () => {
    const missing = membersOf(node).filter(({ state }) => state === 'missing')
    return missing.map(({ host, since }) => ({ labels: { member: host }, value: since / 1_000 }))
  })
}
