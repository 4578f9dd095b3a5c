/**
 * Tests that a deletion lasts as long as its name.
 */
import test from 'tape'
import { link } from '../../../../index.js'
import { Clock } from '../../../support/clock.js'
import { storeAt } from '../../../support/stores.js'

const limits = { graceMs: 1_000, skewMsMax: 1_000 }

for (const isExtended of [false, true]) {
  test(`hides a deleted counter to its end, and then frees its cells, when it is ${isExtended ? '' : 'not '}extended`, (t) => {
    const clock = new Clock()
    const [a, b] = [storeAt(clock, 'a', { limits }), storeAt(clock, 'b', { limits })]
    const read = (): unknown => [a, b].map((store) => [store.counter('n').value, store.statistics().cells])
    link(a, b)
    b.counter('n').increment(10, { expire: clock.date() + 5_000 })
    clock.run(100)
    a.delete({ kind: 'counter', name: 'n' })
    clock.run(100)
    b.counter('n').increment(1, isExtended ? { expire: clock.date() + 60_000 } : {})
    clock.run(isExtended ? 59_000 : 4_000)
    t.deepEqual(read(), [[1, 3], [1, 3]])
    clock.run(20_000)
    t.deepEqual(read(), [[0, 0], [0, 0]])
    t.end()
  })
}
