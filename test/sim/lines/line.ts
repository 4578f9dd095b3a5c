/**
 * Simulates a slow line that connections share, in virtual time.
 *
 * Each direction carries one packet at a time, and its connections take turns. That is harsher than
 * TCP, which lets some connections finish early. Nothing is lost or reordered, except by a cut.
 */
import type { Time } from '../../../lib/base/time.js'

/** The most data in a packet, and the bytes that each packet adds. */
export const [packetBytes, headerBytes] = [1_400, 64]

/** The delay in each direction. */
export const latencyMs = 50

/** What the sender's kernel takes before the program sees a full buffer. */
const kernelBytes = 65_536

/** Something that is sent. `arrive` is called once its last byte has arrived. */
type Parcel = { bytesLeft: number; arrive(): void }

class Direction {
  /** All bytes that were carried, with headers. */
  bytes = 0
  readonly #waiting = new Set<Socket>()
  #isBusy = false

  constructor(private readonly line: Line) {}

  add(socket: Socket): void {
    this.#waiting.add(socket)
    if (this.#isBusy) return
    this.#isBusy = true
    this.line.time.soon(() => this.#sendNext())
  }

  #sendNext(): void {
    const { time, kbit, heldUntil } = this.line
    if (time.now() < heldUntil) return void time.after(heldUntil - time.now(), () => this.#sendNext())
    const [socket] = this.#waiting
    this.#isBusy = socket !== undefined
    if (socket === undefined) return
    this.#waiting.delete(socket)
    const packet = socket.takePacket()
    if (packet === null) return this.#sendNext()
    this.bytes += packet.bytes + headerBytes
    time.after(8 * (packet.bytes + headerBytes) / kbit, () => {
      time.after(latencyMs, packet.arrive)
      // The socket goes to the end of the queue, even if it has sent more meanwhile.
      this.#waiting.delete(socket)
      this.#waiting.add(socket)
      this.#sendNext()
    })
  }
}

/** One end of a connection. */
export class Socket {
  peer: Socket = this
  /** Called when the connection has ended. `isClean` is false after a reset. */
  onClose: (isClean: boolean) => void = () => {}
  /** Called whenever a packet has left. */
  onSent: () => void = () => {}
  isClosed = false
  /** Whether the connection has died without a word. */
  isDead = false
  readonly #parcels: Parcel[] = []
  #unsentBytes = 0

  constructor(private readonly time: Time, private readonly direction: Direction) {}

  /** The unsent bytes that the kernel has not taken. */
  get bufferedBytes(): number {
    return Math.max(0, this.#unsentBytes - kernelBytes)
  }

  send(bytes: number, arrive: () => void): void {
    if (this.isClosed) return
    this.#parcels.push({ bytesLeft: bytes, arrive })
    this.#unsentBytes += bytes
    this.direction.add(this)
  }

  /** Closes the connection once all that was sent has arrived. */
  end(): void {
    this.send(1, () => this.peer.#close(true))
  }

  /** Closes the connection now, and loses all unsent bytes. */
  reset(): void {
    this.#close(false)
  }

  /** Returns the next packet; null if none can be sent. */
  takePacket(): { bytes: number; arrive: () => void } | null {
    if (this.isClosed || this.isDead || this.#parcels.length === 0) return null
    const complete: Parcel[] = []
    let bytes = 0
    for (let parcel = this.#parcels[0]; parcel !== undefined && bytes < packetBytes; parcel = this.#parcels[0]) {
      const taken = Math.min(parcel.bytesLeft, packetBytes - bytes)
      bytes += taken
      parcel.bytesLeft -= taken
      if (parcel.bytesLeft === 0) complete.push(this.#parcels.shift() as Parcel)
    }
    this.#unsentBytes -= bytes
    this.onSent()
    return { bytes, arrive: () => complete.forEach((parcel) => this.peer.isClosed || this.isDead || parcel.arrive()) }
  }

  #close(isClean: boolean): void {
    if (this.isClosed) return
    this.isClosed = true
    this.time.soon(() => this.onClose(isClean))
    if (!this.isDead) this.time.after(latencyMs, () => this.peer.#close(isClean))
  }
}

export class Line {
  readonly down: Direction = new Direction(this)
  readonly up: Direction = new Direction(this)
  /** The devices' ends of all connections so far. */
  readonly sockets: Socket[] = []
  /** Until then the line carries nothing, as while TCP waits to repeat a lost packet. */
  heldUntil = 0

  /** @param kbit the rate of each direction, in kbit/s. It may be changed at any time. */
  constructor(readonly time: Time, public kbit: number) {}

  /** Makes a connection, which takes a round trip. */
  dial(onOpen: (device: Socket, server: Socket) => void): void {
    this.time.after(2 * latencyMs, () => {
      const [device, server] = [new Socket(this.time, this.up), new Socket(this.time, this.down)]
      device.peer = server
      server.peer = device
      this.sockets.push(device)
      onOpen(device, server)
    })
  }

  /** Resets all connections. */
  cut(): void {
    for (const socket of this.sockets) socket.reset()
  }

  /** Lets all connections carry nothing more, and tells no end. New connections work. */
  kill(): void {
    for (const socket of this.sockets) socket.isDead = socket.peer.isDead = true
  }
}
