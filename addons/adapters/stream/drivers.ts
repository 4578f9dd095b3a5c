/**
 * Drives each kind of carrier for the bridge. The types name only what is used.
 */
import { ignore, type Abort } from '../../../lib/base/pull.js'
import type { Driver, Events } from './pull-stream-bridge.js'

type Target = { addEventListener(type: string, listener: (event: { data?: unknown; error?: unknown }) => void): void }
type Result = { done?: boolean | undefined; value?: unknown }

function report({ done, value }: Result, events: Events): void {
  if (done === true) events.endInput()
  else events.put(value)
}

/** Lets one caller wait until a condition holds. `wake` makes it look again. */
export class ConditionSignal {
  wake = ignore

  async until(isMet: () => boolean): Promise<void> {
    while (!isMet()) {
      await new Promise<void>((resolve) => {
        this.wake = resolve
      })
    }
  }
}

type WebStreams = {
  readable: { getReader(): { read(): Promise<Result>; cancel(reason: Error): Promise<void> } }
  writable: {
    getWriter(): { write(bytes: Uint8Array): Promise<void>; close(): Promise<void>; abort(reason: Error): Promise<void> }
  }
}

export function webStreams({ readable, writable }: WebStreams, events: Events): Driver {
  const [reader, writer] = [readable.getReader(), writable.getWriter()]
  return {
    request: () => reader.read().then((result) => report(result, events)),
    write: (bytes) => writer.write(bytes),
    end: () => writer.close(),
    destroy: (error) => Promise.all([reader.cancel(error), writer.abort(error)])
  }
}

type Iterables = {
  source: AsyncIterable<unknown>
  sink(source: AsyncIterable<Uint8Array>): unknown
  /** Only in libp2p 2. */
  abort?(error: Error): void
}

/** Drives a duplex of it-pipe, which is also the stream of libp2p 2. */
export function iterables(duplex: Iterables, events: Events): Driver {
  const input = duplex.source[Symbol.asyncIterator]()
  const [offered, taken] = [new ConditionSignal(), new ConditionSignal()]
  let offer: Uint8Array | null = null
  let ended: Abort = null
  async function* output(): AsyncGenerator<Uint8Array> {
    try {
      for (;;) {
        await offered.until(() => offer !== null || ended !== null)
        if (ended instanceof Error) throw ended
        if (offer === null) return
        yield offer
        offer = null
        taken.wake()
      }
    } finally {
      // The sink has left its loop. If the sink rejects, its own error is reported first.
      if (ended === null) void sunk.then(() => events.fail(new Error('the sink stopped reading')))
    }
  }
  const sunk: Promise<unknown> = (async () => duplex.sink(output()))().catch((error: unknown) => events.fail(error))
  return {
    request: async () => report(await input.next(), events),
    write(bytes) {
      offer = bytes
      offered.wake()
      return taken.until(() => offer === null)
    },
    end() {
      ended = true
      offered.wake()
      return sunk
    },
    destroy(error) {
      ended = error
      offered.wake()
      duplex.abort?.(error)
      return input.return?.()
    }
  }
}

type Libp2pStream = Target & {
  readonly status: string
  readonly readStatus: string
  readonly remoteWriteStatus: string
  readonly readBufferLength: number
  readonly writableNeedsDrain: boolean
  maxReadBufferLength: number
  send(bytes: Uint8Array): boolean
  pause(): void
  resume(): void
  close(): Promise<void>
  abort(error: Error): void
}

/**
 * The largest window of yamux. A paused stream may receive that much, and aborts if its buffer is
 * smaller.
 */
const windowBytesMax = 16 << 20

/**
 * Drives a stream of libp2p 3. Its async iterator is not used, because that queues without a bound.
 */
