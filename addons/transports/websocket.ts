/**
 * Wraps a WebSocket as a connection. Works with the browser's WebSocket and with that of `ws`.
 *
 * A WebSocket has no half close, so both directions end together. They end when the sink's upstream
 * ends, when the peer closes, or `closeMs` after the source is aborted.
 *
 * Sending pauses while `bufferedAmount` is high. Receiving pauses only with `ws`. Browsers cannot
 * pause a WebSocket, so incoming messages are queued there until they are read.
 */
import { secondRead, secondSource, type GossipError, type SessionError } from '../../lib/base/errors.js'
import { brokenConnection, messageTooLarge, noConnection, notAdmitted, noWebSocket } from '../../lib/base/connection-failures.js'
import { stageFailure } from '../../lib/base/failure-warnings.js'
import { meetReader, readAs, type FarEnd } from '../../lib/base/far-end.js'
import { encoder } from '../../lib/base/json.js'
import { limits } from '../../lib/base/limits.js'
import type { Abort, Source, SourceCallback } from '../../lib/base/pull.js'
import { withoutUserAndQuery } from '../../lib/base/redact-address.js'
import { pieceBytes } from '../../lib/base/slow-start.js'
import type { Connection } from '../../lib/transport/connection.js'

type Bytes = Uint8Array | string
type End = Exclude<Abort, null | false>

/** The part of the WebSocket API that this file uses. */
export interface WebSocketLike {
  binaryType: string
  readonly readyState: number
  readonly bufferedAmount: number
  send(data: Uint8Array): void
  close(code: number, reason?: string): void
  addEventListener(type: 'open', listen: () => void): void
  addEventListener(type: 'error', listen: (event: { error?: unknown }) => void): void
  addEventListener(type: 'message', listen: (event: { data: unknown }) => void): void
  addEventListener(type: 'close', listen: (event: { code: number; reason: string }) => void): void
  /** Only in Node. */
  pause?(): void
  resume?(): void
  terminate?(): void
}

const connecting = 0
const open = 1
/**
 * Close codes: normal closure, the page was left, a lost connection, a message that was too
 * large, and a private code for an error.
 */
const normal = 1000
const goingAway = 1001
const abnormal = 1006
const tooLarge = 1009
const failed = 4000
/** The private close code for a refused client. The close reason explains the refusal. */
export const refused = 4403
/**
 * Sending pauses above a `bufferedAmount` between these bounds. A fast line needs a large buffer to
 * stay busy. On a slow line, new writes would wait behind it.
 */
const bufferedBytesMin = 4_096
const bufferedBytesMax = 4 * limits.batchBytes
/** No event reports a decrease of `bufferedAmount`, so it is polled. */
const pollMs = 10
/** Larger frames are split into messages of this size, so the peer need not accept larger ones. */
const messageBytesMax = limits.batchBytes
/** The frames of one task share a message up to this size. Each message costs a system call and a packet. */
const gatheredBytesMax = 4_096

/** Wraps a WebSocket. The caller must not use the WebSocket afterwards. No message exceeds `bytesMax`. */
export function duplexOf(socket: WebSocketLike, bytesMax = Infinity): Connection {
  let linger: ReturnType<typeof setTimeout> | undefined
  const writer = new WebSocketWriter(socket, Math.min(bytesMax, messageBytesMax))
  const reader = new MessageReader(socket, (reason) => {
    // The delay lets the sink send a bye.
    linger = setTimeout(() => {
      // `ws` would wait 30 seconds for a peer that does not answer a close.
      if (socket.readyState > open) socket.terminate?.()
      else socket.close(reason === true ? normal : failed)
    }, limits.closeMs)
  })
  const over = (end: End): void => {
    clearTimeout(linger)
    reader.end(end)
    writer.stop(end)
  }
  // `ws` would copy each message to make an ArrayBuffer.
  if (socket.binaryType !== 'nodebuffer') socket.binaryType = 'arraybuffer'
  if (socket.readyState !== open) watchDial(socket, () => writer.pump(), over)
  socket.addEventListener('message', ({ data }) => reader.put(bytesOf(data)))
  onClose(socket, (code, reason) => over(writer.failure ?? endOf(code, reason)))
  return {
    source: reader.source,
    sink: writer.sink,
    sendGathered: () => writer.flush(),
    destroy(error) {
      over(broken(error))
      if (socket.terminate !== undefined) socket.terminate()
      else socket.close(failed)
    }
  }
}

/**
 * Resolves with the connection of a dialling WebSocket when it opens.
 *
 * On failure or abort, rejects with the error that `unreached` returns, and leaves nothing open.
 */
