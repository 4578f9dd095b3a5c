/**
 * Tells the kinds of streams apart by their shape, and picks the wrapper for each.
 */
import { misuse, shown } from '../../../lib/base/errors.js'
import { isObject } from '../../../lib/base/json.js'
import { limits } from '../../../lib/base/limits.js'
import { ignore } from '../../../lib/base/pull.js'
import { broken, type Carrier, type Connection } from '../../../lib/transport/connection.js'
import { duplexOf as ofSocket, type Stream } from '../../../lib/transport/socket.js'
import { duplexOf as ofWebSocket, type WebSocketLike } from '../../transports/websocket.js'
import { bridge, type Driver, type Events } from './pull-stream-bridge.js'
import { dataChannel, engineSocket, iterables, libp2p, webStreams } from './drivers.js'
import { ofPullStream } from './destroy-pull-stream.js'
import { ReusableLine } from './reusable-line.js'
import { portWire } from './message-port.js'
import { muxBytesMax, muxOf, prepareChannel } from './protomux.js'
import { has } from './duck-typing.js'
import { canGetMux, untilMux, type Handover } from './swarm-socket.js'

/** Any method. `AnyStream` asks only that a stream has it. */
export type StreamMethod = (...args: never[]) => unknown

/** A stream that `replicate` and `connectionOf` accept. It must keep the order, and lose nothing. */
export type AnyStream =
  /** A duplex pull-stream, a duplex of async iterables (it-pipe), or a stream of libp2p 2. */
  | { source: StreamMethod | AsyncIterable<unknown>; sink: StreamMethod }
  /** A pair of Web Streams. */
  | { readable: { getReader: StreamMethod }; writable: { getWriter: StreamMethod } }
  /** A WebSocket, a WebRTC data channel, or a stream of libp2p 3. */
  | { send: StreamMethod; addEventListener: StreamMethod }
  /** A socket of engine.io. */
  | { send: StreamMethod; on: StreamMethod; transport: unknown }
  /** A `MessagePort`, also of Electron's main process. */
  | { postMessage: StreamMethod; start: StreamMethod }
  /** A duplex of Node or streamx. */
  | { read: StreamMethod; write: StreamMethod; on: StreamMethod }
  /** A Protomux. Only `replicate` takes it. */
  | { createChannel: StreamMethod; pair: StreamMethod }

/** `take` takes the carrier over. The source of a connection may yield any kind of chunk. */
export type Recognized = {
  take: (handover?: Handover) => Connection | ReusableLine
  messageBytesMax?: number
  /** Whether the option `messageBytesMax` can only lower that default. */
  isCapped?: boolean
  /** Whether the connection yields bytes and coded errors, and splits large writes by itself. */
  isBytes?: boolean
  /** Whether this is one of the carriers by which web pages connect. */
  isPublic?: boolean
}

/** The largest message that all browsers carry over a data channel. */
const channelBytesMax = 16_384

/** The duplexes of Node that are in use. Two readers would each get a part of the bytes. */
const taken = /* @__PURE__ */ new WeakSet<object>()

/**
 * `channel` names the channel if the carrier is shared through Protomux; null refuses such a carrier.
 * `bytesMax` is the option `messageBytesMax`, for a connection that splits its writes by itself.
 *
 * @throws GossipError `ERR_OPTION` if the carrier is of no known kind, or cannot be used.
 */
export function recognize(carrier: unknown, channel: string | null, bytesMax?: number): Recognized {
  const recognized = match(carrier, channel, bytesMax)
  if (recognized === null) throw unknownKind(carrier, channel)
  return recognized
}

