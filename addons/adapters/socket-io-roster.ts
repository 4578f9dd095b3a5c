/**
 * Tracks the other Socket.IO servers and their namespaces. `fetchSockets` and acknowledgements wait
 * for each server of their namespace.
 *
 * A server is dropped after `heartbeatTimeout` of silence. If the link to its host ends, it is
 * dropped sooner, unless it answers by another path.
 */
import { isConnected } from '../../lib/host/core/inspect.js'
import type { Core } from '../../lib/host/core/core.js'
import { alarmOf, type Alarm } from '../../lib/base/time.js'
import { DelayEstimator } from './socket-io-delay.js'
import type { Beat } from './socket-io-messages.js'

/** Another server. */
type Remote = {
  readonly id: string
  readonly host: string
  readonly delay: DelayEstimator
  names: Set<string>
  /** The version of `names`; `noVersion` before the first list. */
  version: number
  heardAt: number
  /** When the open question was asked; `-Infinity` without one. */
  askedAt: number
  /** When the link to its host ended; `Infinity` if it has not, or the server has answered since. */
  cutAt: number
}

export type RosterCallbacks = {
  /** Asks a server for an answer, with its namespaces unless they are of this version. */
  ask(server: string, version: number): void
  /** A server was dropped, or may have closed a namespace. */
  onLoss(): void
}

export const noVersion = -1

/** How long an answer may take by another path. */
const detourMs = 1_000

export class ServerRoster {
  readonly #remotes = new Map<string, Remote>()
  readonly #alarm: Alarm

  constructor(private readonly core: Core, private readonly timeoutMs: number, private readonly callbacks: RosterCallbacks) {
    this.#alarm = alarmOf(core.time, () => this.#dropSilent(), true)
  }

  /** Returns the ids of the other servers of a namespace. */
  of(nsp: string): string[] {
    return [...this.#remotes.values()].filter(({ names }) => names.has(nsp)).map(({ id }) => id)
  }

  has(server: string, nsp: string): boolean {
    return this.#remotes.get(server)?.names.has(nsp) === true
  }

  /** Whether the link to a server has ended, and it has not answered since. */
  isCut(server: string): boolean {
    return this.#remotes.get(server)?.cutAt !== Infinity
  }

  /** Records a message of a server. `askedAt` is set for a beat that answers this server. */
  hear(server: string, host: string, at: number, beat: Beat | null, askedAt: number | undefined): DelayEstimator {
    const isAnswer = askedAt !== undefined
    const remote = this.#hear(server, host)
    const { delay } = remote
    if (isAnswer) {
      remote.askedAt = -Infinity
      remote.cutAt = Infinity
    }
    // An old beat of an unknown server does not show that the server still runs.
    if (beat !== null && (isAnswer || remote.version !== noVersion || delay.isOnTime(at))) this.#update(remote, beat)
    if (isAnswer) delay.measure(at, askedAt)
    if (remote.version === noVersion || (beat !== null && (beat.version > remote.version || !delay.isOnTime(at)))) {
      this.#ask(remote)
    }
    return delay
  }

  /** Call when a link to a host has ended. */
  suspect(host: string): void {
    const suspects = [...this.#remotes.values()].filter((remote) => remote.host === host)
    // A host may have two links for a moment, when both ends have dialled.
    if (suspects.length === 0 || isConnected(this.core, host)) return
    for (const remote of suspects) {
      remote.cutAt = Math.min(remote.cutAt, this.core.time.now())
      this.#alarm(remote.cutAt + detourMs)
      this.callbacks.ask(remote.id, remote.version)
    }
  }

  close(): void {
    this.#alarm(Infinity)
    this.#remotes.clear()
    this.callbacks.onLoss()
  }

  #hear(id: string, host: string): Remote {
    const heardAt = this.core.time.now()
    const remote: Remote = this.#remotes.get(id) ??
      {
        id,
        host,
        delay: new DelayEstimator(this.core, () => this.#ask(remote)),
        names: new Set(),
        version: noVersion,
        heardAt,
        askedAt: -Infinity,
        cutAt: Infinity
      }
    remote.heardAt = heardAt
    this.#remotes.set(id, remote)
    this.#alarm(heardAt + this.timeoutMs)
    return remote
  }

  #update(remote: Remote, { version, names, changes }: Beat): void {
    if (version <= remote.version) return
    if (names !== undefined) remote.names = new Set(names)
    else if (changes !== undefined && version === remote.version + 1) {
      for (const [name, isOpen] of changes) remote.names[isOpen ? 'add' : 'delete'](name)
    } else return
    remote.version = version
    this.callbacks.onLoss()
  }

  /** Asks a server, unless the answer to the last question may still come. */
  #ask(remote: Remote): void {
    const now = this.core.time.now()
    if (now < remote.askedAt + detourMs) return
    remote.askedAt = now
    this.callbacks.ask(remote.id, remote.version)
  }

  #dropSilent(): void {
    const now = this.core.time.now()
    for (const remote of this.#remotes.values()) {
      if (remote.cutAt !== Infinity && isConnected(this.core, remote.host)) remote.cutAt = Infinity
      const endAt = Math.min(remote.heardAt + this.timeoutMs, remote.cutAt + detourMs)
      if (endAt > now) this.#alarm(endAt)
      else if (this.#remotes.delete(remote.id)) remote.delay.release()
    }
    this.callbacks.onLoss()
  }
}
