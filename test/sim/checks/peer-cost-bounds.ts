/**
 * Checks that the cost of a peer is bounded: ranges per author, bytes in transit, session memory.
 *
 * A session's memory may grow with the number of authors, but not with the number of updates. The
 * check inspects every chunk that arrives, and all sessions periodically.
 */
import { CounterKind, AuthorTotals } from '../../../lib/protocol/kinds/counter.js'
import { Replica } from '../../../lib/protocol/replica/replica.js'
import { deletionFactor, blockedBytesOf, weightOf } from '../../../lib/protocol/replica/quota.js'
import type { Session } from '../../../lib/protocol/sync/session.js'
import { spareFor } from '../../../lib/base/limits.js'
import { Author } from '../../../lib/protocol/log/author.js'
import { Cell } from '../../../lib/protocol/log/cells.js'
import { CellChecksums } from '../../../lib/protocol/audit/cell-checksums.js'
import type { SeqSet } from '../../../lib/protocol/log/seq-set.js'
import { Log } from '../../../lib/protocol/log/log.js'
import { Name, Names } from '../../../lib/protocol/log/names.js'
import type { SimHost } from '../../../addons/sim/host.js'
import type { SimLink } from '../../../addons/sim/link.js'
import type { Network } from '../../../addons/sim/network.js'
import { shortened, replicaOf } from '../../../addons/sim/checks/check.js'
import type { Check } from '../../../addons/sim/checks/check.js'

export type Bounds = {
  /** The `windowBytes` option of the links. */
  windowBytes?: number
  /** The maximum number of authors in a session. Set it if adversaries add their own authors. */
  authorsMax?: number
}

const lookMs = 500

/** The classes of objects that belong to the host, not to one of its sessions. */
const sharedTypes = /* @__PURE__ */ new Set<unknown>([Replica, Log, Author, Name, Names, CellChecksums, Cell])

/** Entries that a session may hold: a fixed number, plus some per author and per refusal. */
const sessionEntriesMax = 200
const authorEntriesMax = 40
const refusalEntriesMax = 2

/**
 * Remembers how many live changes each author has had at most. A peer may state a range for each
 * of them, and those ranges stay when the changes are dropped.
 */
class AuthorPeaks {
  readonly #peaks = new WeakMap<Author, number>()
  readonly #drops = new WeakMap<Replica, number>()

  look(replica: Replica): void {
    const { log } = replica
    // A change may have come and gone since the last look.
    const dropped = log.drops - (this.#drops.get(replica) ?? 0)
    this.#drops.set(replica, log.drops)
    for (const author of log.everyAuthor()) this.#peaks.set(author, Math.max(this.of(author), author.series.size + dropped))
  }

  of(author: Author): number {
    return this.#peaks.get(author) ?? author.series.size
  }
}

/** Creates the check, which watches the network from now on. */
export function bounds(network: Network, { windowBytes = 1 << 18, authorsMax }: Bounds = {}): Check {
  const faults = new Set<string>()
  const peaks = new AuthorPeaks()
  const weigh = (link: SimLink, to: SimHost): void => {
    const most = 2 * (windowBytes + replicaOf(to.store).limits.frameBytesMax)
    if (link.load > most) {
      faults.add(`more than ${most} bytes were in transit between ${link.hosts.map(({ name }) => name).join(' and ')}`)
    }
  }
  const look = (): void => {
    for (const host of network.running) for (const fault of excesses(host, authorsMax, peaks)) faults.add(fault)
  }
  const lookAgain = (): void => {
    look()
    network.clock.after(lookMs, lookAgain)
  }
  network.watch({ chunk: weigh })
  network.clock.after(lookMs, lookAgain)
  return {
    faults: () => {
      look()
      return shortened([...faults])
    }
  }
}

/** Whether a store holds a marker, a removal, a clear, or a counter's cell that may be a reset's. */
function holdsDeletion(replica: Replica): boolean {
  return [...replica.log.cells()].some(({ name, part, body }) => {
    const kind = replica.kind(name.kind)
    if (kind instanceof CounterKind) return body instanceof AuthorTotals
    return kind.reduces?.(name, { part, body, before: undefined }) ?? kind.removes?.(body) === true
  })
}

function excesses({ name, store }: SimHost, authorsMax: number | undefined, peaks: AuthorPeaks): string[] {
  const replica = replicaOf(store)
  const { limits, log, sessions } = replica
  const faults: string[] = []
  const look = (what: string, count: number, max: number): void => {
    if (count > max) faults.push(`${name} holds more than ${max} ${what}`)
  }
  /** Looks at a quota, which is `deletedMax` in a store that has deleted something. */
  const lookAtQuota = (what: string, count: number, max: number, deletedMax: number): void =>
    look(what, count, count > max && holdsDeletion(replica) ? Math.max(max, deletedMax) : max)
  const [cellsMax, bytesMax] = [deletionFactor * limits.cellsMax, deletionFactor * limits.bytesMax]
  lookAtQuota('cells', log.size, limits.cellsMax + spareFor(limits.cellsMax), cellsMax)
  const { quota } = replica
  lookAtQuota('bytes', quota.bytes, limits.bytesMax + spareFor(limits.bytesMax), bytesMax)
  for (const author of log.everyAuthor()) {
    lookAtQuota(`bytes of ${author.id}`, author.bytes, limits.authorBytesMax + spareFor(limits.authorBytesMax), bytesMax)
  }
  const { counted, held } = recount(replica)
  if (counted !== held) faults.push(`${name} counts ${counted} bytes and holds ${held}`)
  lookAtQuota('authors', log.authorsSize, limits.authorsMax, limits.authorsMax + spareFor(limits.authorsMax))
  const rangesOf = (held: SeqSet, more = 0): void => look('ranges of an author', held.ranges().length, limits.rangesMax + more)
  for (const { held } of log.everyAuthor()) rangesOf(held)
  peaks.look(replica)
  for (const session of sessions) {
    for (const [author, held] of session.peer?.vector ?? []) rangesOf(held, peaks.of(author))
    const most = sessionEntriesMax + authorEntriesMax * (authorsMax ?? log.authorsSize) + refusalEntriesMax * limits.refusalsMax
    look(`entries in a session with ${session.name}`, entriesIn(session), most)
  }
  return faults
}

/** Returns the quota's running total of bytes (`counted`) and a fresh count of the log (`held`). */
export function recount(replica: Replica): { counted: number; held: number } {
  const { log, quota } = replica
  let held = 0
  for (const change of log.cells()) held += weightOf(replica.kind(change.name.kind), change)
  for (const name of log.names) if (quota.isBlocked(name)) held += blockedBytesOf(name.text)
  return { counted: quota.bytes, held }
}

/** Counts the entries of a session's maps, sets and arrays. Skips objects that sessions share. */
export function entriesIn(session: Session): number {
  const seen = new Set<object>([session])
  const see = (part: unknown): void => {
    if (typeof part === 'object' && part !== null && !sharedTypes.has(part.constructor)) seen.add(part)
  }
  let count = 0
  for (const thing of seen) {
    if (thing instanceof Map || thing instanceof Set) {
      count += thing.size
      if (thing.size === 0) continue
      for (const key of thing.keys()) see(key)
      if (thing instanceof Map) { for (const value of thing.values()) see(value) }
    } else if (Array.isArray(thing)) {
      count += thing.length
      for (const part of thing) see(part)
    } else {
      // `Object.values` takes several times as long.
      for (const key in thing) see((thing as Record<string, unknown>)[key])
    }
  }
  return count
}
