/**
 * Checks the flags of `host --tickets`, and sorts its limits by what they bound.
 */
import { withLimits, type Limits } from '../../lib/base/limits.js'
import { roomLimits, streamLimits, type GivenRoomLimits } from '../../addons/rooms/limits.js'
import { databaseUrlIn } from '../common/database-url.js'
import { descriptorsMax } from '../common/file-descriptors.js'
import { exits, Failure } from '../common/exit-codes.js'
import { limitsOf, variablePrefix } from '../common/flags.js'
import { doubtfulBytesMax } from '../common/parse-size.js'
import type { HostFlags } from '../host/run.js'
import { TrustedProxies } from './trusted-proxies.js'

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
  /** Null without `--trust-proxy`. */
  proxies: TrustedProxies | null
  /** Warnings for the log. */
  notes: string[]
}

/** A pub's defaults. Those of a node suit a mesh, where each link carries the whole store. */
const membersMax = 12_000
const pendingMax = 1_000
const allLoadsPerSecondMax = 500

/** The descriptors that connections leave to the journals and to HTTP. */
const spareDescriptors = 500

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
  allowAnyone: 'a pub of groups admits the holders of its tickets',
  generation: 'a group is renewed by a move to a new ticket',
  identityFile: unsigned,
  followFile: unsigned,
  device: unsigned,
  stamps: unreadable,
  expireDefault: unreadable,
  httpClients: unreadable,
  clientRight: unreadable,
  httpWrite: `${unreadable}; ${bySocket}`,
  httpOrigin: bySocket,
  tickets: null,
  trustProxy: null,
  host: null,
  listen: null,
  mesh: null,
  tlsCert: null,
  tlsKey: null,
  tlsCa: null,
  journal: null,
  schema: null,
  durable: null,
  image: null,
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
  const { tickets: path = '', journal, listen = [], trustProxy = [], pingMs } = flags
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
  const defaults = defaultsFor(limits)
  const given = Object.entries({ ...defaults, ...limits, ...pingMs === undefined ? {} : { pingMs } })
  const rooms = Object.fromEntries(given.filter(([name]) => name in roomLimits || streamLimits.some((one) => one === name)))
  const store = Object.fromEntries(given.filter(([name]) => !(name in roomLimits)))
  withLimits(store)
  const proxies = trustProxy.length === 0 ? null : new TrustedProxies(trustProxy)
  return { path, journal, listen, admittedMax, rooms, store, proxies, notes: notesOn(limits, defaults.inboundMax) }
}

/** Each member takes a descriptor and a stream, and may keep a room in memory. So one limit raises the others. */
function defaultsFor({ inboundMax = 0 }: Partial<Limits>) {
  const members = Math.max(membersMax, inboundMax)
  const affordable = Math.max(withLimits().inboundMax, descriptorsMax() - spareDescriptors)
  return { inboundMax: Math.min(members, affordable), streamsMax: members, openMax: members, pendingMax, allLoadsPerSecondMax }
}

function notesOn({ bytesMax = Infinity, inboundMax }: Partial<Limits>, affordable: number): string[] {
  const notes: string[] = []
  if (bytesMax < doubtfulBytesMax)
    notes.push(`a room of ${bytesMax} bytes holds almost nothing: write a size like --limit bytesMax=32MB`)
  if (affordable < (inboundMax ?? membersMax))
    notes.push(
      `the file descriptors suffice for about ${affordable} members: for more, raise ulimit -n, or LimitNOFILE= of systemd`
    )
  return notes
}

function usage(message: string): Failure {
  return new Failure(message, exits.usage)
}
