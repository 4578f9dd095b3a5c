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
 * Prevents inference of `Message` from a listener's parameter, like `NoInfer`. Only
 * `createFlood<Message>` sets the type.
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
   * Called when a message is no longer kept: `capacity` newer messages exist, or it has expired.
   */
  onDrop?: ((message: NotInferred<Message>) => void) | undefined
  /** Called when a peer has identified itself, with the id of its stream, or else its host name. */
  onConnect?: ((id: string) => void) | undefined
  /** Called when a peer has disconnected, with the same id as `onConnect`. */
  onDisconnect?: ((id: string) => void) | undefined
  /** Called when messages of a host will never arrive, because no peer keeps them any more. */
  onGap?: ((gap: Gap) => void) | undefined
  /**
   * Returns an id for deduplication: a message is ignored while another with the same id is kept.
   * By default, every message is new.
   */
  id?: ((message: NotInferred<Message>) => string) | undefined
}

/** The options for a flood's messages. */
export type MessageOptions<Message = Json> = FloodListeners<Message> & {
  /** How many messages are kept, in `data` and for disconnected hosts. Default 100. */
  capacity?: number | undefined
  /** The time until a message expires, in milliseconds. Default 15 minutes. */
  timeout?: number | undefined
  /**
   * Whether to receive messages from before this flood started, if other hosts still keep them.
   * Default false.
   */
  replay?: boolean | undefined
  /** Whether `onMessage` is called for local messages too, as in pull-flood. Default true. */
  echo?: boolean | undefined
}

/** The options of `createFlood` for a flood with its own core. */
export type FloodOptions<Message = Json> = MessageOptions<Message> & Omit<CoreOptions, 'host' | 'numbers' | 'kinds'> & {
  /** This host's name, unique in the network. Required with a journal. Default: a random UUID. */
  host?: string | undefined
}

/** The options of `createFlood` for a flood on a shared core. */
export type SharedFloodOptions<Message = Json> = MessageOptions<Message> & {
  /** The shared core, created by `createGossip`. */
  gossip: Core
}

/** The argument of `createFlood`. */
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
