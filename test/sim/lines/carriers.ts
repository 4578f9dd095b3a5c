/**
 * Lets a simulated socket stand for TCP, which shows each packet, or for a WebSocket, which shows
 * only whole messages.
 */
import { encoder } from '../../../lib/base/json.js'
import { ignore, type Abort, type Source, type SourceCallback } from '../../../lib/base/pull.js'
import { broken, type Connection } from '../../../lib/transport/connection.js'
import { duplexOf, type WebSocketLike } from '../../../addons/transports/websocket.js'
import { packetBytes, type Socket } from './line.js'

type Bytes = Uint8Array | string

/** Turns both sockets of a connection into the device's and the server's end. */
export type Carrier = (device: Socket, server: Socket) => [Connection, Connection]

function bytesOf(data: Bytes): Uint8Array {
  return typeof data === 'string' ? encoder.encode(data) : data
}

class TcpEnd implements Connection {
  other: TcpEnd = this
  readonly #received: Uint8Array[] = []
  #ended: Abort = null
  #openRead: SourceCallback<Uint8Array> | null = null
  #upstream: Source<Bytes> | null = null
  #isPulling = false

  constructor(private readonly socket: Socket) {
    socket.onSent = () => this.#pull()
    socket.onClose = (isClean) => {
      const upstream = this.#upstream
      this.#upstream = null
      this.#ended ??= isClean || broken(new Error('reset'))
      this.#serve()
      upstream?.(this.#ended, ignore)
    }
  }

  readonly source: Source<Uint8Array> = (abort, cb) => {
    if (abort) {
      this.#ended ??= abort
      this.#received.length = 0
      if (abort !== true) this.destroy()
    } else this.#openRead = cb
    this.#serve()
    if (abort) cb(abort)
  }

  readonly sink = (read: Source<Bytes>): void => {
    this.#upstream = read
    this.#pull()
  }

  destroy(): void {
    this.socket.reset()
  }

  #serve(): void {
    const cb = this.#openRead
    if (cb === null || (this.#received.length === 0 && this.#ended === null)) return
    this.#openRead = null
    if (this.#received.length > 0) cb(null, this.#received.shift())
    else cb(this.#ended)
  }

  #pull(): void {
    if (this.#upstream === null || this.#isPulling || this.socket.bufferedBytes > 0) return
    this.#isPulling = true
    this.#upstream(null, (end, data) => {
      if (end) return end === true ? this.socket.end() : this.destroy()
      const bytes = bytesOf(data as Bytes)
      for (let i = 0; i < bytes.length; i += packetBytes) {
        const piece = Buffer.from(bytes.subarray(i, i + packetBytes))
        this.socket.send(piece.length, () => this.other.#receive(piece))
      }
      this.#isPulling = false
      this.#pull()
    })
  }

  #receive(piece: Uint8Array): void {
    if (this.#ended === null) this.#received.push(piece)
    this.#serve()
  }
}

export const tcp: Carrier = (device, server) => {
  const ends: [TcpEnd, TcpEnd] = [new TcpEnd(device), new TcpEnd(server)]
  ;[ends[0].other, ends[1].other] = [ends[1], ends[0]]
  return ends
}

/** The bytes that a WebSocket adds to a message. */
const messageHeaderBytes = 8

/** A browser's WebSocket. It is connecting until `join`. */
export class SimWebSocket implements WebSocketLike {
  binaryType = ''
  readyState = 0
  #socket: Socket | null = null
  #other: SimWebSocket = this
  readonly #listeners: [string, (event: never) => void][] = []

  /** Opens this WebSocket, and returns the other end. */
  join(socket: Socket): SimWebSocket {
    const other = new SimWebSocket()
    other.#open(socket.peer, this)
    this.#open(socket, other)
    return other
  }

  get bufferedAmount(): number {
    return this.#socket?.bufferedBytes ?? 0
  }

  addEventListener(type: string, listen: (event: never) => void): void {
    this.#listeners.push([type, listen])
  }

  send(message: Bytes): void {
    const data = bytesOf(message).slice()
    this.#socket?.send(data.length + messageHeaderBytes, () => this.#other.#emit('message', { data }))
  }

  close(): void {
    if (this.readyState === 1) this.#socket?.end()
    this.readyState = Math.max(this.readyState, 2)
  }

  #open(socket: Socket, other: SimWebSocket): void {
    this.#socket = socket
    this.#other = other
    socket.onClose = (isClean) => {
      this.readyState = 3
      this.#emit('close', { code: isClean ? 1000 : 1006, reason: '' })
    }
    if (this.readyState > 0) socket.reset()
    else this.readyState = 1
  }

  #emit(type: string, event: object): void {
    for (const [wanted, listen] of this.#listeners) if (wanted === type) listen(event as never)
  }
}

export const webSocket: Carrier = (device) => {
  const near = new SimWebSocket()
  const far = near.join(device)
  return [duplexOf(near), duplexOf(far)]
}
