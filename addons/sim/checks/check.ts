/**
 * Defines `Check` and the queries that all checks share.
 *
 * The queries find the connected hosts, the cells of a host, and names near their expiry.
 */
import { endOfUse } from '../../../lib/protocol/log/uses.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'
import { eventKind } from '../../../lib/protocol/kinds/event.js'
import type { Json } from '../../../lib/base/json.js'
import type { Change } from '../../../lib/protocol/log/change.js'
import { latest, momentOf } from '../../../lib/protocol/log/expire-time.js'
import type { Expire } from '../../../lib/protocol/log/expire-time.js'
import type { Store } from '../../../lib/host/store/store.js'
import type { SimHost } from '../host.js'
import type { Network } from '../network.js'

/** An invariant of a simulated network. */
export interface Check {
  /** Returns one sentence for each violation, or an empty array. */
  faults(): string[]
}

/** The author, kind and name of a change. */
export type Place = { author: string; kind: string; name: string }

/**
 * Returns true for places that a check must skip, because a test damaged them on purpose.
 *
 * State the reason where you define such a function.
 */
export type Sparing = (place: Place) => boolean

/** One cell of a host. `until` is the name's expiry as known to that host, and `useEnd` is `useEndOf` there. */
export type Cell = Place & { part: string; seq: number; body: Json; expire: Expire; until: Expire; useEnd: Expire }

/** The default: no place is skipped. */
export const none: Sparing = () => false

/**
 * Returns the private replica of a store.
 *
 * Checks need state that the public API hides: ranges, sessions and the peers' version vectors.
 */
export function replicaOf(store: Store): Replica {
  return store['replica']
}

/** Returns a key that identifies a cell within a store. */
export function keyOf({ author, kind, name, part }: Place & { part: string }): string {
  return JSON.stringify([author, kind, name, part])
}

/** Returns a store's cells by key. Omits events, because each host drops them at its own time. */
export function cellsOf(store: Store): Map<string, Cell> {
  const replica = replicaOf(store)
  const cells = new Map<string, Cell>()
  for (const change of replica.log.cells()) {
    if (change.name.kind === eventKind) continue
    const cell = cellOf(replica, change)
    cells.set(keyOf(cell), cell)
  }
  return cells
}

/** The end of the use that a cell or a quote belongs to. Hosts drop each ended use as they drop an expired name. */
export function useEndOf({ lifetimes }: Replica, change: Change): Expire {
  const { name } = change
  return endOfUse(name.twin?.markers === undefined ? name : name.twin, lifetimes.startOf(change))
}

function cellOf(replica: Replica, change: Change): Cell {
  const { author, name, part, seq, body, expire } = change
  const [until, encoded] = [name.expiry?.expire ?? null, replica.kind(name.kind).encode(body, part)]
  return {
    author: author.id,
    kind: name.kind,
    name: name.text,
    part,
    seq,
    expire,
    until,
    useEnd: useEndOf(replica, change),
    body: encoded
  }
}

/** Groups the running hosts that are connected by links that are up and carry changes both ways. */
export function groupsOf(network: Network): SimHost[][] {
  const group = new Map(network.running.map((host) => [host, new Set([host])]))
  for (const { hosts: [first, second], up } of network.links) {
    const [left, right] = [group.get(first), group.get(second)]
    if (!up || left === undefined || right === undefined || left === right || !isTwoWay(first, second)) continue
    for (const host of right) group.set(host, left.add(host))
  }
  return [...new Set(group.values())].map((hosts) => [...hosts])
}

function isTwoWay(first: SimHost, second: SimHost): boolean {
  for (const { peer, sends, receives } of replicaOf(first.store).sessions) {
    if (peer?.host === second.name && sends && receives) return true
  }
  return false
}

/** The latest expiry of each name that any host of a group knows. */
export class GroupExpiries {
  private readonly until = new Map<string, Expire>()

  constructor(private readonly hosts: readonly SimHost[]) {
    for (const { store } of hosts) {
      const { log } = replicaOf(store)
      for (const { kind, text, expiry } of log.names) {
        const key = JSON.stringify([kind, text])
        if (expiry !== null) this.until.set(key, latest(this.until.get(key) ?? null, expiry.expire))
      }
    }
  }

  /** Whether a name has expired, or is about to, by any clock of the group. */
  mayHaveExpired(place: Place): boolean {
    return this.oldest(this.expiryOf(place)) > -slackMs
  }

  /** Whether a name may be live at one host and expired at another, because their clocks differ. */
  mayReadDifferently(place: Place): boolean {
    const end = this.expiryOf(place)
    return this.oldest(end) > -slackMs && this.youngest(end) < slackMs
  }

  /** Whether one host may have dropped a cell, or allowed the reuse of its name, while another has not. */
  mayBeDropping(cell: Cell): boolean {
    const { graceMs, skewMsMax } = this.limits
    const keptMs = 2 * graceMs + skewMsMax
    return [this.expiryOf(cell), momentOf(cell.useEnd)].some((end) =>
      this.oldest(end) > keptMs - slackMs && this.youngest(end) < keptMs + 2 * skewMsMax + slackMs
    )
  }

  private get limits(): { graceMs: number; skewMsMax: number } {
    return replicaOf((this.hosts[0] as SimHost).store).limits
  }

  private oldest(end: number): number {
    return Math.max(...this.hosts.map(({ now }) => now)) - end
  }

  private youngest(end: number): number {
    return Math.min(...this.hosts.map(({ now }) => now)) - end
  }

  private expiryOf({ kind, name }: Place): number {
    return momentOf(this.until.get(JSON.stringify([kind, name])) ?? null)
  }
}

/** Tolerance for a late sweep, or for a new expiry that is still in transit. */
const slackMs = 100

/** The maximum number of violations that a check lists. */
const listedMax = 10

/** Shortens a long list of violations, and appends how many were left out. */
export function shortened(faults: readonly string[]): string[] {
  if (faults.length <= listedMax) return [...faults]
  return [...faults.slice(0, listedMax), `and ${faults.length - listedMax} more like these`]
}
