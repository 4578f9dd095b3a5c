/**
 * Tests what a host writes when it deletes a name that it has deleted before.
 */
import test from 'tape'
import type { Store } from '../../../../index.js'
import { replicaOf } from '../../../../addons/sim/checks/check.js'
import { Clock } from '../../../support/clock.js'
import { storeAt } from '../../../support/stores.js'

const writes = {
  counter: (store: Store, n: number) => store.counter('x').increment(n).value,
  register: (store: Store, n: number) => (store.register('x').write(n), store.register('x').value),
  set: (store: Store, n: number) => (store.set('x').add(String(n)), Number(store.set('x').values().join()))
}

for (const [kind, write] of Object.entries(writes)) {
  test(`deletes a ${kind} again only when it was written since, and needs no more cells`, (t) => {
    const store = storeAt(new Clock(), 'host')
    const rounds = [5, 3, 8].map((n) => {
      const value = write(store, n)
      const deleted = [store.delete({ kind, name: 'x' })]
      const seq = replicaOf(store).nextSeq
      deleted.push(store.delete({ kind, name: 'x' }))
      t.equal(replicaOf(store).nextSeq, seq, 'the second deletion writes nothing')
      return [value, deleted, store.names(), store.statistics().cells]
    })
    t.deepEqual(rounds, [5, 3, 8].map((n) => [n, [true, false], [], 2]))
    t.end()
  })
}
