/**
 * Turns any stream into a duplex pull-stream of bytes.
 */
import { isGossipError, shown, type GossipError } from '../../../lib/base/errors.js'
import { printedAs } from '../../../lib/base/inspectable.js'
import { blobInput, noEncoder, notBytes } from '../../../lib/base/connection-failures.js'
import { encoder } from '../../../lib/base/json.js'
import type { Duplex, Source } from '../../../lib/base/pull.js'
import { checkOptions, whole } from '../../../lib/base/option-rules.js'
import { none, through, type Step } from '../../../lib/protocol/wire/through.js'
import { broken, type Connection } from '../../../lib/transport/connection.js'
import { ReusableLine } from './reusable-line.js'
import { BackpressurePacer } from './backpressure-pacer.js'
import { recognize, type AnyStream } from './detect-stream-type.js'
import { has } from './duck-typing.js'

export type ConnectionOptions = {
  /**
   * The most bytes that one write hands to the carrier. Larger chunks are split. Default: 16,384
   * for a data channel and simple-peer, 65,536 for a WebSocket, engine.io and Protomux, and no limit
   * for others.
   */
  messageBytesMax?: number | undefined
}

export interface PacingConnection extends Connection {
  /**
   * Returns `stream` with a source that is read only while this connection waits for data. That
   * gives backpressure to a stream inside a multiplexer that has none, such as muxrpc.
   */
  pace<Out, In>(stream: Duplex<Out, In>): Duplex<Out, In>
}

/**
 * Wraps a stream as a duplex pull-stream of bytes. In Node its source yields Buffers. A broken
 * carrier ends it with `ERR_RESET`. The caller must not use the carrier afterwards.
 *
 * @throws GossipError `ERR_OPTION`. The carrier is untouched then.
 */
export function connectionOf(carrier: AnyStream, options: ConnectionOptions = {}): PacingConnection {
  checkOptions(options, { messageBytesMax: whole }, 'connectionOf')
  const { take, messageBytesMax } = recognize(carrier, null, options.messageBytesMax)
  const taken = take()
  return bytesOver(taken instanceof ReusableLine ? taken.open() : taken, carrier, options.messageBytesMax ?? messageBytesMax)
}

/**
 * Makes a connection with any kind of chunks one of bytes, which writes at most `bytesMax` at a
 * time.
 */
export function bytesOver(inner: Connection, carrier: object, bytesMax = Infinity): PacingConnection {
  const pacer = new BackpressurePacer()
  // A carrier learns its peer's address only when it has connected. A closed socket forgets it.
  const addressed = (): Partial<Connection> => (inner.remoteAddress === undefined ? carrier : inner)
  return printedAs<PacingConnection>({
    ...inner,
    get remoteAddress() {
      return addressed().remoteAddress
    },
    get remotePort() {
      return addressed().remotePort
    },
    get remoteFamily() {
      return addressed().remoteFamily
    },
    source: through(withCodes(inner.source), new ChunkSplitter(Infinity, notBytes)),
    sink: (read) => inner.sink(through(pacer.watch(read), new ChunkSplitter(bytesMax, noEncoder))),
    pace: (stream) => ({ source: pacer.hold(stream.source), sink: stream.sink })
  })
}

/** Turns the errors of other libraries into `ERR_RESET`. */
function withCodes(read: Source<unknown>): Source<unknown> {
  return (abort, cb) => read(abort, (end, data) => cb(!end || end === true || isGossipError(end) ? end : broken(end), data))
}

/**
 * Converts chunks to bytes, and splits them. Drops empty ones, which some carriers take for the
 * end.
 */
class ChunkSplitter implements Step<unknown, Uint8Array> {
  #rest: Uint8Array | null = null

  constructor(private readonly bytesMax: number, private readonly refusal: (facts: { given: string }) => GossipError) {}

  put(chunk: unknown): void {
    const view = viewOf(chunk)
    if (view === null) throw this.refusal({ given: shown(chunk) })
    this.#rest = view.byteLength === 0 ? null : bytesOf(view)
  }

  take(): Uint8Array | typeof none {
    const rest = this.#rest
    if (rest === null) return none
    this.#rest = rest.length > this.bytesMax ? rest.subarray(this.bytesMax) : null
    return this.#rest === null ? rest : rest.subarray(0, this.bytesMax)
  }

  close(): typeof none {
    return none
  }
}

function viewOf(chunk: unknown): ArrayBufferView | null {
  if (typeof chunk === 'string') return encoder.encode(chunk)
  if (ArrayBuffer.isView(chunk)) return chunk
  // `instanceof` fails for a buffer of another realm.
  if (({}).toString.call(chunk) === '[object ArrayBuffer]') return new Uint8Array(chunk as ArrayBuffer)
  if (({}).toString.call(chunk) === '[object Blob]') throw blobInput()
  // The `Uint8ArrayList` of libp2p.
  const joined: unknown = has(chunk, 'subarray') ? (chunk as { subarray(): unknown }).subarray() : null
  return ArrayBuffer.isView(joined) ? joined : null
}

/** Undefined in browsers. Many modules for Node accept nothing but Buffers. */
const buffers = (globalThis as { Buffer?: { from(memory: ArrayBufferLike, offset: number, length: number): Uint8Array } }).Buffer

function bytesOf({ buffer, byteOffset, byteLength }: ArrayBufferView): Uint8Array {
  return buffers?.from(buffer, byteOffset, byteLength) ?? new Uint8Array(buffer, byteOffset, byteLength)
}
