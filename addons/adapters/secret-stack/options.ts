/**
 * Defines the options of the plugin.
 */
import type { StoreOptions } from '../../../lib/host/store/options.js'
import type { Journal } from '../../../lib/protocol/persistence/journal.js'
import type { Identity } from '../../../lib/protocol/signed/identity.js'
import type { FollowGraph } from '../../signed/follow-graph.js'

/** The options of `gossip`: those of a store, and these. */
export type PluginOptions = Omit<StoreOptions, 'host' | 'signed' | 'group' | 'net' | 'journal'> & {
  /** A name that only this store of your application has. */
  net: string
  /**
   * Whose changes the peer keeps. `{ hops: 2 }` asks ssb-friends for friends and their friends. A
   * follow graph replaces that plugin.
   *
   * With `{ hops }`, `open()` waits until ssb-db2 has indexed its log. If more than `followsMax`
   * identities are in reach, the store follows the nearest ones, and reports `ERR_FULL`.
   *
   * With `'all'`, this peer's own block takes effect once ssb-db2 has indexed its log, and the
   * identities that it blocks count toward `followsMax` of the other end.
   */
  follow: Iterable<Identity> | 'all' | { hops: number } | FollowGraph
  /** Tells the hosts of one identity apart. Default: the journal's, or a random one. */
  device?: string | undefined
  /** A folder, or an open journal. Default: the store is in memory only. */
  journal?: string | Journal | undefined
  /** The plugin's name in camel case, equal at all peers. Default: `pullGossip`. */
  name?: string | undefined
  /** How long changes wait. muxrpc has no backpressure, so this bounds a busy name's rate. Default 100. */
  delayMs?: number | undefined
}

/** Chooses rooms for a peer: all, none, or by name and the identity of the handshake. A function must answer at once. */
export type PeerRoomRule = boolean | ((name: string, peer: Identity) => boolean)

/** The options of `carry`. It needs `allow`, `want` or both. */
export type CarryOptions = {
  /** The rooms that a peer may read, write and create here. Default: none. */
  allow?: PeerRoomRule | undefined
  /** The rooms of this host to keep in sync with a peer, which learns their names. Default: none. */
  want?: PeerRoomRule | undefined
}
