/**
 * Tracks which Socket.IO servers run on which hosts. `fetchSockets` and acknowledgements wait for
 * each server of their namespace.
 *
 * The heartbeats of Socket.IO alone are not enough. A new namespace would at first know no other
 * server, and a killed process would be waited for until `heartbeatTimeout`.
 */
import { isConnected } from '../host/core/inspect.js'
import type { Core } from '../host/core/core.js'

/** One namespace of one server. `uid` is the id of its adapter. */
export type Server = { uid: string; nsp: string }

export type RosterCallbacks = {
  /** The link to a host with servers has ended. That host now expects a heartbeat from this one. */
  onLinkEnd(): void
  /** A server was not heard by any other path after the link to its host ended. */
  onGone(server: Server): void
}

/** How long a heartbeat may take by another path. */
const detourMs = 1_000

export class Roster {
  /** The servers by `uid`, the least recently heard first. */
  readonly #entries = new Map<string, { server: Server; host: string; heardAt: number }>()

  constructor(private readonly core: Core, private readonly timeoutMs: number, private readonly callbacks: RosterCallbacks) {
    core.on('disconnect', ({ host }) => this.#suspect(host))
  }

  /** Records that a server was heard now. */
  add({ uid, nsp }: Server, host: string): void {
    this.remove(uid)
    this.#entries.set(uid, { server: { uid, nsp }, host, heardAt: this.core.time.now() })
    this.#removeSilent()
  }

  remove(uid: string): void {
    this.#entries.delete(uid)
  }

  /** Returns the other servers of a namespace. */
  of(nsp: string): Server[] {
    this.#removeSilent()
    return [...this.#entries.values()].map(({ server }) => server).filter((server) => server.nsp === nsp)
  }

  #removeSilent(): void {
    const oldestAt = this.core.time.now() - this.timeoutMs
    for (const [uid, { heardAt }] of this.#entries) {
      if (heardAt >= oldestAt) return
      this.remove(uid)
    }
  }

  #suspect(host: string): void {
    const suspects = [...this.#entries.values()].filter((entry) => entry.host === host)
    // A host may have two links for a moment, when both ends have dialled.
    if (suspects.length === 0 || this.#isLinked(host)) return
    const endedAt = this.core.time.now()
    this.callbacks.onLinkEnd()
    this.core.time.after(detourMs, () => {
      for (const { server } of suspects) {
        if ((this.#entries.get(server.uid)?.heardAt ?? endedAt) > endedAt || this.#isLinked(host)) continue
        this.remove(server.uid)
        this.callbacks.onGone(server)
      }
    }, true)
  }

  #isLinked(host: string): boolean {
    return isConnected(this.core, host)
  }
}
