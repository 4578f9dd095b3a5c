/**
 * Checks that each counter at rest is the sum of all surviving increments.
 *
 * The share of a running host must be its last write. The share of a crashed host must be one that
 * it really wrote. That share must not be older than the last one that a running host acknowledged.
 *
 * Names with an expiry are skipped; expiry.ts checks them.
 */
import type { Json } from '../../../lib/base/json.js'
import type { SimHost } from '../host.js'
import type { Network } from '../network.js'
import { valueOf } from './agreement.js'
import { cellsOf, shortened, replicaOf, groupsOf, keyOf, none } from './check.js'
import type { Cell, Check, Place, Sparing } from './check.js'
import type { WriteLedger } from './write-ledger.js'

const counters = ['counter', 'counter:bigint']

export function sums(network: Network, ledger: WriteLedger, spares: Sparing = none): Check {
  const judged = (place: Place): boolean => counters.includes(place.kind) && !ledger.isMortal(place) && !spares(place)
  return {
    faults: () =>
      shortened(
        groupsOf(network).flatMap((group) => group.flatMap((host) => [
          ...lacking(host, group, ledger, judged),
          ...invented(host, ledger, judged),
          ...miscounted(host, judged)
        ]))
      )
  }
}

/** Describes the shares that are missing or too old. */
function lacking(host: SimHost, group: readonly SimHost[], ledger: WriteLedger, judged: (place: Place) => boolean): string[] {
  const cells = cellsOf(host.store)
  const faults: string[] = []
  const look = (place: Place & { part: string }, seq: number, why: string): void => {
    const held = cells.get(keyOf(place))
    if (!judged(place) || (held !== undefined && held.seq >= seq)) return
    const found = held === undefined ? 'nothing' : `seq ${held.seq}`
    faults.push(`${why} of ${place.author} on ${place.name}, but ${host.name} holds ${found}`)
  }
  const authors = new Set(group.map(({ store }) => replicaOf(store).own.id))
  for (const author of authors) for (const entry of ledger.latest(author)) look(entry, entry.seq, `seq ${entry.seq} is the last`)
  for (const { entry, by } of ledger.receipts) {
    if (authors.has(by)) look(entry, entry.seq, `${by} had acknowledged seq ${entry.seq}`)
  }
  return faults
}

/** Describes the shares that their authors never wrote. */
function invented({ name: host, store }: SimHost, ledger: WriteLedger, judged: (place: Place) => boolean): string[] {
  const isReal = (cell: Cell): boolean => {
    return ledger.entries(cell).some(({ seq, body }) => seq === cell.seq && JSON.stringify(body) === JSON.stringify(cell.body))
  }
  return [...cellsOf(store).values()].filter((cell) => judged(cell) && !isReal(cell)).map(({ author, name, seq, body }) => {
    return `${host} holds ${JSON.stringify(body)} of seq ${seq} of ${author} on ${name}, which was never written`
  })
}

/** Describes the counters whose value is not the sum of their shares. After a reset or a deletion, it need not be. */
function miscounted({ name: host, store }: SimHost, judged: (place: Place) => boolean): string[] {
  const shares = new Map<string, [plus: Json, minus: Json][]>()
  for (const { kind, name, body } of cellsOf(store).values()) {
    const key = JSON.stringify([kind, name])
    shares.set(key, [...(shares.get(key) ?? []), body as [Json, Json]])
  }
  const faults: string[] = []
  for (const { kind, name } of store.names()) {
    if (!judged({ author: '', kind, name }) || replicaOf(store).log.names.find(kind, name)?.markers !== undefined) continue
    const sum = (shares.get(JSON.stringify([kind, name])) ?? [])
      .reduce((total, [plus, minus]) => total + bigintOf(plus) - bigintOf(minus), 0n)
    const value = String(valueOf(store, kind, name))
    if (value !== String(kind === 'counter' ? Number(sum) : sum)) {
      faults.push(`the shares of ${name} at ${host} add up to ${sum}, but the counter reads ${value}`)
    }
  }
  return faults
}

function bigintOf(share: Json): bigint {
  return BigInt(share as string | number)
}
