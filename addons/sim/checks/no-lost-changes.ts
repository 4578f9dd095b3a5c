/**
 * Checks that no confirmed change is lost.
 *
 * At rest, each connected host must hold all changes of running hosts. It must also hold the
 * changes of crashed hosts that a peer had acknowledged. A newer change of the same cell counts.
 *
 * Registers, sets and distinct counts may hold less: a change can supersede another cell, even at its author.
 */
import type { SimHost } from '../host.js'
import type { Network } from '../network.js'
import { cellsOf, GroupExpiries, shortened, replicaOf, groupsOf, keyOf, none } from './check.js'
import type { Cell, Check, Sparing } from './check.js'
import type { LedgerEntry, WriteLedger } from './write-ledger.js'

/** Kinds in which a change can supersede other cells. */
const supersedingKinds: ReadonlySet<string> = new Set(['set', 'distinct', '-register'])

export function kept(network: Network, ledger: WriteLedger, spares: Sparing = none): Check {
  return { faults: () => shortened(groupsOf(network).flatMap((group) => lost(group, ledger, spares))) }
}

function lost(group: readonly SimHost[], ledger: WriteLedger, spares: Sparing): string[] {
  const ends = new GroupExpiries(group)
  const held = new Map(group.map((host) => [host, cellsOf(host.store)]))
  const authors = new Set(group.map(({ store }) => replicaOf(store).own.id))
  const owed = [
    ...[...authors].flatMap((author) => ledger.latest(author).map((entry) => ({ entry, by: author }))),
    ...ledger.receipts.filter(({ by }) => authors.has(by))
  ]
  const faults = new Set<string>()
  for (const { entry, by } of owed) {
    if (spares(entry) || (ledger.isMortal(entry) && (ends.mayHaveExpired(entry) || isGone(entry, held)))) continue
    for (const [{ name }, cells] of held) {
      const there = cells.get(keyOf(entry))
      if (there !== undefined ? there.seq >= entry.seq : maySupersede(entry, cells) && isGone(entry, held)) continue
      const found = there === undefined ? 'nothing' : `seq ${there.seq}`
      faults.add(`${by} holds seq ${entry.seq} of ${entry.author} at ${entry.name}, but ${name} holds ${found}`)
    }
  }
  return [...faults]
}

/** Whether one of a host's cells may stand for a write. In a register, that must be a write that is no earlier. */
function maySupersede({ kind, name, body }: LedgerEntry, cells: Map<string, Cell>): boolean {
  if (kind !== 'register') return supersedingKinds.has(kind)
  const stampOf = (one: unknown): number => (one as [number])[0]
  return [...cells.values()].some((cell) => cell.kind === kind && cell.name === name && stampOf(cell.body) >= stampOf(body))
}

/** Whether all hosts have dropped a cell. */
function isGone(entry: LedgerEntry, held: Map<SimHost, Map<string, Cell>>): boolean {
  return [...held.values()].every((cells) => !cells.has(keyOf(entry)))
}
