/**
 * Makes writes idempotent. The field `once` names a register, the "note", that records a write.
 *
 * The write and its note go into the journal in one batch, which a crash or a full disk can
 * truncate. A grant, count or event comes before its note, so it may be repeated. A charge comes
 * after its note, so it may be lost. So a customer never pays twice, and no payment is lost.
 */
import type { Json } from '../../../lib/base/json.js'
import { readOwn } from '../../../lib/host/core/inspect.js'
import type { Register } from '../../../lib/host/store/handles/register.js'
import type { Store } from '../../../lib/host/store/store.js'
import { together } from '../../../lib/host/store/dry-run.js'
import { Refusal, wrongField } from '../refusal.js'

/** The fields of a request that ask for a note. */
export const noteFields = ['once', 'onceMs'] as const

/** Marks the answer to a repeated write. */
export type Repeated = { repeated?: true }

/** Default lifetime of a note. Payment providers retry for days, and programs for minutes. */
const defaultMs = { grant: 30 * 86_400_000, other: 3_600_000 }

export class IdempotencyNote {
  private constructor(
    private readonly store: Store,
    private readonly register: Register,
    private readonly written: Json,
    private readonly keptMs: number
  ) {}

  /**
   * Returns the note for a request with `once`, otherwise null. `written` describes the write.
   *
   * @throws Refusal
   */
  static of(store: Store, given: ReadonlyMap<string, unknown>, written: Json): IdempotencyNote | null {
    const [name, ms = given.has('grant') ? defaultMs.grant : defaultMs.other] = [given.get('once'), given.get('onceMs')]
    if (name === undefined && given.has('onceMs')) throw new Refusal(400, 'onceMs goes with once; nothing was changed.')
    if (name === undefined) return null
    if (typeof name !== 'string') throw wrongField('once', 'a string, the name of a register', name)
    if (!Number.isSafeInteger(ms) || (ms as number) <= 0) {
      throw wrongField('onceMs', 'a whole number of milliseconds above zero', ms)
    }
    return new IdempotencyNote(store, store.register(name), written, ms as number)
  }

  /**
   * Whether the write was already applied. Notes of other identities do not count: anybody may write
   * a shared register.
   *
   * @throws Refusal if the register records a different write.
   */
  get isWritten(): boolean {
    const { name } = this.register
    const value = readOwn(this.store.core, () => this.register.value)
    if (value === undefined) return false
    const [held, wanted] = [value, this.written].map((one) => JSON.stringify(one))
    if (held === wanted) return true
    throw new Refusal(
      409,
      `${JSON.stringify(name)} records another write: ${String(held).slice(0, 200)}; nothing was changed. ` +
        `Use another once for each write.`,
      'once'
    )
  }

  get name(): string {
    return this.register.name
  }

  write(): void {
    this.register.write(this.written, { expire: Date.now() + this.keptMs })
  }

  /** Writes the note, then makes a charge or a deletion. Clears the note unless that was made. */
  writeBefore(charge: () => boolean): boolean {
    this.write()
    let isMade = false
    try {
      isMade = charge()
    } finally {
      if (!isMade) this.register.clear()
    }
    return isMade
  }
}

/**
 * Applies a write and its note atomically, unless the note exists. With a note, `write` runs twice:
 * first as a dry run.
 */
export function writeOnce(store: Store, note: IdempotencyNote | null, write: () => void): Repeated {
  if (note?.isWritten === true) return { repeated: true }
  if (note === null) write()
  else together(store, () => {
      write()
      note.write()
    })
  return {}
}
