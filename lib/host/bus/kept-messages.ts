/**
 * Stores the messages that a flood keeps, keyed by time of receipt.
 */
import { isObject } from '../../base/json.js'
import type { Json } from '../../base/json.js'
import type { Change } from '../../protocol/log/change.js'

export class KeptMessages {
  /** The read-only view for users. */
  readonly data: Readonly<Record<string, Json>>
  readonly #messages = Object.create(null) as Record<string, Json>
  /** The keys and ids of messages, by author and seq. */
  private readonly keys = new Map<string, { key: string; id: string | null }>()
  private readonly ids = new Set<string | null>()
  private last = 0
  #count = 0

  constructor(private readonly clock: () => number) {
    const refuse = (): boolean => false
    this.data = new Proxy(this.#messages, {
      set: refuse,
      defineProperty: refuse,
      deleteProperty: refuse,
      setPrototypeOf: refuse,
      preventExtensions: refuse
    })
  }

  has(id: string | null): boolean {
    return this.ids.has(id)
  }

  add(event: Change, message: Json, id: string | null): void {
    const key = this.nextKey()
    this.#messages[key] = frozen(message)
    this.keys.set(changeIdOf(event), { key, id })
    if (id !== null) this.ids.add(id)
  }

  /** Records that the message of `event` now belongs to the event `now`. */
  move(event: Change, now: Change): void {
    const known = this.keys.get(changeIdOf(event))
    if (known === undefined) return
    this.keys.delete(changeIdOf(event))
    this.keys.set(changeIdOf(now), known)
  }

  /** Removes the message of an event; returns whether it was kept. */
  remove(event: Change): boolean {
    const changeId = changeIdOf(event)
    const known = this.keys.get(changeId)
    if (known === undefined) return false
    this.keys.delete(changeId)
    delete this.#messages[known.key]
    if (known.id !== null) this.ids.delete(known.id)
    return true
  }

  /**
   * A key is a time in milliseconds, which never decreases. Further messages of the same
   * millisecond get a suffix: `.000001`, `.000002`…
   */
  private nextKey(): string {
    const now = Math.max(this.last, Math.floor(this.clock()))
    this.#count = now === this.last ? this.#count + 1 : 0
    this.last = now
    return this.#count === 0 ? String(now) : `${now}.${String(this.#count).padStart(6, '0')}`
  }
}

function changeIdOf({ author, seq }: Change): string {
  return `${author.number} ${seq}`
}

/** Freezes a message deeply, because all its receivers share it. */
function frozen(value: Json): Json {
  if (!isObject(value)) return value
  for (const item of Object.values(value)) frozen(item)
  return Object.freeze(value)
}
