/**
 * Keeps the registers that show where one client is present (`client.here`).
 *
 * Each register expires after `timeoutMs` unless it is renewed. So the clients of a server that has
 * crashed disappear, too.
 */
import { presencesMax } from '../messages.js'
import { isGossipError } from '../../../lib/base/errors.js'
import type { Json } from '../../../lib/base/json.js'
import type { Store } from '../../../lib/host/store/store.js'
import type { ClientWrites } from './client-writes.js'

export class ClientPresence {
  readonly #names = new Map<string, Json>()
  #renewAt = 0
  /** The expiry of the last renewal. */
  #renewedTo: number

  constructor(private readonly store: Store) {
    this.#renewedTo = this.#expire
  }

  /**
   * Whether the registers have expired too long ago to be revived, as after a sleep of the server.
   * Their names may be blocked, and only a new connection brings new names.
   */
  get isLost(): boolean {
    const { replica } = this.store
    return this.#names.size > 0 && replica.clock() >= this.#renewedTo + replica.limits.graceMs
  }

  /** Writes `who` to a register, or without `who` clears it. Returns a refusal's code, or null. */
  set(name: string, who: Json | undefined, writes: ClientWrites): string | null {
    const wasHere = this.#names.delete(name)
    const code = this.#names.size >= presencesMax ? 'ERR_FULL' : refusalOf(name, who, writes) ?? this.#refusalOfName(name)
    if (code === null && who !== undefined) {
      const failure = attempt(() => this.store.register(name).write(who, { expire: this.#expire }))
      if (failure === null) this.#names.set(name, who)
      return failure
    }
    if (wasHere || code === null) attempt(() => this.store.register(name).clear())
    return who === undefined ? null : code
  }

  /** Clears the registers for which the client has lost its right. Returns their names and codes. */
  review(writes: ClientWrites): [name: string, code: string][] {
    return [...this.#names].flatMap(([name, who]) => {
      const code = refusalOf(name, who, writes)
      if (code === null) return []
      this.set(name, undefined, writes)
      return [[name, code]]
    })
  }

  /** Extends the expiries, if a third of their time has passed, or the clock has jumped beyond them. */
  renew(now: number): void {
    const { replica } = this.store
    if (now < this.#renewAt && replica.clock() < this.#renewedTo) return
    this.#renewAt = now + replica.limits.timeoutMs / 3
    this.#renewedTo = this.#expire
    for (const name of this.#names.keys()) attempt(() => this.store.register(name).extend(this.#expire))
  }

  leaveAll(): void {
    for (const name of this.#names.keys()) attempt(() => this.store.register(name).clear())
    this.#names.clear()
  }

  /** Presence must not give an expiry to a register that has none: later writes would keep it. */
  #refusalOfName(name: string): string | null {
    const register = this.store.register(name)
    return register.expire === null && register.value !== undefined ? 'ERR_RIGHT' : null
  }

  get #expire(): number {
    const { replica } = this.store
    return replica.clock() + replica.limits.timeoutMs
  }
}

/** Presence ends by clearing the register, so the client needs the right to that, too. */
function refusalOf(name: string, who: Json | undefined, writes: ClientWrites): string | null {
  return writes.refusalOf(['register', name, 0]) ?? (who === undefined ? null : writes.refusalOf(['register', name, 0, who]))
}

/** Returns the code with which the store refuses a write, or null. The register then expires. */
function attempt(write: () => unknown): string | null {
  try {
    write()
    return null
  } catch (error) {
    if (isGossipError(error)) return error.code
    throw error
  }
}
