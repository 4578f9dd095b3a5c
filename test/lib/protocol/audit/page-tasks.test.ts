/**
 * Tests that an audit does not freeze a page. There, `soon` is a microtask, so only a timer lets other tasks run.
 */
import test from 'tape'
import { link } from '../../../../index.js'
import type { CellChecksums } from '../../../../lib/protocol/audit/cell-checksums.js'
import { Clock } from '../../../support/clock.js'
import { slow } from '../../../support/slow.js'
import { storesAt } from '../../../support/stores.js'

test('searches a part of the names between two timers when an audit looks for a lost name', slow, (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'a', 'b')
  link(a, b)
  for (let i = 0; i < 40_000; i += 1) a.counter(`n${i}`).increment()
  clock.run(30_000)
  const checksums = a.replica.audits?.of('counter') as CellChecksums
  const [positionOf, after] = [checksums.positionOf.bind(checksums), clock.after.bind(clock)]
  const hashed = { inAll: 0, inTask: 0, most: 0 }
  checksums.positionOf = (...args) => {
    hashed.inAll += 1
    hashed.inTask += 1
    hashed.most = Math.max(hashed.most, hashed.inTask)
    return positionOf(...args)
  }
  clock.after = (ms, run) =>
    after(ms, () => {
      hashed.inTask = 0
      run()
    })
  for (const cell of b.replica.log.names.find('counter', 'n7')?.cells() ?? []) b.replica.drop(cell)
  clock.run(60_000)
  t.ok(hashed.inAll >= 40_000 && hashed.most <= 15_000, `${hashed.inAll} in all, at most ${hashed.most} in a task`)
  t.equal(b.counter('n7').value, 1)
  t.end()
})
