/**
 * Counts the hits of a rate limit's keys, each in an expiring counter that only servers may read.
 */
import { check, checkOptions, hasCalls, text } from '../../lib/base/option-rules.js'
import { misuse, shownWrong } from '../../lib/base/errors.js'
import { serverPrefix } from '../../lib/protocol/log/server-names.js'
import { sha256 } from '../../lib/base/sha256.js'
import { isText } from '../../lib/base/utf8.js'
import type { BasicStore } from '../../lib/host/store/basic-store.js'
import { expiringCounter, type ExpiringCounter } from '../kinds/expiring/expiring.js'

/** The hits of a key at all hosts, as known to this host, and the end of its window. */
export type Hits = { totalHits: number; resetTime: Date }

/** A longer key is hashed. All hosts must agree on it, so it does not depend on `nameBytesMax`. */
const keyBytesMax = 200

/** The scopes that limiters without a name have taken. */
const taken = new WeakMap<object, Set<string>>()

/**
 * Throws if another limiter of `owner` has this scope, because each would count the other's hits. The order
 * in which limiters are created cannot name them: it differs between two versions of an application.
 */
export function claimScope(owner: object, scope: string, remedy: string): void {
  const scopes = taken.get(owner) ?? new Set()
  if (scopes.has(scope)) throw misuse(`two limiters without a name could count each other's requests: ${remedy}`)
  taken.set(owner, scopes.add(scope))
}

/** Returns the counter of any string. */
export function counterOf(store: BasicStore, key: string): ExpiringCounter {
  // JSON escapes lone surrogates, which UTF-8 would make equal.
  const id = isText(key, keyBytesMax) ? `/${key}` : `#${sha256(new TextEncoder().encode(JSON.stringify(key)))}`
  return store.use(expiringCounter, `${serverPrefix}rate-limit${id}`)
}

/** Checks the arguments of `callee`, and returns the option `prefix`. */
export function checkedPrefix(store: BasicStore, options: { prefix?: string | undefined }, callee: string): string {
  check(`the first argument of ${callee}`, ['a store, such as node.store', (one) => hasCalls(one, ['use'])], store)
  checkOptions(options, { prefix: text }, callee)
  counterOf(store, '') // Throws if the store lacks the kind.
  const { core } = store
  // The last server of a fleet has nobody to tell of its hits, which must not fail its shutdown.
  core.attach({ close: () => core.gracefulClose?.overlook(({ name }) => name.text.includes(`${serverPrefix}rate-limit`)) })
  return options.prefix ?? ''
}

/**
 * Returns a limiter's window in whole milliseconds. Like the limiters' own stores, it accepts a
 * fraction, 0, `Infinity`, and a number as text, as it comes from an environment variable.
 */
export function windowMsOf(given: unknown, option: string): number {
  const ms = typeof given === 'string' && given.trim() !== '' ? Number(given) : given
  if (typeof ms === 'number' && ms >= 0) return Math.min(Math.max(1, Math.ceil(ms)), Number.MAX_SAFE_INTEGER)
  throw misuse(`the limiter's ${option} must be a number of milliseconds, not ${shownWrong(given)}`)
}

/** Returns undefined outside a window. */
export function hitsOf({ value, expire }: ExpiringCounter): Hits | undefined {
  return expire === null ? undefined : { totalHits: Math.max(0, value), resetTime: new Date(expire) }
}

/** Counts a hit, which begins a window of `ttlMs` if there is none. */
export function hit(counter: ExpiringCounter, ttlMs: number): Hits {
  const { value } = counter.increment(1, { ttlMs })
  // The value was negative if several hosts have refunded the same hit.
  if (value < 1) counter.increment(1 - value, { ttlMs })
  // The window may have ended since the write.
  return { totalHits: Math.max(1, value), resetTime: new Date(counter.expire ?? Date.now()) }
}

/** Takes back a hit, if there is one. */
export function refund(counter: ExpiringCounter, ttlMs: number): Hits | undefined {
  if (counter.value > 0) counter.decrement(1, { ttlMs })
  return hitsOf(counter)
}
