/**
 * Simulates connections in virtual time, as sockets for clients and as connections for servers.
 */
import { encoder } from '../../../lib/base/json.js'
import type { Abort, SourceCallback } from '../../../lib/base/pull.js'
import { pump } from '../../../lib/base/pump.js'
import type { Time } from '../../../lib/base/time.js'
import type { Connection } from '../../../lib/transport/connection.js'
import { duplexOf } from '../../../addons/transports/websocket.js'

/** One end of a wire. It receives null when the other end has closed. */
export class End {
  /** While true, arriving data waits, as in a tunnel. */
  isHeld = false
  isClosed = false
  /** The bytes that this end has sent. */
  bytes = 0
  onData: (data: Uint8Array | null) => void = () => {}
  other!: End
  readonly #arriving: (Uint8Array | null)[] = []

  constructor(private readonly time: Time, private readonly latencyMs: () => number) {}

  send(data: Uint8Array | string): void {
    if (this.isClosed) return
    const bytes = typeof data === 'string' ? encoder.encode(data) : data
    this.bytes += bytes.length
    this.other.#arrive(bytes)
  }

  close(): void {
    if (!this.isClosed) this.other.#arrive(null)
    this.isClosed = true
  }

  /** Delivers the data that has waited. */
  release(): void {
    this.isHeld = false
    for (const _ of this.#arriving) this.time.after(this.latencyMs(), () => this.#deliver())
  }

  /** Loses the data that is on its way here, and closes this end. */
  reset(): void {
    this.#arriving.length = 0
    this.#arrive(null)
    this.release()
  }

  #arrive(data: Uint8Array | null): void {
    this.#arriving.push(data)
    this.time.after(this.latencyMs(), () => this.#deliver())
  }

  #deliver(): void {
    const data = this.isHeld ? undefined : this.#arriving.shift()
    if (data === undefined || this.isClosed) return
    if (data === null) this.close()
    this.onData(data)
  }
}

export function wire(time: Time, latencyMs: () => number): [End, End] {
  const ends: [End, End] = [new End(time, latencyMs), new End(time, latencyMs)]
  ;[ends[0].other, ends[1].other] = [ends[1], ends[0]]
  return ends
}

/** A connection whose sink can be stopped, like that of a client that does not read. */
export type SimConnection = Connection & { isFull: boolean; drain(): void }

export function connectionOf(end: End, more: Partial<Connection> = {}): SimConnection {
  const queue: Uint8Array[] = []
  let ended: Abort = null
  let openRead: SourceCallback<Uint8Array> | null = null
  let stopSink = (): void => {}
  let next: (() => void) | null = null
  const serve = (): void => {
    const cb = openRead
    if (cb === null || (queue.length === 0 && ended === null)) return
    openRead = null
    if (queue.length > 0) cb(null, queue.shift())
    else cb(ended)
  }
  const finish = (): void => {
    ended ??= true
    serve()
    stopSink()
  }
  end.onData = (data) => {
    if (data === null) return finish()
    if (ended === null) queue.push(data)
    serve()
  }
  const connection: SimConnection = {
    ...more,
    isFull: false,
    drain() {
      const go = next
      ;[connection.isFull, next] = [false, null]
      go?.()
    },
    source(abort, cb) {
      if (abort) {
        ended ??= abort
        queue.length = 0
        serve()
        return cb(abort)
      }
      openRead = cb
      serve()
    },
    sink(read) {
      let isOver = false
      stopSink = () => {
        if (!isOver) read(isOver = true, () => {})
      }
      pump(read, () => isOver, (data, go) => {
        end.send(data as Uint8Array | string)
        if (connection.isFull) next = go
        else go()
      }, () => {
        isOver = true
        end.close()
        finish()
      })
    },
    destroy() {
      end.close()
      finish()
    }
  }
  return connection
}

/** Carries a wire through the real WebSocket transport. Each message that it sends calls `onSend`. */
export function webSocketOf(end: End, onSend: () => void): Connection {
  const listeners = new Map<string, (event: never) => void>()
  end.onData = (data) => listeners.get(data === null ? 'close' : 'message')?.({ data, code: 1006, reason: '' } as never)
  return duplexOf({
    binaryType: '',
    readyState: 1,
    bufferedAmount: 0,
    addEventListener: (type: string, listener: (event: never) => void) => listeners.set(type, listener),
    close: () => end.close(),
    send(data) {
      onSend()
      end.send(data)
    }
  })
}
