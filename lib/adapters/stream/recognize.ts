/**
 * Tells the kinds of streams apart by their shape, and picks the wrapper for each.
 */
import { misuse, shown } from '../../base/errors.js'
import { isObject } from '../../base/json.js'
import { ignore, type Abort, type Source } from '../../base/pull.js'
import { broken, type Carrier, type Connection } from '../../transport/connection.js'
import { duplexOf as ofSocket, type Stream } from '../../transport/socket.js'
import { duplexOf as ofWebSocket, type WebSocketLike } from '../../transport/websocket.js'
import { bridge, type Driver, type Events } from './bridge.js'
import { dataChannel, iterables, libp2p, messagePort, webStreams } from './drivers.js'

type Method = (...args: never[]) => unknown

/** A stream that `replicate` and `connectionOf` accept. It must keep the order, and lose nothing. */
export type AnyStream =
  /** A duplex pull-stream, a duplex of async iterables (it-pipe), or a stream of libp2p 2. */
  | { source: Method | AsyncIterable<unknown>; sink: Method }
  /** A pair of Web Streams. */
  | { readable: { getReader: Method }; writable: { getWriter: Method } }
  /** A WebSocket, a WebRTC data channel, or a stream of libp2p 3. */
  | { send: Method; addEventListener: Method }
  /** A `MessagePort`. */
  | { postMessage: Method; start: Method }
  /** A duplex of Node or streamx. */
  | { read: Method; write: Method; on: Method }

/** `open` takes the carrier over. The source of its result may yield any kind of chunk. */
type Recognized = { open: () => Connection; messageBytesMax?: number }

/** The largest message that all browsers carry over a data channel. */
const channelBytesMax = 16_384

/** @throws GossipError `ERR_OPTION` if the carrier is of no known kind, or cannot be used. */
export function recognize(carrier: unknown): Recognized {
  if (!isObject(carrier)) throw unknownKind(carrier)
  // Each driver declares the part of the carrier that it uses.
  const driven = (driver: (carrier: never, events: Events) => Driver) => () =>
    bridge((events) => driver(carrier as never, events))
  const { source, readable, writable } = carrier
  if (has(carrier, 'source', 'sink')) return { open: () => ofPullStream(carrier as unknown as Carrier) }
  if (has(carrier, 'sink') && has(source, Symbol.asyncIterator)) {
    checkUnlocked(source)
    return { open: driven(iterables) }
  }
  if (has(readable, 'getReader') && has(writable, 'getWriter')) {
    checkUnlocked(readable, writable)
    return { open: driven(webStreams) }
  }
  if (has(carrier, 'read', 'write', 'on', 'destroy', 'cork')) {
    return { open: () => (carrier['destroyed'] === true ? closed() : ofSocket(carrier as unknown as Stream)) }
  }
  if (has(carrier, 'postMessage', 'start', 'addEventListener')) return { open: driven(messagePort) }
  if (!has(carrier, 'send', 'close', 'addEventListener')) throw unknownKind(carrier)
  if ('writableNeedsDrain' in carrier) return { open: driven(libp2p) }
  const { readyState, ordered, maxRetransmits, maxPacketLifeTime } = carrier
  if (typeof readyState === 'number') {
    return { open: () => (readyState > 1 ? closed() : ofWebSocket(carrier as unknown as WebSocketLike)) }
  }
  if (typeof readyState !== 'string') throw unknownKind(carrier)
  if (ordered === false || typeof (maxRetransmits ?? maxPacketLifeTime) === 'number') {
    throw misuse('the data channel may lose or reorder messages: create it without ordered, maxRetransmits and maxPacketLifeTime')
  }
  return { open: driven(dataChannel), messageBytesMax: channelBytesMax }
}

/** Whether a value is an object with all these methods. */
export function has(value: unknown, ...methods: (string | symbol)[]): value is Record<string | symbol, unknown> {
  return isObject(value) && methods.every((name) => typeof (value as Record<string | symbol, unknown>)[name] === 'function')
}

function checkUnlocked(...streams: Record<string, unknown>[]): void {
  if (streams.some(({ locked }) => locked === true)) throw misuse('a Web Stream is locked: release its reader or writer first')
}

function unknownKind(given: unknown): Error {
  const known = 'a duplex of pull-streams, Node, streamx, libp2p or async iterables, ' +
    '{ readable, writable } of Web Streams, a WebSocket, a data channel or a MessagePort'
  return misuse(`the stream must be ${known}, not ${describe(given)}`)
}

/** Names what people pass by mistake, and the remedy. */
function describe(given: unknown): string {
  if (has(given, 'then')) return 'a promise: await it'
  if (has(given, 'postMessage')) return 'a worker, window or BroadcastChannel: pass a port of a MessageChannel'
  if (has(given, 'createDataChannel')) return 'an RTCPeerConnection: pass one of its data channels'
  if (has(given, 'newStream')) return 'a connection of libp2p: pass one of its streams'
  const isHalf = has(given, 'getReader') || has(given, 'getWriter') || has(given, 'pipe') || has(given, Symbol.asyncIterator)
  if (isHalf) return 'one direction alone'
  const field = ['stream', 'channel', 'port1'].find((name) => isObject(given) && isObject(given[name]))
  return field === undefined ? shown(given) : `an object around it: pass its field ${field}`
}

/** Stands in for a carrier that has closed already, and so emits no more events. */
function closed(): Connection {
  const error = broken(undefined)
  return { source: (_abort, cb) => cb(error), sink: (read) => read(error, ignore), destroy: ignore }
}

/** Adds `destroy` to a pull-stream that lacks it: it aborts the source, and ends an unused sink. */
function ofPullStream(carrier: Carrier): Connection {
  let ended: Abort = null
  const source: Source<Uint8Array> = (abort, cb) => {
    ended ||= abort
    carrier.source(abort, (end, data) => {
      ended ||= end
      cb(end, data)
    })
  }
  let isSunk = false
  let destroyed: Abort = null
  const sink: Connection['sink'] = (read) => {
    if (destroyed) return read(destroyed, ignore)
    isSunk = true
    carrier.sink(read)
  }
  const destroy = (error?: Error): void => {
    if (carrier.destroy !== undefined) return carrier.destroy(error)
    if (destroyed) return
    destroyed = error ?? true
    if (!ended) source(destroyed, ignore)
    // A socket under the pull-stream stays open until its output has ended too.
    if (!isSunk) carrier.sink((abort, cb) => cb(abort || destroyed))
  }
  return { ...carrier, source, sink, destroy }
}
