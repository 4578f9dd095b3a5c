/**
 * Tests the bounds at which a session ends, at each bound and one above.
 */
import test from 'tape'
import type { StoreOptions } from '../../../../index.js'
import { Clock } from '../../../support/clock.js'
import { FakePeer, storeAt } from '../../../support/stores.js'

/** A store with a peer that is played by hand. `endAfter` returns the last frame, or null before the end. */
function connected(limits: StoreOptions['limits']) {
  const clock = new Clock()
  const store = storeAt(clock, 'host', { limits })
  const peer = new FakePeer(store.createStream())
  const endAfter = (ms: number): unknown => {
    clock.run(ms)
    return peer.ended && peer.heard.at(-1)
  }
  return { store, peer, endAfter }
}

test('ends when the peer is silent for helloMs', (t) => {
  const { endAfter } = connected({ helloMs: 2_000 })
  t.deepEqual([endAfter(1_999), endAfter(1)], [null, { b: 'hello' }])
  t.end()
})

test('ends when the peer asks for more than asksMax names at once', (t) => {
  const { peer, endAfter } = connected({ asksMax: 2 })
  const ask = (...names: string[]): object => ({ w: {}, n: names.map((name) => ['counter', name]) })
  peer.hello().say({ a: {}, u: 0 }).say(ask('a', 'b'))
  t.equal(endAfter(10), null)
  peer.say(ask('a', 'b', 'c'))
  t.deepEqual(endAfter(10), { b: 'size' })
  t.end()
})

test('ends, and keeps the change, when repeats exceed repeatsMax and two for each new change', (t) => {
  const { store, peer, endAfter } = connected({ repeatsMax: 5 })
  const change = { s: [0, 'hand~1'], k: 'counter', q: [1], n: ['n'], c: [3] }
  peer.hello().say(change)
  for (let i = 0; i < 5 + 2; i += 1) peer.say({ ...change, s: 0 })
  t.equal(endAfter(10), null)
  peer.say({ ...change, s: 0 })
  t.deepEqual([endAfter(10), store.counter('n').value], [{ b: 'repeat' }, 3])
  t.end()
})
