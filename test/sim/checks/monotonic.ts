/**
 * Checks that the cells of a running store are monotonic.
 *
 * A cell's sequence number must rise. An author's totals of increments and decrements must not
 * shrink.
 *
 * A name that was dropped and created again counts as another name. Its counters start at zero.
 * They can also return in full, if a disconnected host had extended the name.
 * So can a cell of a dropped use, because a late write may join that use to the next one.
 */
import type { Json } from '../../../lib/base/json.js'
import type { ChangeView } from '../../../lib/host/core/change-view.js'
import { outlasts } from '../../../lib/protocol/log/uses.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'
import type { SimHost } from '../../../addons/sim/host.js'
import type { Network } from '../../../addons/sim/network.js'
import { shortened, replicaOf, keyOf, none } from '../../../addons/sim/checks/check.js'
import type { Check, Sparing } from '../../../addons/sim/checks/check.js'

/** The last state of a cell. `id` identifies its name. `isExpired` means that the host has dropped it with its use. */
type Seen = { id: number | null; seq: number; shares: bigint[]; isExpired?: true }

/** Creates the check, which watches the network from now on. */
export function rising(network: Network, spares: Sparing = none): Check {
  const lives = new WeakMap<object, Map<string, Seen>>()
  const faults: string[] = []
  const take = (host: SimHost, change: ChangeView): void => {
    if (spares(change)) return
    const cells = lives.get(host.store) ?? watchDrops(replicaOf(host.store))
    lives.set(host.store, cells)
    const key = keyOf(change)
    const before = cells.get(key)
    const now = seen(host, change)
    cells.set(key, now)
    if (before === undefined) return
    const again = now.seq === before.seq && (now.id !== before.id || before.isExpired === true)
    if (now.seq <= before.seq && !again) faults.push(`${host.name} held seq ${before.seq} at ${key}, then seq ${now.seq}`)
    if (now.id !== before.id) return
    if (now.shares.some((share, i) => share < (before.shares[i] as bigint))) {
      faults.push(`${host.name} held ${before.shares.join()} at ${key}, then ${now.shares.join()}`)
    }
  }
  network.watch({ change: take })
  return { faults: () => shortened(faults) }
}

/** Returns an empty list of a store's cells. Those that the store drops with an ended use are marked in it. */
function watchDrops(replica: Replica): Map<string, Seen> {
  const cells = new Map<string, Seen>()
  const drop = replica.drop.bind(replica)
  replica.drop = (cell, isExpired) => {
    const { author, name, part } = cell
    if (isExpired === true && name.expiry?.uses != null && !outlasts(cell, replica.clock())) {
      const last = cells.get(keyOf({ author: author.id, kind: name.kind, name: name.text, part }))
      if (last !== undefined) last.isExpired = true
    }
    drop(cell, isExpired)
  }
  return cells
}

function seen({ store }: SimHost, { kind, name, seq, body }: ChangeView): Seen {
  const isCounter = kind === 'counter' || kind === 'counter:bigint'
  const shares = isCounter ? (body as Json[]).map((share) => BigInt(share as string | number)) : []
  return { id: replicaOf(store).log.names.find(kind, name)?.id ?? null, seq, shares }
}