export function opened(
  socket: WebSocketLike,
  signal: AbortSignal,
  unreached: (closed: Error) => GossipError
): Promise<Connection> {
  return new Promise((resolve, reject) => {
    const connection = duplexOf(socket)
    const stop = (): void => connection.destroy()
    signal.addEventListener('abort', stop)
    onClose(socket, (code, reason) => reject(unreached(closeOf(code, reason))))
    socket.addEventListener('open', () => {
      signal.removeEventListener('abort', stop)
      resolve(connection)
    })
    if (signal.aborted) stop()
  })
}

function bytesOf(message: unknown): Uint8Array {
  if (typeof message === 'string') return encoder.encode(message)
  return message instanceof Uint8Array ? message : new Uint8Array(message as ArrayBuffer)
}

/** Reports how the dial of a socket ends. */
function watchDial(socket: WebSocketLike, onOpen: () => void, onFailure: (error: GossipError) => void): void {
  let [hasOpened, isGivenUp] = [false, false]
  // Browsers report the program's own `close` exactly like a failed dial. The proxy keeps a test's spy readable.
  const close = new Proxy(Reflect.get(socket, 'close'), {
    apply: (own, _, args): unknown => {
      // A program may also call `close` in its own listener for the error.
      isGivenUp ||= socket.readyState === connecting
      return Reflect.apply(own, socket, args)
    }
  })
  // Unlike an assignment, this does not throw for a wrapper that is frozen.
  Reflect.set(socket, 'close', close)
  socket.addEventListener('open', () => {
    hasOpened = true
    onOpen()
  })
  socket.addEventListener('error', ({ error }) => {
    const cause = error as SessionError | undefined
    if (!hasOpened && (!isGivenUp || cause?.message)) onFailure(dialFailure(socket, cause))
  })
}

/** Browsers hide the cause from pages. If a name has several addresses, Node's error has only a code. */
function dialFailure(socket: WebSocketLike & { url?: string }, cause: SessionError | undefined): GossipError {
  const why = cause?.message || cause?.code
  if (!why) return noWebSocket({ address: withoutUserAndQuery(socket.url ?? 'its address'), cause })
  // `ws` and Node also report an error if the program itself closes a socket that is dialling.
  return /was closed before/.test(why) ? broken(cause) : noConnection({ why: why.replace(/\.$/, ''), cause })
}

/** Calls `listen` when the socket has closed or failed, maybe twice. */
function onClose(socket: WebSocketLike, listen: (code: number, reason: string) => void): void {
  socket.addEventListener('close', ({ code, reason }) => listen(code, reason))
  // Chromium emits no `close` if a Content Security Policy forbids the dial. Otherwise `close` follows immediately.
  socket.addEventListener('error', () => setTimeout(listen, 0, abnormal, ''))
}

/** Like `broken` in connection.ts, but smaller: pages need no support for Node's errors. */
function broken(cause?: Error): GossipError {
  return brokenConnection({ why: cause?.message || 'it was closed', cause })
}

/** Converts a close code to the end of the pull-stream. */
function endOf(code: number, reason: string): End {
  if (code === refused) return notAdmitted({ why: reason.replace(/\.$/, '') })
  if (code === tooLarge) return messageTooLarge({ cause: closeOf(code, reason) })
  return code === normal || code === goingAway || broken(closeOf(code, reason))
}

function closeOf(code: number, reason: string): Error {
  return new Error(reason || `the WebSocket was closed with code ${code}`)
}

/** Only the end that has dialled knows an address. */
function farEndOf(socket: WebSocketLike): FarEnd {
  return /^wss?[:+]/.test(String(Reflect.get(socket, 'url'))) ? 'server' : 'visitor'
}

/** Queues incoming messages until they are read. Discards them after an abort. */
class MessageReader {
  readonly #queue: Uint8Array[] = []
  #ended: Abort = null
  #pendingRead: SourceCallback<Uint8Array> | null = null
  /** Bytes received after the end. */
  #skipped = 0
  #hasMessage = false
  readonly #farEnd: FarEnd

  constructor(private readonly socket: WebSocketLike, private readonly onAbort: (reason: End) => void) {
    this.#farEnd = farEndOf(socket)
  }

