/**
 * Defines and validates the options of a bus. Names and defaults follow the package verbose.
 */
import type { Core } from '../core/core.js'
import { flag, whole, without } from '../../base/option-rules.js'
import { coreRules, hostOf } from '../core/options.js'
import type { CoreOptions } from '../core/options.js'
import type { Factory } from '../core/shared-core.js'
import { limits as defaults } from '../../base/limits.js'

/** The options of `createBus` that you can pass both with and without `gossip`. */
export type HearOptions = {
  /** How many of the newest events are kept for hosts that are disconnected. Default 1,000. */
  bufferMax?: number | undefined
  /**
   * How long an event is kept, in milliseconds. A host that is disconnected for longer misses it.
   * Default: 15 minutes.
   */
  bufferTimeout?: number | undefined
  /**
   * Whether to receive events from before this bus started, if other hosts still keep them. Default
   * false.
   *
   * Even without it, this host gets all events of a sender that starts later, as long as the peers
   * still keep them.
   */
  replay?: boolean | undefined
  /** Whether this bus receives its own events. Default false. */
  echo?: boolean | undefined
}

/** The options of `createBus`, unless you pass `gossip`. */
export type BusOptions = HearOptions & Omit<CoreOptions, 'host' | 'net' | 'numbers' | 'kinds'> & {
  /** This host's name, unique in the network. Required with a journal. Default: a random UUID. */
  host?: string | undefined
  /**
   * A name for your network of buses. A peer is refused with `ERR_NET` unless it has the same
   * `channel`, or neither has one. Default: none.
   */
  channel?: string | undefined
  /** A peer is disconnected after this many milliseconds of silence. Default 60 s. */
  timeout?: number | undefined
  /**
   * Milliseconds between acknowledgements of received events. Default 1 s, or 50 ms where connections
   * form a cycle. In a cycle, a value above 175 makes events travel over several routes.
   */
  acknowledgeInterval?: number | undefined
  /**
   * The maximum number of open streams. Beyond it, `createStream` throws `ERR_PEERS`. Default
   * 1,000.
   */
  maxPeers?: number | undefined
  /**
   * The maximum size of all kept events, in bytes. Once unsent events fill it, `emit` throws
   * `ERR_FULL`. Default 64 MiB.
   */
  bufferBytesMax?: number | undefined
}

/** The options of `createBus` for a bus that uses the result of `createGossip`. */
export type SharedBusOptions = HearOptions & {
  /**
   * The result of `createGossip`, whose host name, journal and streams are then used. Pass options
   * such as `host` and `journal` to `createGossip` instead.
   */
  gossip: Core
}

const hearRules = { bufferMax: whole, bufferTimeout: whole, replay: flag, echo: flag }

const hostRules = /* @__PURE__ */ without(coreRules, 'net', 'numbers', 'kinds')

/** The options of a bus beyond those of every host. */
const busRules = {
  ...hearRules,
  channel: coreRules.net,
  timeout: whole,
  acknowledgeInterval: whole,
  maxPeers: whole,
  bufferBytesMax: whole
}

/** The tables of options of `createBus`. */
export const busFactory: Factory<BusOptions, SharedBusOptions> = {
  name: 'createBus',
  own: { ...busRules, ...hostRules },
  shared: hearRules
}

/** The default of `acknowledgeInterval`. */
const acknowledgeMs = 1_000

/** Lets a bus's own core acknowledge as often as a store where it has several routes, unless the user chose an interval. */
export function acknowledgeSoonerInMeshes(
  core: Core,
  { acknowledgeInterval, limits }: Pick<BusOptions, 'acknowledgeInterval' | 'limits'>
): void {
  if ((acknowledgeInterval ?? limits?.haveMs) === undefined) core.replica.sessions.routes.haveMs = defaults.haveMs
}

/** Converts the options of a bus to the options of its own core. */
export function coreOptions(options: Omit<BusOptions, keyof HearOptions>): CoreOptions {
  const { channel, timeout, acknowledgeInterval, maxPeers, bufferBytesMax, limits, ...core } = options
  return {
    ...core,
    host: hostOf(options),
    net: channel,
    limits: {
      ...limits,
      timeoutMs: timeout ?? limits?.timeoutMs ?? defaults.timeoutMs,
      peersMax: maxPeers ?? limits?.peersMax ?? defaults.peersMax,
      haveMs: acknowledgeInterval ?? limits?.haveMs ?? acknowledgeMs,
      bufferBytesMax: bufferBytesMax ?? limits?.bufferBytesMax ?? defaults.bufferBytesMax
    }
  }
}
