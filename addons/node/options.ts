/**
 * Defines and validates the options of a node, and opens its core.
 */
import type { Core } from '../../lib/host/core/core.js'
import { createCore } from '../../lib/host/core/create.js'
import { refuseGroup } from '../../lib/host/core/group-part.js'
import { anyGuard, checkOptions, flag, type Rule, type Rules } from '../../lib/base/option-rules.js'
import { withoutUnsetKey, type CoreOptions } from '../../lib/host/core/options.js'
import { GossipError, misuse } from '../../lib/base/errors.js'
import type { Journal } from '../../lib/protocol/persistence/journal.js'
import { isObject } from '../../lib/base/json.js'
import { uriBytesMax, urisMax, withLimits, type Limits } from '../../lib/base/limits.js'
import { withoutUserAndQuery } from '../../lib/base/redact-address.js'
import { exceeds } from '../../lib/base/utf8.js'
import { storeFactory, type NameOptions } from '../../lib/host/store/options.js'
import type { OwnTransport, Transport } from '../../lib/transport/transport.js'
import { entriesOf, isBlank } from './links/address-lists.js'
import { Transports } from './links/transports.js'
import type { Platform } from './platform.js'

/** The options of `createNode`: those of `createStore`, and where to listen and to dial. */
export type NodeOptions = Omit<CoreOptions, 'journal'> & NameOptions & {
  /** A folder for the journal, which is opened immediately; or a journal. Default: memory only. */
  journal?: string | Journal | undefined
  /**
   * Where to listen. `tcp://127.0.0.1:0` is any free port, `tcp://0.0.0.0` is port 4000 on all
   * interfaces. Beyond the loopback, a node needs a guard such as `key`, or `authorize: () => true`
   * to let everybody in. Default: nowhere.
   */
  listen?: string | readonly string[] | undefined
  /**
   * The hosts to stay connected to: for each one an address, or an array of its addresses. Commas
   * may separate hosts, and blank entries are skipped, so `process.env.PEERS` works as it is.
   *
   * After an address with a query, give the next one with its scheme: `wss://a?t=1,wss://b?t=2`. If
   * a query has `://` in it, use an array. If a different host answers at an address, the node
   * stays connected to that host instead.
   */
  connect?: string | readonly (string | readonly string[])[] | undefined
  /**
   * With `true`, the node learns all members of its network from any one of them, and keeps links
   * with eight. With `'passive'`, it learns and passes on the members, but makes no links for that,
   * and tells no address. Default: `false`, or `'passive'` with `expect: 'all'`.
   */
  mesh?: boolean | 'passive' | undefined
  /**
   * The addresses at which other hosts dial this node, at most 8. Needed behind a proxy or a
   * published port, and for a certificate of `wss://`. Every peer sees them, so they take no user,
   * password or query. Default: the addresses of `listen`.
   */
  advertise?: string | readonly string[] | undefined
  /** Whether `bus` also receives earlier events that other hosts still keep. Default false. */
  replay?: boolean | undefined
  /**
   * Transports by scheme, such as `{ tls: tls({ cert, key, ca }) }`. They add to `tcp`, `unix`,
   * `ws` and `wss`, or replace them.
   */
  transports?: Readonly<Record<string, OwnTransport>> | undefined
}

const addresses: Rule = [
  'an address like "tcp://10.0.0.7:4000", or an array of them',
  (value) => typeof value === 'string' || Array.isArray(value)
]

/** Returns the table of options of `createNode`. The core validates a `journal` object. */
function nodeRules(): Rules<NodeOptions> {
  return {
    ...storeFactory.own,
    key: anyGuard,
    journal: null,
    listen: addresses,
    connect: addresses,
    replay: flag,
    transports: ['an object', isObject],
    mesh: ["true, false or 'passive'", (value) => typeof value === 'boolean' || value === 'passive'],
    advertise: addresses
  }
}

type NodeCoreOptions = Pick<NodeOptions, keyof CoreOptions>

type CheckedOptions = NameOptions & {
  core: NodeCoreOptions
  listen: string[]
  connect: string[][]
  mesh: boolean | 'passive'
  advertise: string[] | null
  replay: boolean
  transports: Transports
}

/**
 * Validates the options of a node, and separates those of its core.
 *
 * This runs before the journal is opened, so that an invalid option does not leave it locked.
 */
export function nodeOptions(options: NodeOptions, platform: Platform): CheckedOptions {
  checkOptions(options, nodeRules(), 'createNode')
  refuseGroup(options, 'a node')
  const { expireDefault, listen = [], connect = [], replay = false, transports: given = {}, ...rest } = options
  const { mesh = false, advertise, ...core } = withoutUnsetKey(rest)
  if (mesh !== false && platform.mesh === undefined) throw misuse('a web page cannot be a member: leave out the option mesh')
  const checkListener = (uri: string, transport: Transport): boolean | void => platform.checkListener?.(uri, transport, options)
  const transports = new Transports(platform, given, options.signed?.host ?? options.host, options.time, checkListener)
  const hosts = entriesOf(connect).map((one) => transports.readAll(one, 'dial'))
  const limits = withLimits(core.limits)
  if (hosts.length > limits.outboundMax) throw tooManyKept(limits)
  const listenAt = entriesOf(listen).map((one) => transports.read(one, 'listen'))
  const told = advertise === undefined || isBlank(advertise) ? null : readAdvertised(advertise, platform)
  return { core, expireDefault, listen: listenAt, connect: hosts, mesh, advertise: told, replay, transports }
}

/** This node needs no transport for these addresses, because only others dial them. */
function readAdvertised(given: string | readonly string[], platform: Platform): string[] {
  const uris = entriesOf(given).map((one) => platform.address(one, 'dial'))
  if (uris.some((uri) => withoutUserAndQuery(uri) !== uri)) {
    throw misuse('advertise takes no user, password or query, because every peer and page sees it: use a key, and route by path')
  }
  if (uris.length <= urisMax && !uris.some((uri) => exceeds(uri, uriBytesMax))) return uris
  throw misuse(`advertise takes at most ${urisMax} addresses of at most ${uriBytesMax} bytes each`)
}

/** Creates the core of a node. If that fails, it closes the journal that it opened. */
export function openCore({ journal: given, ...options }: NodeCoreOptions, platform: Platform, isMember: boolean): Core {
  const journal = typeof given === 'string' ? platform.journal(given, options.limits) : given
  try {
    return createCore({ ...options, journal }, isMember)
  } catch (error) {
    if (typeof given === 'string') journal?.close(() => {})
    throw error
  }
}

export function tooManyKept({ outboundMax }: Limits): GossipError {
  const limit = `a node keeps at most ${outboundMax} hosts and addresses (outboundMax)`
  return new GossipError('ERR_PEERS', `${limit}; nothing was changed.`)
}
