/**
 * Checks that each host at rest equals a new store that merges all hosts' changes, in any order.
 *
 * The agreement check alone does not show this: all hosts might lack a change that only one ever
 * had. If two changes share a sequence number, the merge picks the same one as an audit.
 */
import { canonical } from '../../../lib/protocol/kinds/content-hash.js'
import { Conflicts } from '../../../lib/protocol/replica/conflict.js'
import { createStore } from '../../../lib/host/store/store.js'
import type { Store } from '../../../lib/host/store/store.js'
import { VirtualClock } from '../../../addons/sim/clock.js'
import type { SimHost } from '../../../addons/sim/host.js'
import type { Network } from '../../../addons/sim/network.js'
import { cellsOf, GroupExpiries, shortened, replicaOf, groupsOf, none } from '../../../addons/sim/checks/check.js'
import type { Cell, Check, Sparing } from '../../../addons/sim/checks/check.js'

export function merge(network: Network, spares: Sparing = none): Check {
  return { faults: () => shortened(groupsOf(network).flatMap((group) => differences(group, spares))) }
}

function differences(group: readonly SimHost[], spares: Sparing): string[] {
  const ends = new GroupExpiries(group)
  const isJudged = (cell: Cell): boolean => !ends.mayBeDropping(cell) && !spares(cell)
  const logs = group.map(({ store }) => [...cellsOf(store).values()].sort((a, b) => a.seq - b.seq))
  const faults: string[] = []
  for (const order of [logs, logs.map((cells) => [...cells].reverse()).reverse()]) {
    const merged = cellsOf(mergedOf(group, order.flat()))
    for (const { name, store } of group) {
      const held = cellsOf(store)
      for (const [key, cell] of merged) {
        const there = held.get(key)
        if (isJudged(cell) && describeCell(there) !== describeCell(cell)) {
          faults.push(`a merge holds ${describeCell(cell)} at ${key}, ${name} ${describeCell(there)}`)
        }
      }
      for (const [key, cell] of held) {
        if (isJudged(cell) && !merged.has(key)) faults.push(`${name} holds seq ${cell.seq} at ${key}, a merge nothing`)
      }
    }
  }
  return [...new Set(faults)]
}

function describeCell(cell: Cell | undefined): string {
  return cell === undefined ? 'nothing' : `seq ${cell.seq}, ${canonical(cell.body)}`
}

/** Returns a new store that has merged `cells`. Its clock equals the latest clock of the group. */
function mergedOf(group: readonly SimHost[], cells: readonly Cell[]): Store {
  const now = Math.max(...group.map((host) => host.now))
  const { limits, net } = replicaOf((group[0] as SimHost).store)
  const store = createStore({
    host: 'merge',
    time: new VirtualClock(),
    now: () => now,
    random: () => 0.5,
    limits,
    net: net ?? undefined,
    kinds: (group[0] as SimHost).core.kinds.added
  })
  const replica = replicaOf(store)
  const repairs = new Conflicts(replica)
  for (const { author, seq, kind, name, part, expire, until, body } of cells) {
    const known = replica.log.meet(author)
    if (known === null) continue
    replica.learn({
      author: known,
      seq,
      kind: replica.kind(kind),
      text: name,
      part,
      expire,
      known: until,
      body,
      from: 0,
      repairs,
      permit: null
    })
  }
  return store
}
