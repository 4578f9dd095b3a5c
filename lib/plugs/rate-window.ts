/**
 * Counts the hits of one key of a rate limit, in a window that begins with the first hit.
 *
 * A window is a counter that expires. Its name has the period in which it began, so that the next
 * window has another name. Hosts that begin a window at the same time may choose neighbouring
 * periods. The hits are therefore the sum over those.
 */
import { check, whole } from '../core/options.js'
import { sha256 } from '../log/sha256.js'
import { isText } from '../log/text.js'
import type { BasicStore } from '../store/basic.js'
import type { Counter } from '../store/counter.js'

/** The hits of a key at all hosts, as known to this host, and the end of its window. */
export type Hits = { totalHits: number; resetTime: Date }

/** A longer key is hashed. The same at all hosts, so it does not depend on `nameBytesMax`. */
const keyBytesMax = 128

export class RateWindow {
  /** The counters that have not expired, oldest first. */
  readonly #live: Counter[]
  readonly #begin: () => Counter

  constructor(store: BasicStore, key: string, windowMs: number) {
    check('the window of a rate limit', whole, windowMs)
    const now = store.now()
    const period = Math.floor(now / windowMs)
    // JSON escapes lone surrogates, which UTF-8 would make equal.
    const id = isText(key, keyBytesMax) ? `/${key}` : `#${sha256(new TextEncoder().encode(JSON.stringify(key)))}`
    const nameOf = (at: number): string => `_server/rate-limit/${windowMs}/${at}${id}`
    this.#live = [period - 1, period, period + 1].map((at) => store.counter(nameOf(at))).filter(({ expire }) => expire !== null)
    this.#begin = () => store.counter(nameOf(period), { expire: now + windowMs })
  }

  read(): Hits | undefined {
    const totalHits = this.#sum
    return totalHits > 0 ? { totalHits, resetTime: new Date(Number(this.#live[0]?.expire)) } : undefined
  }

  hit(): Hits {
    const counter = this.#live[0] ?? this.#begin()
    // The sum is negative after two hosts have reset the same hits.
    counter.increment(1 - Math.min(0, this.#sum))
    this.#live[0] = counter
    return this.read() as Hits
  }

  refund(): Hits | undefined {
    this.#live.find(({ value }) => value > 0)?.decrement()
    return this.read()
  }

  reset(): void {
    for (const counter of this.#live) counter.decrement(counter.value)
  }

  get #sum(): number {
    return this.#live.reduce((sum, { value }) => sum + value, 0)
  }
}
