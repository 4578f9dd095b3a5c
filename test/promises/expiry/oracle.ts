/**
 * Says what a name with a sliding expiry must show: the same as a key of Redis, whose writes are each
 * followed by `PEXPIREAT … GT`.
 *
 * A write adds an *item*: an increment, an element, or a register's value. Only a write of a host that is
 * cut off can make the result differ from Redis, in the three ways that the guide lists:
 *
 * 1. The hosts that stay connected do not know of it. So they may show what Redis would show without it.
 * 2. It may bring back items that had expired less than 32 minutes before it was made or delivered.
 * 3. It may be lost if it has expired before it is delivered.
 */
/// <reference lib="es2025.collection" />
import { minute } from '../world/time.js'

export type Kind = 'counter' | 'set' | 'register'
export type Items = ReadonlySet<number>

/** How long hosts hold an expired value. */
export const heldMs = 32 * minute

class RedisKey {
  items = new Set<number>()
  expire = -Infinity

  read(now: number): Items {
    return now < this.expire ? this.items : new Set()
  }

  /** Returns the items, to which the caller adds. */
  write(now: number, expire: number): Set<number> {
    if (now >= this.expire) this.items = new Set()
    this.expire = Math.max(this.expire, expire)
    return this.items
  }
}

export class Oracle {
  /** Hears each write when it is made. */
  readonly #ideal = new RedisKey()
  /** Hears each write when it can reach the connected hosts. */
  readonly #connected = new RedisKey()
  /** For each item, the latest expiry under which a host has shown it. */
  readonly #shownUntil = new Map<number, number>()
  readonly #revivable = new Set<number>()

  /** Within `marginMs` of an expiry, the hosts' clocks may disagree. */
  constructor(readonly kind: Kind, private readonly marginMs: number) {}

  get expire(): number {
    return this.#ideal.expire
  }

  /** Whether the name has expired less than `ms` ago, or is about to. */
  hasJustExpired(now: number, ms = 0): boolean {
    return [this.#ideal, this.#connected].some(({ expire }) => now > expire - this.marginMs && now < expire + ms + this.marginMs)
  }

  write(item: number, now: number, expire: number): void {
    for (const key of [this.#ideal, this.#connected]) this.#add(key.write(now, expire), item)
  }

  /** `shown` is what the writer reads afterwards. Call the result when the writer connects. */
  writeOffline(item: number, now: number, expire: number, shown: Items): (deliveredAt: number) => void {
    this.#add(this.#ideal.write(now, expire), item)
    this.#allowRevival(now)
    this.#noteShown(shown, expire)
    return (deliveredAt) => {
      this.#allowRevival(deliveredAt)
      if (deliveredAt + this.marginMs >= expire) return
      const items = this.#connected.write(deliveredAt, expire)
      if (this.kind !== 'register') items.add(item)
    }
  }

  remove(items: Iterable<number>): void {
    for (const item of items) for (const key of [this.#ideal, this.#connected]) key.items.delete(item)
  }

  /** Compares what a host in sync shows. Returns the items that it lacks, and those that it must not have. */
  judge(shown: Items, now: number): { lost: Items; revived: Items } {
    const [ideal, connected] = [this.#ideal.read(now), this.#connected.read(now)]
    this.#noteShown(shown, Math.max(this.#ideal.expire, this.#connected.expire))
    const allowed = (this.kind === 'register' ? ideal.union(connected) : ideal).union(this.#revivable)
    return { lost: ideal.intersection(connected).difference(shown), revived: shown.difference(allowed) }
  }

  #add(items: Set<number>, item: number): void {
    if (this.kind === 'register') items.clear()
    items.add(item)
  }

  #noteShown(items: Items, expire: number): void {
    for (const item of items) this.#shownUntil.set(item, Math.max(expire, this.#shownUntil.get(item) ?? 0))
  }

  #allowRevival(now: number): void {
    for (const [item, until] of this.#shownUntil) if (now < until + heldMs + this.marginMs) this.#revivable.add(item)
  }
}
