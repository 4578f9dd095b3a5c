/**
 * Says what a name with a sliding expiry must show: the same as a key of one Redis that hears each write when it is
 * made, followed by `PEXPIREAT … GT`. A write adds an *item*: an increment, an element, or a register's value.
 *
 * There is one excuse, which the guide states under "Expiry and partitions". A host may forget a write once the
 * write has been expired there for 30 minutes, or its value has since started from empty three times. The write
 * counts until every host that has received it has forgotten it, and any of them gives it back to the others.
 *
 * A removal takes away what its host shows. `clear` and `store.delete` may also take what their host has received,
 * but sees expired.
 */
/// <reference lib="es2025.collection" />
import { minute } from '../world/time.js'

export type Kind = 'counter' | 'set' | 'register'
export type Items = ReadonlySet<number>

const rememberedMs = 30 * minute
const restartsMax = 3

type Write = {
  at: number
  expire: number | null
  /** Null for a removal. */
  item: number | null
  /** The hosts that have received it, and must still remember it. */
  holders: Set<string>
  removedBy: Write[]
  mayBeCleared: boolean
}

/** The writes between two starts from empty. */
type Use = { expire: number | null; writes: Write[] }

export class Oracle {
  readonly #writes: Write[] = []

  /** Within `marginMs` of an instant, the hosts' clocks may disagree about it. */
  constructor(readonly kind: Kind, private readonly marginMs: number) {}

  /** The latest expiry that any host has set. */
  get expire(): number | null {
    return usesOf(this.#writes).at(-1)?.expire ?? null
  }

  /** Whether some host may see the name expire about now. */
  isNearExpiry(now: number): boolean {
    return this.#writes.some(({ expire }) => expire !== null && Math.abs(now - expire) < this.marginMs)
  }

  /** Whether the clocks tell which side of each expiry a write is on, and which write of a register is the last. */
  canJudgeWrite(now: number): boolean {
    const lastAt = this.kind === 'register' ? this.#writes.at(-1)?.at : undefined
    return !this.isNearExpiry(now) && (lastAt === undefined || now - lastAt > 2 * this.marginMs)
  }

  add(host: string, now: number, item: number, expire: number | null): void {
    this.#write(host, now, item, expire, new Set())
  }

  /** A removal repeats the expiry that its host knows. */
  remove(host: string, now: number, items: Items): void {
    if (items.size > 0) this.#write(host, now, null, this.#expireAt(host), items)
  }

  clear(host: string, now: number, shown: Items): void {
    for (const write of this.#heldBy(host)) write.mayBeCleared = true
    this.remove(host, now, shown)
  }

  /** Empties a register, even if its host sees no value. It wins against the earlier writes that its host lacks. */
  overwrite(host: string, now: number): void {
    this.#write(host, now, null, this.#expireAt(host), new Set())
  }

  /** Lets connected hosts receive each other's writes. */
  share(hosts: readonly string[]): void {
    for (const write of this.#writes) {
      if (hosts.some((host) => write.holders.has(host))) write.holders = write.holders.union(new Set(hosts))
    }
  }

  /** Whether a host lacks a write that one of the others holds. */
  lacksAny(host: string, others: readonly string[]): boolean {
    return this.#writes.some(({ holders }) => !holders.has(host) && others.some((other) => holders.has(other)))
  }

  /** Applies the excuse. Call it before a host writes or receives anything. */
  forget(host: string, now: number): void {
    const uses = usesOf(this.#heldBy(host))
    const forgotten = uses.filter(({ expire }, i) => i < uses.length - restartsMax || now >= (expire ?? Infinity) + rememberedMs)
    for (const { holders } of forgotten.flatMap(({ writes }) => writes)) holders.delete(host)
  }

  /** Compares what a host shows. Returns the items that it lacks, the expired ones, and those that it knows to be removed. */
  judge(host: string, now: number, shown: Items): { lost: Items; revived: Items; unremoved: Items } {
    const [live, liveHere] = [liveIn(this.#writes, now), liveIn(this.#heldBy(host), now)]
    const required = itemsOf(liveHere.filter(({ removedBy, mayBeCleared }) => removedBy.length === 0 && !mayBeCleared))
    const removed = itemsOf(this.#writes.filter(({ removedBy }) => removedBy.some(({ holders }) => holders.has(host))))
    return {
      lost: required.intersection(itemsOf(live)).difference(shown),
      revived: shown.difference(itemsOf([...live, ...liveHere])),
      unremoved: shown.intersection(removed)
    }
  }

  /** Each write of a register replaces all earlier ones, also those that its host has not received. */
  #write(host: string, at: number, item: number | null, expire: number | null, removed: Items): void {
    const write: Write = { at, expire, item, holders: new Set([host]), removedBy: [], mayBeCleared: false }
    for (const earlier of this.#writes)
      if (this.kind === 'register' || (earlier.item !== null && removed.has(earlier.item))) earlier.removedBy.push(write)
    this.#writes.push(write)
  }

  #expireAt(host: string): number | null {
    return usesOf(this.#heldBy(host)).at(-1)?.expire ?? this.expire
  }

  #heldBy(host: string): Write[] {
    return this.#writes.filter(({ holders }) => holders.has(host))
  }
}

/** Plays writes on one key of Redis. */
function usesOf(writes: readonly Write[]): Use[] {
  const uses: Use[] = []
  for (const write of writes) {
    let use = uses.at(-1)
    if (use === undefined || write.at >= (use.expire ?? Infinity)) uses.push(use = { expire: null, writes: [] })
    use.writes.push(write)
    if (write.expire !== null) use.expire = Math.max(use.expire ?? 0, write.expire)
  }
  return uses
}

function liveIn(writes: readonly Write[], now: number): Write[] {
  const last = usesOf(writes).at(-1)
  return last !== undefined && now < (last.expire ?? Infinity) ? last.writes : []
}

function itemsOf(writes: readonly Write[]): Items {
  return new Set(writes.flatMap(({ item }) => item ?? []))
}
