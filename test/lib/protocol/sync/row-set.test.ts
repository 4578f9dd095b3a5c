/**
 * Tests the set of owed rows against a plain `Set`.
 */
import test from 'tape'
import { RowSet } from '../../../../lib/protocol/sync/backlog/row-set.js'
import { Chance } from '../../../../addons/sim/chance.js'

test('yields each row once when rows are added and deleted while it drains', (t) => {
  for (const first of [0, 2 ** 31 - 50]) {
    const [chance, rows, model] = [new Chance(1), new RowSet(), new Set<number>()]
    const drained = rows.drain()
    let faults = 0
    for (let step = 0; step < 20_000; step += 1) {
      const [row, dice] = [first + Math.floor(100 * chance.next()), chance.next()]
      if (dice < 0.4 && step < 19_000) { for (const set of [rows, model]) set.add(row) }
      else if (dice < 0.6) { for (const set of [rows, model]) set.delete(row) }
      else if (model.size > 0 && !model.delete(drained.next().value as number)) faults += 1
      if (rows.size !== model.size || rows.has(row) !== model.has(row)) faults += 1
    }
    t.deepEqual([faults, rows.size], [0, 0])
  }
  t.end()
})
