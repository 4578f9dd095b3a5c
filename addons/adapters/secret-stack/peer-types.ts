/**
 * Defines what the plugin uses of secret-stack, muxrpc, ssb-friends and ssb-db2.
 */
import type { Duplex, Source } from '../../../lib/base/pull.js'
import type { Keys } from '../../signed/keys.js'

export type Frames = Duplex<unknown, unknown>

/** One connection. It has the remote calls of each plugin under the plugin's name. */
export type Rpc = {
  id: string
  closed?: boolean
  /** The one remote call that every peer of secret-stack has. */
  manifest?(done: () => void): void
  on(event: 'closed' | symbol, listener: (value: never) => void): void
} & Record<string, unknown>

/** The `this` of a remote call. In muxrpc 8 it is the `Rpc`. In muxrpc 6 it can only emit events there. */
export type Caller = { id: string; _emit?(event: symbol, value: unknown): void }

/** Distances in the follow graph. They are negative for blocked and unfollowed identities. */
export type Hops = Record<string, number>

/** What each identity has said about others: 1 is a follow, -1 a block, and -2 neither. */
export type Graph = Record<string, Record<string, number> | undefined>

type Done<Result> = (error: Error | null, result: Result) => void
type Live<Item> = (options: { old: boolean; live: boolean }) => Source<Item>

/** Whether one identity blocks another, and whether it does so in an encrypted message. */
export type BlockDetails = { response: boolean; private: boolean }

/** Its calls wait until the index has read the whole log. `hopStream` does not, and both streams report each step of a rebuild. */
export type Friends = {
  hops(done: Done<Hops>): void
  hopStream: Live<Hops>
  graph?: ((done: Done<Graph>) => void) | undefined
  graphStream?: Live<Graph> | undefined
  isBlocking?: ((edge: { source: string; dest: string; details: true }, done: Done<BlockDetails | undefined>) => void) | undefined
}

export type Peer = {
  id: string
  on(event: 'rpc:connect', listener: (rpc: Rpc, isClient: boolean) => void): void
  close: { hook(around: (this: unknown, close: (...args: unknown[]) => void, args: unknown[]) => void): void }
  friends?: Friends | undefined
  db?: { getIndexingActive?(): { value: number } } | undefined
}

/** In secret-stack 8, these fields are under `global`. */
export type Config = { keys?: Keys; timers?: { inactivity?: number }; global?: Config }
