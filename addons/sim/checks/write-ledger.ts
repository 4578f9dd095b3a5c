/**
 * Records all writes, and which writes of crashed hosts were acknowledged.
 *
 * Create the ledger before the first write.
 */
import type { Json } from '../../../lib/base/json.js'
import type { Expire } from '../../../lib/protocol/log/expire-time.js'
import type { SimHost } from '../host.js'
import type { Network } from '../network.js'
import { replicaOf, keyOf } from './check.js'
import type { Place } from './check.js'

/** One write of one author to one of its cells. */
export type LedgerEntry = Place & { part: string; seq: number; body: Json; expire: Expire }

/** A write that the peer `by` had acknowledged before its author crashed. */
export type Receipt = { entry: LedgerEntry; by: string }

export class WriteLedger {
  /** All writes in order, by author and cell. */
  readonly written = new Map<string, Map<string, LedgerEntry[]>>()
  readonly receipts: Receipt[] = []
  private readonly mortal = new Set<string>()

  constructor(network: Network) {
    network.watch({
      change: (_, { author, kind, name, part, seq, body, expire }, from) => {
        if (from === null) this.write({ author, kind, name, part, seq, body, expire: expire === 'never' ? 0 : expire })
      },
      crash: (host) => this.receive(host)
    })
  }

  /** Returns the writes of an author to one cell. */
  entries({ author, ...place }: Place & { part: string }): readonly LedgerEntry[] {
    return this.written.get(author)?.get(keyOf({ author, ...place })) ?? []
  }

  /** Whether any write has set an expiry for the name. */
  isMortal({ kind, name }: Place): boolean {
    return this.mortal.has(JSON.stringify([kind, name]))
  }

  /** Returns the last write to each cell of an author. */
  latest(author: string): LedgerEntry[] {
    return [...(this.written.get(author)?.values() ?? [])].map((entries) => entries.at(-1) as LedgerEntry)
  }

  private write(entry: LedgerEntry): void {
    const cells = this.written.get(entry.author) ?? new Map<string, LedgerEntry[]>()
    this.written.set(entry.author, cells)
    if (entry.expire !== null) this.mortal.add(JSON.stringify([entry.kind, entry.name]))
    const key = keyOf(entry)
    const entries = cells.get(key)
    if (entries === undefined) cells.set(key, [entry])
    else entries.push(entry)
  }

  /**
   * Records the acknowledgements that a crashing host has received.
   *
   * Only real links count. Their stream's `id` is the name of the host at the other end.
   */
  private receive({ store }: SimHost): void {
    const { own, sessions } = replicaOf(store)
    for (const { peer, options } of sessions) {
      const held = peer?.held(own)
      if (peer === null || held === undefined || options.id !== peer.host) continue
      for (const entries of this.written.get(own.id)?.values() ?? []) {
        const entry = entries.findLast(({ seq }) => held.covers(seq))
        if (entry !== undefined) this.receipts.push({ entry, by: `${peer.host}~${peer.life}` })
      }
    }
  }
}
