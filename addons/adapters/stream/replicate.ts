/**
 * Pipes a new stream of a store through the codec and any other stream.
 */
import { abortSignal, type Ending } from '../../../lib/base/abort.js'
import type { Pub, PubStreamOptions } from '../../admission/pub.js'
import { misuse, shown, type GossipError } from '../../../lib/base/errors.js'
import { isObject } from '../../../lib/base/json.js'
import type { Groups, GroupsStreamOptions } from '../../groups/groups.js'
import { netOf } from '../../../lib/host/core/inspect.js'
import type { Linkable } from '../../../lib/host/core/link-in-memory.js'
import { call, checkValues, flag, whole, type Rules } from '../../../lib/base/option-rules.js'
import { isPublicOption, withOptionsAfterId, type StreamOptions } from '../../../lib/host/core/options.js'
import { isToken } from '../../../lib/protocol/wire/checks.js'
import type { RoomsStreamOptions } from '../../rooms/options.js'
import type { Rooms } from '../../rooms/rooms.js'
import { bytesOver, type ConnectionOptions } from './connection.js'
import { recognize, type AnyStream, type Recognized } from './detect-stream-type.js'
import { coreOf, ReplicateSessions } from './replicate-sessions.js'
import { canGetMux } from './swarm-socket.js'

/** The options of `createStream`, and those for the carrier. */
export type ReplicateOptions = StreamOptions & CarrierOptions

/** The options of `connectionOf`, and those for a carrier that outlives a session. */
export type CarrierOptions = ConnectionOptions & Ending & {
  /**
   * The name of the channel in a Protomux, 1–64 bytes. Default: the store's `net`, or else
   * `default`.
   */
  channel?: string | undefined
  /**
   * Whether a Protomux, or a port after a timeout, gets another session. Default: true, but false
   * for a port with `onEnd`.
   */
  reopen?: boolean | undefined
}

const ownRules = {
  onEnd: call,
  reopen: flag,
  channel: ['a string of 1–64 bytes', isToken],
  messageBytesMax: whole,
  signal: abortSignal
} as const satisfies Rules<CarrierOptions & Pick<StreamOptions, 'onEnd'>>

/**
 * Replicates a store, flood, bus, rooms or a pub with the host at the other end of `carrier`. Returns a function
 * that ends the replication, as an abort of `signal` does. The carrier is closed with the session, and the
 * caller must not use it.
 *
 * A string as the third argument is the option `id`, and other options may follow it. It labels the
 * stream, and **makes its peer expected**: after that peer has left, `settled()` and `ready()` wait
 * for it. For a server's clients, pass no `id`, or `{ id, expected: false }`.
 *
 * A Protomux and a port can outlive a session, and get another: see `reopen`. `onEnd` is called for
 * each session. If the peer has not opened the store's channel in a Protomux, `onEnd` gets
 * `ERR_HELLO`, and the sync begins as soon as the peer calls `replicate`.
 *
 * If the store is closed or has `peersMax` streams, the carrier is closed and `onEnd` gets the
 * error. Throwing would let a visitor end a server's process.
 *
 * @throws GossipError `ERR_OPTION`. The carrier is untouched then.
 */
export function replicate(rooms: Rooms, carrier: AnyStream, options: RoomsStreamOptions & CarrierOptions): () => void
export function replicate(pub: Pub, carrier: AnyStream, options?: PubStreamOptions & CarrierOptions): () => void
export function replicate(
  groups: Pick<Groups, 'createStream' | 'list'>,
  carrier: AnyStream,
  options?: GroupsStreamOptions & CarrierOptions
): () => void
export function replicate(
  store: Linkable,
  carrier: AnyStream,
  id: string,
  options: Omit<ReplicateOptions, 'id'> | undefined
): () => void
export function replicate(store: Linkable, carrier: AnyStream, options?: ReplicateOptions | string): () => void
export function replicate(
  host: Linkable | Rooms | Pub | Pick<Groups, 'createStream'>,
  carrier: AnyStream,
  first: ReplicateOptions | string = {},
  second?: unknown
): () => void {
  // Rooms check their own options, and their frames only pass through.
  const store = host as Linkable
  if (typeof (store as Partial<Linkable> | undefined)?.createStream !== 'function') {
    throw misuse(`the first argument of replicate must be a store, flood, bus or rooms, not ${shown(store)}`)
  }
  const given = withOptionsAfterId<ReplicateOptions>(first, second)
  if (!isObject(given)) throw misuse(`replicate takes an id or an object of options, not ${shown(given)}`)
  const core = coreOf(store)
  const { messageBytesMax, channel = (core && netOf(core)) ?? 'default', onEnd, reopen, signal, ...streamOptions } = given
  checkValues({ onEnd, reopen, channel, messageBytesMax, signal }, ownRules)
  const recognized = recognize(carrier, channel, messageBytesMax)
  const options = { ...streamOptions, ...recognized.isPublic && { [isPublicOption]: true } }
  const sessions = new ReplicateSessions(store, options, onEnd, reopen, signal)
  const start = ({ take, messageBytesMax: usual = Infinity, isCapped = false, isBytes = false }: Recognized): void => {
    const bytesMax = Math.min(messageBytesMax ?? usual, isCapped ? usual : Infinity)
    const taken = take({ suspend: (letGo, giveUp) => sessions.suspend(letGo, giveUp), resume: startAnew })
    sessions.start(taken, isBytes ? null : (inner) => bytesOver(inner, carrier, bytesMax))
  }
  const startAnew = (): void => {
    try {
      start(recognize(carrier, channel, messageBytesMax))
    } catch (error) {
      sessions.stop(error as GossipError)
    }
  }
  // The caller's next line may be `corestore.replicate(socket)`, which gives the socket a Protomux.
  if (canGetMux(carrier)) queueMicrotask(startAnew)
  else start(recognized)
  return () => sessions.stop()
}
