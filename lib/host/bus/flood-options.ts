/**
 * Defines the options of a flood.
 */
import type { Core } from '../core/core.js'
import { call, flag, whole, without } from '../../base/option-rules.js'
import { coreRules } from '../core/options.js'
import type { CoreOptions } from '../core/options.js'
import type { Factory, OwnOrShared } from '../core/shared-core.js'
import type { Gap } from '../../protocol/events/topic-readers.js'
import type { Json } from '../../base/json.js'

/**
 * A helper type like TypeScript's `NoInfer`: the message type comes only from
 * `createFlood<Message>`, and not from your callbacks.
 */
export type NotInferred<Message> = [Message][Message extends unknown ? 0 : never]

/** The callbacks of a flood. If one throws, the flood emits the error as `error`. */
export type FloodListeners<Message = Json> = {
  /**
   * Called for each message from another host, and with `echo` for local messages too. The message
   * is deeply frozen.
   */
  onMessage?: ((message: NotInferred<Message>) => void) | undefined
  /**
   * Called when a message leaves `flood.data`, because `capacity` newer messages exist or it has
   * expired.
   */
  onDrop?: ((message: NotInferred<Message>) => void) | undefined
  /** Called when a peer has connected, with the `id` of its stream, or else its host name. */
  onConnect?: ((id: string) => void) | undefined
  /** Called when a peer has disconnected, with the `id` of its stream, or else its host name. */
  onDisconnect?: ((id: string) => void) | undefined
  /** Called when some messages will never arrive: no peer keeps them, or they are too large. */
  onGap?: ((gap: Gap) => void) | undefined
  /**
   * Returns a message's ID, for deduplication: a message is ignored while `flood.data` holds
   * another with the same ID. A message without an ID is never a duplicate. Default: none has an ID.
   */
  id?: ((message: NotInferred<Message>) => string) | undefined
}

/** The options of `createFlood` that you can pass both with and without `gossip`. */
export type MessageOptions<Message = Json> = FloodListeners<Message> & {
  /**
   * How many of the newest messages are kept, in `flood.data` and for hosts that are disconnected.
   * Default 100.
   */
  capacity?: number | undefined
  /**
   * How long a message is kept, in milliseconds. A host that is disconnected for longer misses it.
   * Default: 15 minutes.
   */
  timeout?: number | undefined
  /**
   * Whether to receive messages from before this flood started, if other hosts still keep them.
   * Default false.
   */
  replay?: boolean | undefined
  /** Whether `onMessage` is called for local messages too, as in pull-flood. Default true. */
  echo?: boolean | undefined
}

/** The options of `createFlood`, unless you pass `gossip`. */
export type FloodOptions<Message = Json> = MessageOptions<Message> & Omit<CoreOptions, 'host' | 'numbers' | 'kinds'> & {
  /** This host's name, unique in the network. Required with a journal. Default: a random UUID. */
  host?: string | undefined
}

/** The options of `createFlood` for a flood that uses the result of `createGossip`. */
export type SharedFloodOptions<Message = Json> = MessageOptions<Message> & {
  /**
   * The result of `createGossip`, whose host name, journal and streams are then used. Pass options
   * such as `host` and `journal` to `createGossip` instead.
   */
  gossip: Core
}

/** The options of `createFlood`, with or without `gossip`. */
export type AnyFloodOptions<Message> = OwnOrShared<FloodOptions<Message>, SharedFloodOptions<Message>>

const messageRules = {
  onMessage: call,
  onDrop: call,
  onConnect: call,
  onDisconnect: call,
  onGap: call,
  id: call,
  capacity: whole,
  timeout: whole,
  replay: flag,
  echo: flag
}

/** The tables of options of `createFlood`. */
export const floodFactory: Factory<FloodOptions, SharedFloodOptions> = {
  name: 'createFlood',
  own: { ...messageRules, ...without(coreRules, 'numbers', 'kinds') },
  shared: messageRules
}
