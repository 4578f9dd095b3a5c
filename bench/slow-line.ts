/**
 * A TCP proxy on the loopback that plays a slow line. Its connections share the rate towards the
 * clients evenly, which is harsher than TCP. The other direction is only delayed.
 */
import net from 'node:net'
import { listen } from './loopback.js'

/** The delay in each direction. */
const latencyMs = 50
const packetBytes = 1_400
const tickMs = 10

export class SlowLine {
  /** The bytes that were carried towards the clients. */
  bytes = 0
  /** The server's socket for each client's, in the order of their turns. */
  readonly #connections = new Map<net.Socket, net.Socket>()
  /** The packets in transit, oldest first. Timers with different delays could reorder them. */
  readonly #packets: { arrivesAt: number; client: net.Socket; bytes: Buffer }[] = []
  /** Until when the packets that have left keep the line busy. */
  #busyUntil = 0

  constructor(private readonly kbit: number) {}

  /** Resolves with the port that leads to the server's. */
  open(serverPort: number): Promise<number> {
    setInterval(() => this.#carry(), tickMs)
    return listen((client) => {
      const server = net.connect({ port: serverPort, host: '127.0.0.1', noDelay: true })
      this.#connections.set(client, server)
      client.on('data', (bytes) => setTimeout(() => server.write(bytes), latencyMs))
      for (const socket of [client, server]) socket.on('error', () => {}).on('close', () => this.#drop(client))
    })
  }

  /** Ends all connections. */
  cut(): void {
    for (const client of this.#connections.keys()) this.#drop(client)
  }

  #drop(client: net.Socket): void {
    this.#connections.get(client)?.destroy()
    this.#connections.delete(client)
    client.destroy()
  }

  /** Sends and delivers the packets whose time has come. A late tick catches up, but an idle line saves nothing up. */
  #carry(): void {
    const now = performance.now()
    while (this.#busyUntil <= now && this.#sendPacket());
    this.#busyUntil = Math.max(this.#busyUntil, now)
    const arrived = this.#packets.filter(({ arrivesAt }) => arrivesAt <= now)
    for (const { client, bytes } of this.#packets.splice(0, arrived.length)) client.write(bytes)
  }

  /** Returns false if no connection has anything to send. */
  #sendPacket(): boolean {
    for (const [client, server] of this.#connections) {
      const bytes = (server.read(packetBytes) ?? server.read()) as Buffer | null
      if (bytes === null) continue
      this.#connections.delete(client)
      this.#connections.set(client, server)
      this.bytes += bytes.length
      this.#busyUntil += 8 * bytes.length / this.kbit
      this.#packets.push({ arrivesAt: this.#busyUntil + latencyMs, client, bytes })
      return true
    }
    return false
  }
}
