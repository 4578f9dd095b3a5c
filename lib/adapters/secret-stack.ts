/**
 * Public API of `pull-gossip/secret-stack`: a plugin that gives each peer a signed store, and
 * replicates it over the peer's connections.
 */
import { isGossipError, misuse, wrongOption } from '../base/errors.js'
import { isObject } from '../base/json.js'
import { limits } from '../base/limits.js'
import { check, span } from '../base/option-rules.js'
import { ignore, type Duplex, type Source } from '../base/pull.js'
import type { Authorize } from '../host/core/authority.js'
import type { StoreOptions } from '../host/store/options.js'
import { createStore, type Store } from '../host/store/store.js'
import { openJournal } from '../journal/index.js'
import type { Journal } from '../protocol/persistence/journal.js'
import { isIdentity, ownerOf, type Identity } from '../protocol/signed/identity.js'
import type { Keys } from '../signed/keys.js'
import { signed, type Signed } from '../signed/signed.js'

/** The options of `gossip`: those of a store, and these. */
export type PluginOptions = Omit<StoreOptions, 'host' | 'signed' | 'net' | 'journal'> & {
  /** A name that only this store of your application has. */
  net: string
  /** Whose changes the peer keeps. `{ hops: 2 }` asks ssb-friends for friends and their friends. */
  follow: Iterable<Identity> | 'all' | { hops: number }
  /** Tells the hosts of one identity apart. Default: the journal's, or a random one. */
  device?: string | undefined
  /** A folder, or an open journal. Default: the store is in memory only. */
  journal?: string | Journal | undefined
  /** The plugin's name in camel case, equal at all peers. Default: `pullGossip`. */
  name?: string | undefined
  /** How long changes wait. muxrpc has no backpressure, so this bounds a busy name's rate. Default 100. */
  delayMs?: number | undefined
}

/** What the plugin adds to a peer, as `peer.pullGossip`. */
export type PluginApi = {
  /** Resolves with the peer's store and identity. The store closes with the peer. */
  open(): Promise<{ store: Store; me: Signed }>
}

/** The argument of secret-stack's `use`. */
export type Plugin = {
  name: string
  version: string
  manifest: { replicate: 'duplex' }
  permissions: { anonymous: { allow: string[] } }
  init(peer: object, config: object): PluginApi
}

type Frames = Duplex<unknown, unknown>
type Rpc = { id: string } & Record<string, unknown>

/** Distances in the follow graph. They are negative for blocked and unfollowed identities. */
type Hops = Record<string, number>

type Peer = {
  on(event: 'rpc:connect', listener: (rpc: Rpc, isClient: boolean) => void): void
  close: { hook(around: (this: unknown, close: (...args: unknown[]) => void, args: unknown[]) => void): void }
  friends?: {
    hops(done: (error: Error | null, distances: Hops) => void): void
    hopStream(options: { old: boolean; live: boolean }): Source<Hops>
  }
}

/** In secret-stack 8, these fields are under `global`. */
type Config = { keys?: Keys; timers?: { inactivity?: number }; global?: Config }

/** secret-stack closes a connection after this silence, unless it has the option `timers`. */
const inactivityMs = 5_000

/**
 * Creates the plugin: `SecretStack(…).use(gossip({ net, follow }))`. It signs with the peer's keys.
 *
 * @throws GossipError `ERR_OPTION`. Options of the store are checked later, and reject `open()`.
 */
export function gossip(options: PluginOptions): Plugin {
  if (!isObject(options) || typeof options.net !== 'string' || options.follow === undefined) {
    throw misuse('gossip needs the options net and follow: use(gossip({ net, follow }))')
  }
  const { name = 'pullGossip', delayMs = 100, ...given } = options
  if (typeof name !== 'string' || !/^[a-z][A-Za-z0-9]*$/.test(name)) throw wrongOption('name', 'a word in camel case', name)
  check('delayMs', span, delayMs)
  return {
    name,
    version: '1.0.0',
    manifest: { replicate: 'duplex' },
    permissions: { anonymous: { allow: ['replicate'] } },
    init: (peer, config: Config) => attach(peer as Peer, name, delayMs, open(peer as Peer, config.global ?? config, given))
  }
}

