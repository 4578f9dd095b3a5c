/**
 * Tracks the connections of a peer, and makes its store expect those whose session is broken.
 */
import { Connection, ended, type Host } from './connection.js'
import type { Caller, Frames, Rpc } from './peer-types.js'

/** It is no `Error`, because muxrpc would send the stack to the peer. */
const noStore = { name: 'Error', message: 'the store is closed' }

export class Connections {
  readonly #all = new Map<Caller, Connection>()
  /** The event by which a caller of muxrpc 6 finds its connection. */
  readonly #whoIs = Symbol('pull-gossip')
  /** Null while the store opens. */
  #host: Host | null = null
  #isClosed = false
  /** The names that the store expects because of a connection. */
  #expected = new Set<string>()

  /** Call for each new connection. */
  add(rpc: Rpc, isDialler: boolean): void {
    // An earlier listener may have closed it.
    if (rpc.closed === true || this.#isClosed) return
    const connection = new Connection(rpc, isDialler)
    this.#all.set(rpc, connection)
    rpc.on(this.#whoIs, (take: (found: Connection) => void) => take(connection))
    rpc.on('closed', () => {
      this.#all.delete(rpc)
      connection.close()
    })
    if (this.#host !== null) connection.open(this.#host)
  }

  /** Returns this end of a peer's call of `replicate`. */
  answer(caller: Caller): Frames {
    if (this.#isClosed) return ended(noStore)
    let connection = this.#all.get(caller)
    caller._emit?.(this.#whoIs, (found: Connection) => (connection = found))
    // A call can come with its handshake, and so before `rpc:connect`. The peer then calls again.
    return connection?.answer() ?? ended(true)
  }

  /** Begins to replicate, also over the connections that came while the store opened. */
  open(given: Omit<Host, 'review'>): void {
    const { core } = given
    const host = this.#host = { ...given, review: () => this.#review() }
    core.attach({ keeps: (name) => this.#expected.has(name) })
    core.on('sync', ({ id }) => {
      for (const connection of this.#with(id)) connection.noteSync(core.time.now())
    })
    for (const connection of [...this.#all.values()]) connection.open(host)
  }

  /** Opens the sessions that have waited for the blocks. */
  call(): void {
    for (const connection of [...this.#all.values()]) connection.call()
  }

  /** Call when `hiddenFrom` may have new results. */
  rehide(): void {
    for (const connection of [...this.#all.values()]) connection.rehide()
  }

  /** Refuses all later calls. The store still reports the peers that it expects as `undelivered`. */
  close(): void {
    this.#isClosed = true
    for (const connection of this.#all.values()) connection.close()
    this.#all.clear()
  }

  #with(identity: string | null): Connection[] {
    return [...this.#all.values()].filter(({ rpc }) => rpc.id === identity)
  }

  #review(): void {
    if (this.#host === null || this.#isClosed) return
    const { core } = this.#host
    const before = this.#expected
    const expected = this.#expected = new Set([...this.#all.values()].flatMap(({ awaited }) => awaited ?? []))
    for (const name of expected) if (!before.has(name)) core.expectPeer(name)
    for (const name of before) if (core.keepersOf(name).length === 0) core.forgetPeer(name)
  }
}