  readonly source: Source<Uint8Array> = (abort, cb) => {
    meetReader(this.#farEnd)
    if (abort) {
      const wasOver = this.#ended !== null
      this.#queue.length = 0
      this.end(abort)
      cb?.(abort)
      return wasOver ? undefined : this.onAbort(abort)
    }
    if (this.#pendingRead !== null) return cb(secondRead())
    this.#pendingRead = cb
    this.#deliver()
  }

  put(data: Uint8Array): void {
    this.#hasMessage = true
    if (this.#ended === null) {
      this.#queue.push(data)
      if (this.#pendingRead === null) this.socket.pause?.()
      return this.#deliver()
    }
    // Later data is discarded. A peer that keeps sending after an error is disconnected.
    this.#skipped += data.length
    if (this.#ended !== true && this.#skipped > limits.frameBytesMax) this.socket.terminate?.()
  }

  end(end: End): void {
    this.#ended ??= end
    // A paused socket would not receive the peer's close.
    this.#resume()
    this.#deliver()
  }

  /** `ws` throws if a socket that has never opened is resumed. */
  #resume(): void {
    if (this.#hasMessage || this.socket.readyState === open) this.socket.resume?.()
  }

  #deliver(): void {
    const cb = this.#pendingRead
    if (cb === null) return
    const data = this.#queue.shift()
    if (data === undefined && this.#ended === null) return this.#resume()
    this.#pendingRead = null
    if (data === undefined) cb(this.#ended)
    else cb(null, data)
  }
}

/** Pulls outgoing bytes while the socket is open and its buffer is small. */
class WebSocketWriter {
  /** Set if a stage upstream, such as the encoder, has failed. */
  failure: GossipError | undefined
  #upstream: Source<Bytes> | null = null
  /** Set when upstream has ended or the socket has closed. */
  #ended: Abort = null
  #isReading = false
  #isPumping = false
  #poll: ReturnType<typeof setTimeout> | undefined
  /** The chunks that wait for the end of this task. */
  readonly #gathered: Uint8Array[] = []
  #gatheredBytes = 0
  /** Sending pauses above this `bufferedAmount`. */
  #allowedBytes = limits.batchBytes
  /** The bytes that were sent while the line kept up. */
  #promptBytes = 0

  constructor(private readonly socket: WebSocketLike, private readonly bytesMax: number) {}

  readonly sink = (read: Source<Bytes>): void => {
    const refused = this.#upstream === null ? this.#ended : secondSource()
    if (refused) return read(refused, () => {})
    const farEnd = farEndOf(this.socket)
    this.#upstream = (abort, cb) => readAs(farEnd, () => read(abort, cb))
    this.pump()
  }

  /** Aborts upstream after the socket closed, even during a read. */
  stop(end: End): void {
    if (this.#ended) return
    clearTimeout(this.#poll)
    this.flush()
    this.#ended = end
    this.#upstream?.(end, () => {})
  }

  pump(): void {
    if (this.#isPumping) return
    this.#isPumping = true
    while (this.#upstream !== null && !this.#ended && !this.#isReading && this.socket.readyState === open) {
      if (this.socket.bufferedAmount > this.#allowedBytes) {
        this.#poll = setTimeout(() => this.#afterPause(), pollMs)
        break
      }
      this.#pull(this.#upstream)
    }
    this.#isPumping = false
  }

  /** Allows a larger buffer if the line has emptied it during the pause, and otherwise a smaller one. */
  #afterPause(): void {
    const factor = this.socket.bufferedAmount === 0 ? 2 : 1 / 2
    this.#allowedBytes = Math.min(bufferedBytesMax, Math.max(bufferedBytesMin, factor * this.#allowedBytes))
    this.pump()
  }

  #pull(read: Source<Bytes>): void {
    this.#isReading = true
    read(null, (end, data) => {
      this.#isReading = false
      if (this.#ended) return
      if (end) {
        this.flush()
        this.#ended = end
        if (end !== true) this.failure = stageFailure(end)
        this.socket.close(end === true ? normal : failed)
      } else this.#gather(data as Bytes)
      this.pump()
    })
  }

  #gather(data: Bytes): void {
    const bytes = typeof data === 'string' ? encoder.encode(data) : data
    if (this.#gatheredBytes + bytes.length > gatheredBytesMax) this.flush()
    this.#gathered.push(bytes)
    this.#gatheredBytes += bytes.length
    if (this.#gatheredBytes >= gatheredBytesMax) this.flush()
    // Fake timers may replace `queueMicrotask`, but not promises.
    else if (this.#gathered.length === 1) void Promise.resolve().then(() => this.flush())
  }

  flush(): void {
    if (this.#gathered.length === 0) return
    const bytes = joined(this.#gathered.splice(0), this.#gatheredBytes)
    this.#gatheredBytes = 0
    if (this.socket.readyState !== open) return
    // The peer sees only whole messages, so they begin small, and grow only while the line keeps up.
    // The margin keeps a catch-up's frame, which is a little larger than its own piece, in one message.
    const size = Math.min(this.bytesMax, pieceBytes(this.#promptBytes) + gatheredBytesMax)
    if (this.socket.bufferedAmount === 0 && this.#allowedBytes >= limits.batchBytes) this.#promptBytes += bytes.length
    for (let i = 0; i < bytes.length; i += size) this.socket.send(bytes.subarray(i, i + size))
  }
}

function joined(chunks: Uint8Array[], length: number): Uint8Array {
  if (chunks.length === 1) return chunks[0] as Uint8Array
  const bytes = new Uint8Array(length)
  let at = 0
  for (const chunk of chunks) {
    bytes.set(chunk, at)
    at += chunk.length
  }
  return bytes
}
