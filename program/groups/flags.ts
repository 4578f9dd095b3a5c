/**
 * Checks the flags of `host --tickets`, and sorts its limits by what they bound.
 */
import { withLimits, type Limits } from '../../lib/base/limits.js'
import { roomLimits, streamLimits, type GivenRoomLimits } from '../../lib/rooms/limits.js'
import { databaseUrlIn } from '../common/database-url.js'
import { exits, Failure } from '../common/failure.js'
import { limitsOf, variablePrefix } from '../common/flags.js'
import type { HostFlags } from '../host/run.js'

export type Settings = {
  path: string
  /** A folder, or the URL of a database. */
  journal: string
  listen: string[]
  admittedMax: number | undefined
  /** The limits of all rooms together, and of their streams. */
  rooms: GivenRoomLimits
  /** The limits of each room, and of inbound connections. */
  store: Partial<Limits>
}

const alone = 'a pub of groups dials and expects no host: members dial it'
const byTicket = "each room's name and key come from its ticket"
const unsigned = 'groups are not signed: run a signed pub as a host of its own'
const unreadable = 'a pub of groups can neither read nor write values'
const bySocket = 'pages of any origin connect at --listen ws://… or wss://…, and their ticket admits them'

/** Why a flag has no use beside `--tickets`. Null for a flag that works. */
const reasons: Record<keyof HostFlags, string | null> = {
  connect: alone,
  expect: alone,
  expectAll: alone,
  advertise: alone,
  leave: alone,
  net: byTicket,
  keyFile: byTicket,
  generation: 'a group is renewed by a move to a new ticket',
  identityFile: unsigned,
  followFile: unsigned,
  device: unsigned,
  expireDefault: unreadable,
  httpClients: unreadable,
  clientRight: unreadable,
  httpWrite: `${unreadable}; ${bySocket}`,
  httpOrigin: bySocket,
  tickets: null,
  host: null,
  listen: null,
  mesh: null,
  tlsCert: null,
  tlsKey: null,
  tlsCa: null,
  journal: null,
  durable: null,
  restored: null,
  http: null,
  httpToken: null,
  httpName: null,
  socket: null,
  pingMs: null,
  limit: null,
  json: null,
  quiet: null
}

/** @throws Failure if a flag is missing, or has no use here. */
export function settingsOf(flags: HostFlags): Settings {
  const { tickets: path = '', journal, listen = [], pingMs } = flags
  for (const name of Object.keys(reasons) as (keyof HostFlags)[]) {
    if (reasons[name] === null || [flags[name] ?? []].flat().length === 0) continue
    const word = name.replace(/[A-Z]/g, '-$&').toLowerCase()
    const variable = variablePrefix + word.replaceAll('-', '_').toUpperCase()
    throw usage(`${variable in process.env ? variable : `--${word}`} cannot be used with --tickets: ${reasons[name]}.`)
  }
  if (journal === undefined) throw usage('--tickets needs --journal: the folder or database that keeps the rooms.')
  if (listen.length === 0) throw usage('--tickets needs --listen: the address that members dial, like ws://127.0.0.1:4000.')
  if (databaseUrlIn(journal) !== null && flags.durable === 'batch')
    throw usage('--durable batch cannot be used with a database: a write is confirmed only after its commit.')
  const { admittedMax, ...limits }: Partial<Limits> & { admittedMax?: number } = limitsOf(flags.limit, [
    ...Object.keys(roomLimits),
    'admittedMax'
  ])
  const given = Object.entries({ ...limits, ...pingMs === undefined ? {} : { pingMs } })
  const rooms = Object.fromEntries(given.filter(([name]) => name in roomLimits || streamLimits.some((one) => one === name)))
  const store = Object.fromEntries(given.filter(([name]) => !(name in roomLimits)))
  withLimits(store)
  return { path, journal, listen, admittedMax, rooms, store }
}

function usage(message: string): Failure {
  return new Failure(message, exits.usage)
}