export function libp2p(stream: Libp2pStream, events: Events): Driver {
  const drained = new ConditionSignal()
  // The stream reports its end while it still holds data, and may have ended before this call.
  const checkEnd = (): void => {
    if (stream.status === 'aborted' || stream.status === 'reset') return events.fail(new Error(`the stream was ${stream.status}`))
    if (stream.remoteWriteStatus !== 'closed' || stream.readBufferLength > 0) return
    if (stream.status === 'closed') events.close()
    else events.endInput()
  }
  stream.maxReadBufferLength = Math.max(stream.maxReadBufferLength, windowBytesMax)
  stream.addEventListener('message', ({ data }) => {
    events.put(data)
    checkEnd()
  })
  stream.addEventListener('remoteCloseWrite', checkEnd)
  stream.addEventListener('close', ({ error }) => (error === undefined ? checkEnd() : events.fail(error)))
  stream.addEventListener('drain', () => drained.wake())
  queueMicrotask(checkEnd)
  return {
    request: () => (stream.readStatus === 'paused' ? stream.resume() : undefined),
    pause: () => (stream.readStatus === 'readable' ? stream.pause() : undefined),
    write: (bytes) => (stream.send(bytes) ? undefined : drained.until(() => !stream.writableNeedsDrain)),
    end: () => stream.close(),
    destroy: (error) => stream.abort(error)
  }
}

type DataChannel = Target & {
  readonly readyState: string
  readonly bufferedAmount: number
  binaryType: string
  bufferedAmountLowThreshold: number
  send(bytes: Uint8Array): void
  close(): void
}

/** Sending pauses above this `bufferedAmount`. Chromium refuses messages above 16 MiB. */
const bufferedBytesMax = 1 << 18

/**
 * A full channel is also checked at this interval, because @roamhq/wrtc emits no
 * `bufferedamountlow`.
 */
const pollMs = 20

/** Drives an `RTCDataChannel`. It has no half close, and its input cannot be paused. */
export function dataChannel(channel: DataChannel, events: Events): Driver {
  const writable = new ConditionSignal()
  const canSend = (): boolean => channel.readyState === 'open' && channel.bufferedAmount <= bufferedBytesMax
  channel.binaryType = 'arraybuffer'
  channel.bufferedAmountLowThreshold = bufferedBytesMax / 2
  for (const type of ['open', 'bufferedamountlow']) channel.addEventListener(type, () => writable.wake())
  channel.addEventListener('message', ({ data }) => events.put(data))
  channel.addEventListener('error', ({ error }) => events.fail(error))
  channel.addEventListener('close', () => events.close())
  if (channel.readyState === 'closed') queueMicrotask(() => events.fail(undefined))
  async function sendLater(bytes: Uint8Array): Promise<void> {
    const poll = setInterval(() => writable.wake(), pollMs)
    await writable.until(() => canSend() || channel.readyState.startsWith('clos'))
    clearInterval(poll)
    if (canSend()) channel.send(bytes)
    // Closing an `RTCPeerConnection` closes its channels without an event.
    else if (channel.readyState === 'closed') events.close()
  }
  return {
    write: (bytes) => (canSend() ? channel.send(bytes) : sendLater(bytes)),
    end: () => channel.close(),
    destroy: () => channel.close()
  }
}

type EngineSocket = {
  readonly readyState: string
  readonly writeBuffer: readonly unknown[]
  send(bytes: Uint8Array): void
  close(): void
  on(type: string, listener: (value: unknown) => void): void
}

/** The reasons with which engine.io reports a close that one end has asked for. */
const cleanReasons = ['forced close', 'transport close']

/** Sending pauses at this many messages in `writeBuffer`. */
const queuedMax = 4

/**
 * Drives a socket of engine.io, of the server or the client. It has no half close, and its input
 * cannot be paused.
 */
export function engineSocket(socket: EngineSocket, events: Events): Driver {
  const drained = new ConditionSignal()
  const canSend = (): boolean => socket.writeBuffer.length < queuedMax
  socket.on('drain', () => drained.wake())
  socket.on('message', (data) => events.put(data))
  socket.on(
    'close',
    (reason) => (cleanReasons.includes(String(reason)) ? events.close() : events.fail(new Error(String(reason))))
  )
  if (socket.readyState === 'closed') queueMicrotask(() => events.fail(undefined))
  return {
    write(bytes) {
      socket.send(bytes)
      return canSend() ? undefined : drained.until(canSend)
    },
    end: () => void socket.close(),
    destroy: () => void socket.close()
  }
}
