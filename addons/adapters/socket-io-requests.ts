/**
 * Collects the answers to one server's requests. A request waits for the servers that had its
 * namespace at the call, for as long as they keep it.
 */
import type { Core } from '../../lib/host/core/core.js'
import { Type, type Answer } from './socket-io-messages.js'
import type { ServerRoster } from './socket-io-roster.js'

type Request = {
  nsp: string
  /** The servers that have not answered yet. */
  missing: Set<string>
  take(answer: Answer, server: string): void
  /** Called when a missing server is no longer waited for. */
  skip(): void
}

/** The timeout of Socket.IO's own adapters. */
const defaultMs = 5_000

/** After this part of its timeout, a request stops waiting for servers whose link has ended. */
const patience = 0.75

export class PendingRequests {
  readonly #open = new Map<string, Request>()

  constructor(private readonly core: Core, private readonly roster: ServerRoster) {}

  /** Begins a request that each server answers once, and returns its id. */
  collect(nsp: string, timeoutMs: number | undefined, done: (error: Error | null, values: unknown[]) => void): string {
    const missing = new Set(this.roster.of(nsp))
    const values: unknown[] = []
    const review = (): void => {
      if (missing.size > 0) return
      end()
      this.core.call(() => done(null, values))
    }
    const take = (answer: Answer, server: string): void => {
      if (answer.type === Type.fetched) { for (const socket of answer.data.sockets) values.push(socket) }
      if (answer.type === Type.serverAck) values.push(answer.data.packet)
      missing.delete(server)
      review()
    }
    const { id, end } = this.#begin({ nsp, missing, take, skip: review }, timeoutMs || defaultMs, () => {
      done(new Error(`timeout reached: missing ${missing.size} responses`), values)
    })
    return id
  }

  /**
   * Begins a broadcast with acknowledgements, and returns its id.
   *
   * Socket.IO waits for exactly one count from each server that it knew at the call. So a server
   * that has ended counts as one without clients, and the answers of a further server are ignored.
   */
  acknowledge(
    nsp: string,
    timeoutMs: number | undefined,
    count: (clients: number) => void,
    ack: (value: unknown) => void
  ): string {
    const missing = new Set(this.roster.of(nsp))
    const counted = new Set<string>()
    const take = (answer: Answer, server: string): void => {
      if (answer.type === Type.clientAck && counted.has(server)) ack(answer.data.packet)
      if (answer.type !== Type.clientCount || !missing.delete(server)) return
      counted.add(server)
      count(answer.data.clientCount)
    }
    return this.#begin({ nsp, missing, take, skip: () => this.core.call(() => count(0)) }, timeoutMs ?? 0, () => {}).id
  }

  take(answer: Answer, server: string): void {
    this.#open.get(answer.data.requestId)?.take(answer, server)
  }

  /** Stops waiting for servers that have left the roster or the namespace. */
  review(): void {
    for (const request of this.#open.values()) skip(request, (server) => !this.roster.has(server, request.nsp))
  }

  #begin(request: Request, timeoutMs: number, onTimeout: () => void): { id: string; end: () => void } {
    const id = crypto.randomUUID()
    const { time } = this.core
    const cancels = [
      time.after(timeoutMs * patience, () => skip(request, (server) => this.roster.isCut(server)), true),
      time.after(timeoutMs, () => {
        end()
        onTimeout()
      }, true)
    ]
    const end = (): void => {
      this.#open.delete(id)
      for (const cancel of cancels) cancel()
    }
    this.#open.set(id, request)
    return { id, end }
  }
}

function skip(request: Request, isGone: (server: string) => boolean): void {
  for (const server of request.missing) if (isGone(server) && request.missing.delete(server)) request.skip()
}
