/**
 * Tests audits with a peer that has the feature `g`, but not `d`. Such a peer keeps the cells of a
 * deleted register, so the checksums would differ forever.
 */
import test from 'tape'
import type { Store } from '../../../index.js'
import { Clock } from '../../support/clock.js'
import { storeAt } from '../../support/stores.js'

/** Links a peer whose hello names only `g`. Returns a list that fills with the messages of `store`. */
function visit(store: Store, peer: Store): object[] {
  const [ours, theirs, sent] = [store.createStream(), peer.createStream(), [] as object[]]
  ours.sink((abort, done) =>
    theirs.source(abort, (end, frame) => done(end, frame && 'v' in frame ? { ...frame, f: ['g'] } : frame))
  )
  theirs.sink((abort, done) =>
    ours.source(abort, (end, frame) => {
      if (frame) sent.push(...[frame].flat())
      done(end, frame)
    })
  )
  return sent
}

test('stops auditing a peer without markers, and offers it no audits, once a register is deleted', (t) => {
  const clock = new Clock()
  const stores = [storeAt(clock, 'host'), storeAt(clock, 'early'), storeAt(clock, 'late')] as const
  const [store, early, late] = stores
  store.register('x').write(1)
  const toEarly = visit(store, early)
  const sendsChecksums = (): boolean => {
    const from = toEarly.length
    clock.run(30_000)
    return toEarly.slice(from).some((message) => 't' in message && 'g' in message)
  }
  t.ok(sendsChecksums())
  store.delete({ kind: 'register', name: 'x' })
  const toLate = visit(store, late)
  t.deepEqual([sendsChecksums(), store.statistics().peers], [false, 2])
  t.deepEqual([toEarly, toLate].map(([hello]) => JSON.stringify(hello).includes('"g"')), [true, false])
  for (const one of stores) void one.close()
  clock.run(10_000)
  t.end()
})
