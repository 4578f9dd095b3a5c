/**
 * Opens and closes the listeners of a node, and passes their connections to its links.
 */
import { hasCalls } from '../../../lib/base/option-rules.js'
import { misuse, type GossipError } from '../../../lib/base/errors.js'
import { ignore } from '../../../lib/base/pull.js'
import { uriBytesMax, urisMax } from '../../../lib/base/limits.js'
import { exceeds } from '../../../lib/base/utf8.js'
import type { Connection } from '../../../lib/transport/connection.js'
import type { Listener } from '../../../lib/transport/transport.js'
import { mismatchOf } from './link-refusals.js'
import type { Links } from './links.js'
import { connectionOf, type Transports } from './transports.js'

/** Takes the connections of clients (`pull-gossip/client`). */
export interface ClientListener {
  /** The number of connected clients. */
  readonly size: number
  /** Whether a peer's data is on its way, or clients have come and are turned away. */
  isUnready(): boolean
  accept(connection: Connection, address: string | null): void
  close(): void
  /** Resolves when the clients have read their byes, or are too slow. */
  drained(): Promise<unknown>
}

export class NodeListening {
  /** Null in a page, which serves no clients. */
  clients: ClientListener | null = null
  private readonly listeners: Listener[] = []
  /** The first error since the last `open`. */
  #failure: { error: unknown } | null = null
  /** The number of listeners that are still opening. */
  #pending = 0
  #isClosed = false
  /** Resolves when no listener is opening any more. */
  #opening = Promise.resolve()

  constructor(
    private readonly transports: Transports,
    private readonly links: Links,
    private readonly onListening: (uri: string) => void,
    private readonly onError: (error: unknown, isFirst: boolean) => void
  ) {}

  /** Takes a connection from a transport's listener. */
  readonly accepted = (connection: Connection, address: string | null): void => {
    if (connection.client !== undefined && this.clients !== null) return this.clients.accept(connectionOf(connection), address)
    this.links.handle({ type: 'accepted', connection: connectionOf(connection), address })
  }

  /** Reports a connection that a transport's listener refused. */
  readonly refused = (address: string | null, error: GossipError): void => {
    this.links.reportRefusal(mismatchOf(error)?.why ?? 'right', address, error)
  }

  get uris(): string[] {
    return this.listeners.map(({ uri }) => uri)
  }

  serveClients(clients: ClientListener): void {
    this.clients = clients
  }

  /** Whether all listeners are open. Throws the error of the first one that failed. */
  isOpen(): boolean {
    if (this.#failure !== null) throw this.#failure.error
    return this.#pending === 0
  }

  /** Starts to listen at these addresses. Calls `onOpen` for each one that succeeds. */
  open(uris: readonly string[], onOpen?: (uri: string) => void): void {
    this.#pending += uris.length
    // A node can become ready if the user retries after a failure.
    this.#failure = null
    for (const uri of uris) {
      const { transports, accepted, refused } = this
      const opening = Promise.resolve().then(() => transports.of(uri).listen(uri, accepted, refused, transports.isLocalOnly))
      opening.then((listener) => this.#opened(listener, onOpen), (error: unknown) => this.#failed(error))
      this.#opening = Promise.allSettled([this.#opening, opening]).then(ignore)
    }
  }

  /** Resolves when all addresses are free, also those of the listeners that were still opening. */
  close(): Promise<void> {
    this.#isClosed = true
    for (const listener of this.listeners.splice(0)) listener.close()
    this.clients?.close()
    return this.#opening
  }

  #opened(listener: Listener, onOpen?: (uri: string) => void): void {
    if (!hasCalls(listener, ['close'])) return this.#failed(misuse('listen of a transport must give { uri, close }'))
    this.#pending -= 1
    if (this.#isClosed) return listener.close()
    this.listeners.push(listener)
    this.links.handle({ type: 'listening', uris: this.uris.filter((uri) => !exceeds(uri, uriBytesMax)).slice(0, urisMax) })
    this.onListening(listener.uri)
    onOpen?.(listener.uri)
  }

  #failed(error: unknown): void {
    this.#pending -= 1
    if (this.#isClosed) return
    const isFirst = this.#failure === null
    this.#failure ??= { error }
    this.onError(error, isFirst)
  }
}
