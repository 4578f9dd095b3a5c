/**
 * Serves `/metrics` of a pub of groups. Only the largest rooms get series of their own.
 */
import type { Add } from '../../addons/metrics/registry.js'
import { roomSeriesMax } from '../common/limits.js'
import type { Expiry } from '../host/certificates.js'
import { atPath, type Route } from '../http/answer.js'
import { scraperOf } from '../http/prometheus.js'
import type { PubGroups } from './pub-groups.js'
import type { InboundConnections } from './inbound.js'
import { shortNameChars, type RoomState } from './response-types.js'
import type { Totals } from './room-survey.js'

const wholeName = new RegExp(`(room="[^"]{${shortNameChars}})[^"]*`, 'g')

export function metricsRoute(groups: PubGroups, inbound: InboundConnections, expiry: () => Expiry | null): Route {
  const scrape = scraperOf(groups.host, expiry, (add) => addMetrics(add, groups, inbound))
  return atPath('metrics', async ({ isOperator }) => {
    const { type, text } = await scrape()
    return { type, text: isOperator ? text : text.replace(wholeName, '$1') }
  })
}

/** Defines the metrics that a pub of groups adds to those of every host. */
function addMetrics(add: Add, groups: PubGroups, inbound: InboundConnections): void {
  pubMetrics(add, groups, inbound)
  roomMetrics(add, groups)
}

function pubMetrics(add: Add, groups: PubGroups, inbound: InboundConnections): void {
  const { rooms, tickets, refused } = groups
  add('writable', '1 while writes are accepted, 0 while the journal cannot be written.', () => groups.fault === null ? 1 : 0)
  add('tickets', 'Tickets of the file that is in use.', () => tickets.size)
  add(
    'tickets_applied',
    '1 while the tickets file is in use, 0 while it is wrong or gone.',
    () => tickets.fault === null ? 1 : 0
  )
  add('owners', 'People that have, or had, a token or a group.', () => groups.rules.ledger.ownerNames.size)
  add('rooms_admitted', 'Rooms that were ever admitted, toward the limit admittedMax.', () => groups.rules.ledger.size)
  add('requests_refused_total', 'Requests to admit, move or end a group that were refused, by reason.', () => {
    return [...inbound.refusedRequests].map(([reason, value]) => ({ labels: { reason }, value }))
  })
  add('peers', 'Peers that are connected.', () => rooms.streams.open.size)
  add('peers_max', 'Connections that this server takes: the limit inboundMax.', () => inbound.peersMax)
  add('links_refused_total', 'Inbound links that were refused, by the limit that was reached or the reason.', () => {
    return [...inbound.refusals].map(([bound, value]) => ({ labels: { bound }, value }))
  })
  add('rooms_refused_changes_total', 'Changes that rooms have refused, by code.', () => {
    return [...refused].map(([code, value]) => ({ labels: { code }, value }))
  })
  add('rooms_loaded', 'Rooms in memory.', () => rooms.cache.size)
  add('rooms_held_bytes', 'Bytes of memory that all loaded rooms use.', () => rooms.cache.bytes)
  add('rooms_loads_total', 'Loads of rooms.', () => rooms.cache.counts.loads)
  add('rooms_failures_total', 'Loads of rooms that have failed.', () => rooms.cache.counts.failures)
  add('rooms_evictions_total', 'Rooms that left memory early, for lack of space.', () => rooms.cache.counts.evictions)
  add('rooms_refusals_total', 'Rooms that peers have asked for in vain.', () => rooms.streams.refusals)
  add('room_held_max_bytes', 'Bytes of memory that each room may take: the limit bytesMax.', () => groups.bytesMax)
}

function roomMetrics(add: Add, groups: PubGroups): void {
  const total = (name: string, help: string, key: keyof Totals): void => {
    add(name, help, async () => (await groups.survey()).totals[key])
  }
  total('rooms', 'Rooms with a ticket, or on the disk.', 'rooms')
  total('rooms_without_ticket', 'Rooms that are on the disk, but neither admitted nor in the tickets file.', 'withoutTicket')
  total('rooms_full', 'Rooms with a ticket that refuse writes for lack of space.', 'fullServed')
  total('rooms_disk_bytes', 'Bytes of the files of all rooms.', 'diskBytes')
  const each = (name: string, help: string, value: (room: RoomState) => number | null): void => {
    add(name, `${help} Only the ${roomSeriesMax} largest rooms are listed.`, async () => {
      return (await groups.survey()).rooms.slice(0, roomSeriesMax).flatMap((room) => {
        const reading = value(groups.stateOf(room.name, room.diskBytes))
        return reading === null ? [] : [{ labels: { room: room.name }, value: reading }]
      })
    })
  }
  each('room_disk_bytes', "Bytes of the room's file.", ({ diskBytes }) => diskBytes)
  each('room_held_bytes', 'Bytes of memory that the room used when it was last loaded.', ({ heldBytes }) => heldBytes)
  each('room_quota_bytes', "Bytes of memory that the room may take, by its owner's quota.", ({ bytesMax }) => bytesMax)
  each('room_peers', 'Connections that keep the room in sync.', ({ peers }) => peers)
}
