/**
 * Tracks the requests that allow a host to send a change back to the peer that it came from.
 *
 * A request is an `ask` or an audit message. Each request allows each matching change once.
 */
import { latest, momentOf } from '../../../lib/protocol/log/expire-time.js'
import type { Expire } from '../../../lib/protocol/log/expire-time.js'
import { hashFrom, seedOf } from '../../../lib/protocol/log/hash-lanes.js'
import { bucketOf } from '../../../lib/protocol/audit/hash-tree.js'
import type { Ask, Audit } from '../../../lib/protocol/wire/message.js'
import type { WireChange } from '../../../addons/sim/adversaries/message-reader.js'

/** If an audit reports this many differences without naming them, the host sends all changes. */
const hugeMin = 32

/** Whether a request covers a change. */
type Matcher = (change: WireChange) => boolean

export class EchoRequests {
  private readonly requests: { matches: Matcher; used: Set<string> }[] = []

  /** Records an `ask` of the peer: for changes above a version vector, and for whole names. */
  noteAsk({ w, d = {}, n = [] }: Ask, authorOf: (key: string) => string): void {
    const asked = new Map(Object.entries(w).map(([key, have]) => [authorOf(key), { have, ranges: d[key] ?? [] }]))
    const names = new Set(n.map(([kind, name]) => JSON.stringify([kind, name])))
    this.add(({ author, seq, kind, name }) => {
      const from = asked.get(author)
      if (from !== undefined && seq > from.have && !from.ranges.some(([first, last]) => seq >= first && seq <= last)) return true
      return names.has(JSON.stringify([kind, name]))
    })
  }

  /**
   * Records an audit message of the peer. `brought` has the changes that came from the peer so far.
   */
  noteAuditReceived(audit: Audit, spanMs: number, brought: ReadonlyMap<string, unknown>): void {
    const { p = [], x } = audit
    for (const [address] of p) this.add((change) => isBelow(address, change, spanMs))
    if (x === 'all') this.allowAll(brought)
    if (x === 'ends') this.add(({ expire }) => momentOf(latestExpiryOf(expire)) !== Infinity)
  }

  /**
   * Records an audit message to the peer. A host sends its cells where it requests the peer's, and
   * all its changes if half of the tree differs.
   */
  noteAuditSent({ d = 0, n, p, x }: Audit, spanMs: number, brought: ReadonlyMap<string, unknown>): void {
    for (const [address] of p ?? []) this.add((change) => isBelow(address, change, spanMs))
    if (d >= hugeMin && n === undefined && p === undefined && x === undefined) this.allowAll(brought)
  }

  /** Whether a request allows this change to go back. If so, uses up that permission. */
  consume(change: WireChange): boolean {
    const key = `${change.author} ${change.seq}`
    const request = this.requests.find(({ matches, used }) => !used.has(key) && matches(change))
    request?.used.add(key)
    return request !== undefined
  }

  private allowAll(brought: ReadonlyMap<string, unknown>): void {
    const keys = new Set(brought.keys())
    this.add(({ author, seq }) => keys.has(`${author} ${seq}`))
  }

  private add(matches: Matcher): void {
    this.requests.push({ matches, used: new Set() })
  }
}

/** Returns the latest expiry of its name that a change carries on the wire. */
export function latestExpiryOf(expire: WireChange['expire']): Expire {
  return Array.isArray(expire) ? latest(expire[0], expire[1]) : expire
}

/** Whether a change is in a bucket or a span. Any change of a name can carry an expiry in the name's bucket. */
function isBelow(address: string, { kind, name, part, expire }: WireChange, spanMs: number): boolean {
  const end = momentOf(latestExpiryOf(expire))
  if (end !== Infinity) return address === `${Math.floor(end / spanMs)}.`
  const position = hashFrom(seedOf(kind), name)
  return address === bucketOf(position) || address === bucketOf(hashFrom(position, part))
}