function match(carrier: unknown, channel: string | null, bytesMax?: number): Recognized | null {
  if (!isObject(carrier)) return null
  // Each driver declares the part of the carrier that it uses.
  const driven = (driver: (carrier: never, events: Events) => Driver) => () =>
    bridge((events) => driver(carrier as never, events))
  const { source, readable, writable, readyState } = carrier
  const mux = muxOf(carrier)
  if (mux !== null) {
    if (channel === null)
      throw misuse('connectionOf cannot wrap a socket that is shared through Protomux: pass it to replicate instead')
    return { take: prepareChannel(mux, channel), messageBytesMax: muxBytesMax, isCapped: true }
  }
  if (has(carrier, 'source', 'sink')) return { take: () => ofPullStream(carrier as unknown as Carrier) }
  if (has(carrier, 'sink') && has(source, Symbol.asyncIterator)) {
    checkUnlocked(source)
    return { take: driven(iterables) }
  }
  if (has(readable, 'getReader') && has(writable, 'getWriter')) {
    checkUnlocked(readable, writable)
    return { take: driven(webStreams) }
  }
  if (has(carrier, 'read', 'write', 'on', 'destroy', 'cork')) return prepareDuplex(carrier as unknown as Stream)
  if (isPort(carrier)) return { take: () => new ReusableLine((line) => portWire(carrier as never, line)) }
  if (has(carrier, 'send', 'close', 'on') && Array.isArray(carrier['writeBuffer'])) {
    return { take: driven(engineSocket), messageBytesMax: limits.batchBytes, isPublic: true }
  }
  if (!has(carrier, 'send', 'close', 'addEventListener')) return null
  if ('writableNeedsDrain' in carrier) return { take: driven(libp2p) }
  if (typeof readyState === 'number') {
    return {
      take: () => (readyState > 1 ? closed() : ofWebSocket(carrier as unknown as WebSocketLike, bytesMax)),
      isBytes: true,
      isPublic: true
    }
  }
  if (typeof readyState !== 'string') return null
  if (carrier['ordered'] === false || isLimit(carrier['maxRetransmits']) || isLimit(carrier['maxPacketLifeTime'])) {
    throw misuse('the data channel may lose or reorder messages: create it without ordered, maxRetransmits and maxPacketLifeTime')
  }
  return { take: driven(dataChannel), messageBytesMax: channelBytesMax, isPublic: true }
}

function prepareDuplex(duplex: Stream): Recognized {
  if (taken.has(duplex) && !duplex.destroyed) {
    throw misuse(
      'this connection is already used by a store: open another one, or let the stores share a core (the option gossip)'
    )
  }
  const take = (handover?: Handover): Connection => {
    taken.add(duplex)
    // The caller's own listener may connect the socket again, and pass it once more.
    duplex.prependOnceListener('close', () => taken.delete(duplex))
    return canGetMux(duplex) ? untilMux(duplex, handover) : ofSocket(duplex)
  }
  // simple-peer hands each write to its data channel as one message.
  return has(duplex, 'signal', 'send') ? { take, messageBytesMax: channelBytesMax, isPublic: true } : { take }
}

function isPort(carrier: unknown): boolean {
  return has(carrier, 'postMessage', 'start', 'close') && (has(carrier, 'addEventListener') || has(carrier, 'on'))
}

/**
 * Whether a data channel's limit is set. @roamhq/wrtc reports an unset one as 65535, react-native-
 * webrtc as -1.
 */
function isLimit(value: unknown): boolean {
  return typeof value === 'number' && value >= 0 && value < 65_535
}

function checkUnlocked(...streams: Record<string, unknown>[]): void {
  if (streams.some(({ locked }) => locked === true)) throw misuse('a Web Stream is locked: release its reader or writer first')
}

function unknownKind(given: unknown, channel: string | null): Error {
  const known = 'a duplex of pull-streams, Node, streamx, libp2p or async iterables, ' +
    '{ readable, writable } of Web Streams, a WebSocket, a socket of engine.io, a data channel, a MessagePort or a Protomux'
  return misuse(`the stream must be ${known}, not ${describe(given, channel)}`)
}

/** Names what people pass by mistake, and the remedy. */
function describe(given: unknown, channel: string | null): string {
  if (!isObject(given)) return shown(given)
  if (has(given, 'then')) return 'a promise: await it'
  if (has(given, 'postMessage')) return 'a worker, window or BroadcastChannel: pass a port of a MessageChannel'
  if (has(given, 'createDataChannel')) return 'an RTCPeerConnection: pass one of its data channels'
  if (has(given, 'newStream')) return 'a connection of libp2p: pass one of its streams'
  if (has(given, 'kill')) {
    return "a process: start the child with a further 'pipe' in stdio, such as stdio[4], and pass that. " +
      'The child passes new net.Socket({ fd: 4 })'
  }
  if (has(given['readable'], 'pipe') && has(given['writable'], 'write')) {
    return 'two streams of Node: pass Duplex.from({ readable, writable })'
  }
  if (has(given, 'pipe', 'write') && given['readable'] === true) {
    return 'a duplex of the old kind: pass toPull.duplex(stream) of stream-to-pull-stream'
  }
  if (['getReader', 'getWriter', 'pipe', Symbol.asyncIterator].some((method) => has(given, method))) return 'one direction alone'
  const field = ['stream', 'channel', 'port', 'port1'].find((name) => match(given[name], channel) !== null)
  return field === undefined ? shown(given) : `an object around it: pass its field ${field}`
}

/** Stands in for a carrier that has closed already, and so emits no more events. */
function closed(): Connection {
  const error = broken(undefined)
  return { source: (_abort, cb) => cb(error), sink: (read) => read(error, ignore), destroy: ignore }
}
