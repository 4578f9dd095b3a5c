/**
 * Serves the routes of a pub of groups: its probes, its state, its rooms, and its page.
 *
 * A room's name lets a peer cause its load, and labels may be private notes. So only the
 * operator gets labels, owners and whole names.
 */
import { fileOf } from '../../addons/rooms/storage/folder.js'
import { rowsMax } from '../common/limits.js'
import { version } from '../common/version.js'
import type { Expiry } from '../host/certificates.js'
import { atPath, Refusal, type Answer, type Request, type Route } from '../http/answer.js'
import { internalParameters } from '../http/api/table.js'
import { Query } from '../http/query.js'
import { assetRoute } from '../http/routes/assets.js'
import { probeRoute } from '../http/routes/probes.js'
import { refuseUnused } from '../http/unused-parameters.js'
import type { PubGroups } from './pub-groups.js'
import type { InboundConnections } from './inbound.js'
import { metricsRoute } from './metrics.js'
import { shortNameChars, type Problems, type RoomRow, type RoomsAnswer, type RoomState } from './response-types.js'
import { PubFolder } from './storage.js'
import { searchIn } from './room-survey.js'

export function routesOf(groups: PubGroups, inbound: InboundConnections, expiry: () => Expiry | null): Route[] {
  const { host, rooms } = groups
  const since = Date.now()
  return [
    probeRoute(() => rooms.isClosed, () => groups.serverFault !== null),
    atPath('health', (request) => {
      const json = { host, coherent: !rooms.isClosed, since, doubts: [], ...problemsOf(groups, request) }
      return { status: rooms.isClosed ? 503 : 200, json }
    }),
    atPath('mode', () => ({ json: { demo: false, hosts: [host], rooms: true } })),
    atPath('stats', () => statsOf(groups)),
    atPath('rooms', (request) => roomsOf(groups, request)),
    metricsRoute(groups, inbound, expiry),
    assetRoute(),
    () => {
      throw new Refusal(
        404,
        'this is a pub of private groups (--tickets): it has no single store, and cannot read its rooms. ' +
          'It answers the commands health and stats, and serves /rooms and /metrics. Members connect at its --listen address.',
        'rooms'
      )
    }
  ]
}

function problemsOf({ fault, tickets }: PubGroups, { isOperator }: Request): Problems {
  const told = (why: string): string => (isOperator ? why : 'see the log of the pub.')
  return {
    ...fault === null ? {} : { unwritable: told(fault.message) },
    ...tickets.fault === null ? {} : { oldTickets: told(tickets.fault) }
  }
}

async function statsOf(groups: PubGroups): Promise<Answer> {
  const { host } = groups
  const { stored: rooms, full, diskBytes } = (await groups.survey()).totals
  const { loaded, bytes, streams, sessions, loads, evictions, refusals, failures } = groups.rooms.statistics()
  const sizes = { diskBytes, bytes, roomBytesMax: groups.bytesMax }
  const counts = { tickets: groups.tickets.size, rooms, full, loaded }
  return {
    json: { host, version, journal: true, ...counts, ...sizes, peers: streams, sessions, loads, evictions, refusals, failures }
  }
}

async function roomsOf(groups: PubGroups, request: Request): Promise<Answer> {
  await refuseUnused(request)
  const query = new Query(request.query, internalParameters.get('rooms') ?? [])
  const search = (query.text('search') ?? '').trim().toLowerCase()
  const limit = query.whole('limit', 100, rowsMax)
  const hidesNames = !request.isOperator
  const survey = await groups.survey()
  const textOf = ({ name, label, owner }: RoomState): string =>
    hidesNames ? name.slice(0, shortNameChars) : `${label} ${name} ${owner}`
  const found = await groups.slicer.run(searchIn(survey.rooms, search, textOf))
  const owners = hidesNames ? [] : await groups.slicer.run(searchIn(survey.owners, search, ({ name }) => name))
  const rowOf = ({ name, diskBytes }: RoomState): RoomRow => {
    const room = groups.stateOf(name, diskBytes)
    if (hidesNames) return { ...room, name: name.slice(0, shortNameChars), label: '', owner: '' }
    return groups.storage instanceof PubFolder ? { ...room, file: fileOf(name) } : room
  }
  const json: RoomsAnswer = {
    host: groups.host,
    ...problemsOf(groups, request),
    hidesNames,
    bytesMax: groups.bytesMax,
    tickets: survey.totals.served,
    peers: groups.rooms.streams.open.size,
    loaded: groups.rooms.cache.size,
    diskBytes: survey.totals.diskBytes,
    found: found.length,
    rows: found.slice(0, limit).map(rowOf),
    ownersFound: owners.length,
    owners: owners.slice(0, limit)
  }
  return { json }
}
