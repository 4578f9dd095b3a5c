/**
 * Limits the open connections of a server.
 *
 * At the limit, a new connection replaces the one that has been idle longest. If none is idle, the
 * new connection is "late": only probes get an answer there. So a supervisor does not mistake a
 * busy host for a dead one.
 */
import { setMaxListeners } from 'node:events'
import type { Server } from 'node:http'
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { setImmediate as turn } from 'node:timers/promises'
import { lastRequestsMs, waitingMax } from '../common/limits.js'
import { lastAnswer } from './malformed-requests.js'
import { Refusal } from './refusal.js'

/**
 * How long a new connection has to send a request, and a late one to read its refusal. Closing
 * earlier could discard the refusal.
 */
const lateMs = { ask: 100, read: 1_000 }

/** Limit of late connections. Further ones are refused and closed immediately. */
const lateMax = 256

/**
 * An open connection. `count` is its running requests. Until `newUntil` it does not count as idle.
 */
type Open = { count: number; readonly abort: AbortController; newUntil: number }

/** A running request. Its signal aborts when the connection closes or the server stops. */
export type Begun = { signal: AbortSignal; late: boolean; end: () => void }

export class ConnectionLimit {
  /** Ordered by idle time, longest first. */
  private readonly open = new Map<Duplex, Open>()
  /** Late connections, each with the timer that refuses it if no request arrives. */
  private readonly late = new Map<Duplex, NodeJS.Timeout>()
  /** Connections accepted since the start. */
  #accepted = 0

  constructor(server: Server, private readonly max: number) {
    server.on('connection', (socket: Socket) => this.enter(socket))
  }

  /** The refusal for a late request. */
  get refusal(): Refusal {
    return new Refusal(
      503,
      `${this.max} connections wait for an answer here; nothing was changed. Try again in a second.`,
      'refused',
      { 'retry-after': '1' }
    )
  }

  /**
   * Registers a request. Returns null if its connection was already refused: do not serve it then.
   */
  begin(socket: Socket): Begun | null {
    const open = this.open.get(socket)
    if (open === undefined) return this.beginLate(socket)
    open.count += 1
    const end = (): void => {
      open.count -= 1
      open.newUntil = 0
      // Move the connection to the end of the map, unless it has closed.
      if (this.open.delete(socket) && !socket.destroyed) this.open.set(socket, open)
    }
    return { signal: open.abort.signal, late: false, end }
  }

  /** Stops counting a connection, as after an upgrade. Returns false if it was late or refused. */
  release(socket: Duplex): boolean {
    return this.open.delete(socket)
  }

  /** Whether a connection has a running request. */
  isBusy(socket: Duplex): boolean {
    return (this.open.get(socket)?.count ?? 0) > 0
  }

  /**
   * Accepts all pending connections. Node accepts one per turn of the event loop, and the system
   * resets the rest when the server closes.
   */
  async acceptAll(): Promise<void> {
    // Two idle turns are needed, because the first may be half over.
    for (let [turns, idle] = [0, 0]; turns < waitingMax && idle < 2; turns += 1) {
      const before = this.#accepted
      await turn()
      idle = this.#accepted === before ? idle + 1 : 0
    }
  }

  /**
   * Aborts all requests, including those in flight. Closes each connection after its last answer,
   * or soon if it is idle. Resolves once all are closed.
   */
  async end(reason: Error): Promise<void> {
    const closed = [...this.open].map(([socket, open]) => new Promise((resolve) => {
      socket.once('close', resolve)
      open.abort.abort(reason)
      // Read pending input first. A client that is cut off cannot know if its write was applied.
      setTimeout(() =>
        setImmediate(() => {
          if (open.count === 0) socket.destroy()
        }), lastRequestsMs)
    }))
    await Promise.all(closed)
  }

  private enter(socket: Socket): void {
    this.#accepted += 1
    // Node removes its own listener at an upgrade. An unhandled error would end the process.
    socket.on('error', () => {})
    if (this.open.size >= this.max && !this.makeSpace()) return this.enterLate(socket)
    const abort = new AbortController()
    // Each pipelined request may listen to the signal.
    setMaxListeners(0, abort.signal)
    this.open.set(socket, { count: 0, abort, newUntil: performance.now() + lateMs.ask })
    socket.once('close', () => {
      this.open.delete(socket)
      abort.abort(new Refusal(408, 'the connection was closed before the answer.'))
    })
  }

  private enterLate(socket: Socket): void {
    const turnAway = (): void => void socket.end(lastAnswer(this.refusal))
    if (this.late.size >= lateMax) {
      turnAway()
      return socket.destroySoon()
    }
    this.late.set(socket, setTimeout(turnAway, lateMs.ask))
    const last = setTimeout(() => socket.destroy(), lateMs.ask + lateMs.read)
    socket.once('close', () => {
      clearTimeout(this.late.get(socket))
      clearTimeout(last)
      this.late.delete(socket)
    })
  }

  private beginLate(socket: Socket): Begun | null {
    if (!this.late.has(socket) || !socket.writable) return null
    clearTimeout(this.late.get(socket))
    return { signal: AbortSignal.timeout(lateMs.read), late: true, end: () => {} }
  }

  private makeSpace(): boolean {
    const now = performance.now()
    for (const [socket, { count, newUntil }] of this.open) {
      if (count > 0 || newUntil > now) continue
      this.open.delete(socket)
      socket.destroy()
      return true
    }
    return false
  }
}