function attach(peer: Peer, name: string, delayMs: number, opening: ReturnType<PluginApi['open']>): PluginApi {
  let isAsked = false
  void opening.catch((error: unknown) => {
    if (!isAsked) throw error
  })
  // Peers come and go, so none is expected to return.
  const streamTo = ({ id }: Rpc): Frames =>
    deferred(opening.then(({ store }) => store.createStream({ id, expected: false, delayMs }) as Frames))
  peer.on('rpc:connect', (rpc, isClient) => {
    if (!isClient) return
    // A peer without the plugin ends this call, and the connection stays.
    const [ours, theirs] = [streamTo(rpc), (rpc[name] as { replicate(onEnd: () => void): Frames }).replicate(ignore)]
    theirs.sink(ours.source)
    ours.sink(theirs.source)
  })
  peer.close.hook(function(close, args) {
    // The store closes first, so that its last writes still have connections.
    void opening.then(({ store }) => store.close(), ignore).finally(() => close.apply(this, args))
  })
  const api = {
    open() {
      isAsked = true
      return opening
    },
    replicate(this: Rpc): Frames {
      return streamTo(this)
    }
  }
  return api
}

async function open(
  peer: Peer,
  { keys, timers }: Config,
  options: Omit<PluginOptions, 'name' | 'delayMs'>
): ReturnType<PluginApi['open']> {
  const { follow, device, journal: place, authorize, ...more } = options
  if (keys === undefined) throw misuse('the plugin signs with the keys of the peer: give secret-stack the option keys')
  // Plugins that come later are added in this turn.
  await Promise.resolve()
  const friends = isObject(follow) && 'hops' in follow ? await friendsOf(peer, follow.hops) : null
  const me = await signed({ keys, device, follow: friends?.first ?? follow as Iterable<Identity> | 'all' })
  const journal = typeof place === 'string' ? await openJournal(place, { limits: more.limits }) : place
  const silenceMs = timers === undefined ? inactivityMs : timers.inactivity || Infinity
  const pingMs = more.pingMs ?? more.limits?.pingMs ?? Math.min(limits.pingMs, Math.ceil(silenceMs / 3))
  try {
    const store = createStore({ ...more, pingMs, journal, signed: me, authorize: boundToHandshake(authorize) })
    void friends?.keep(me, store)
    return { store, me }
  } catch (error) {
    if (typeof place === 'string') journal?.close(ignore)
    throw error
  }
}

/** Refuses a host whose identity is not that of the handshake: the peer forwards another's session. */
function boundToHandshake(authorize: Authorize = () => true): Authorize {
  return (stranger) => (isIdentity(stranger.id) && ownerOf(stranger.host) !== stranger.id ? false : authorize(stranger))
}

/**
 * Reads the identities within `hops` from ssb-friends. `keep` applies all later changes.
 *
 * The store must start with the whole list, because it drops all other identities from its journal.
 */
async function friendsOf(
  { friends }: Peer,
  hops: unknown
): Promise<{ first: Identity[]; keep(me: Signed, store: Store): Promise<void> }> {
  if (typeof hops !== 'number' || !(hops >= 0)) throw wrongOption('follow.hops', 'a number from 0 on', hops)
  if (friends === undefined) throw misuse('follow: { hops } needs the plugin ssb-friends')
  const within = (distances: Hops): [Identity, boolean][] =>
    Object.entries(distances).flatMap(([id, distance]) => (isIdentity(id) ? [[id, distance >= 0 && distance <= hops]] : []))
  // `hops` waits until the database has loaded the graph, and `hopStream` does not.
  const first = await new Promise<Hops>((resolve, reject) => friends.hops((error, all) => (error ? reject(error) : resolve(all))))
  const keep = async (me: Signed, store: Store): Promise<void> => {
    const read = friends.hopStream({ old: true, live: true })
    const next = (): Promise<Hops | undefined> => new Promise((resolve) => read(null, (_, data) => resolve(data)))
    for (let distances = await next(); distances !== undefined; distances = await next()) {
      for (const [id, isNear] of within(distances)) if (id !== me.identity) setFollow(me, store, id, isNear)
    }
  }
  return { first: within(first).flatMap(([id, isNear]) => (isNear ? [id] : [])), keep }
}

/** A friend can follow any number of keys, and that must not end the process. */
function setFollow(me: Signed, store: Store, identity: Identity, isFollowed: boolean): void {
  try {
    if (isFollowed) me.follow(identity)
    else me.block(identity)
  } catch (error) {
    if (!isGossipError(error)) throw error
    // oxlint-disable-next-line no-console -- The store has no listener for errors.
    if (!store.core.emitError(error)) console.warn(`pull-gossip: ${error.message}`)
  }
}

/** Returns a stream at once, as muxrpc needs it. If `coming` rejects, both directions end. */
function deferred(coming: Promise<Frames>): Frames {
  const ended: Frames = { source: (_, done) => done(true), sink: (read) => read(true, ignore) }
  let stream: Frames | null = null
  const ready = coming.catch(() => ended).then((made) => (stream = made))
  return {
    source: (
      abort,
      done
    ) => (stream === null ? void ready.then(({ source }) => source(abort, done)) : stream.source(abort, done)),
    sink: (read) => void ready.then(({ sink }) => sink(read))
  }
}
