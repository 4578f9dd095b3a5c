/**
 * Tests that a store shows the kinds of other implementations, whatever they are called.
 */
import test from 'tape'
import { createStore } from '../../../../index.js'
import { VirtualClock } from '../../../../addons/entries/sim.js'
import { FakePeer } from '../../../support/stores.js'

test('lists and emits an unknown kind when its name begins with an underscore', (t) => {
  const clock = new VirtualClock()
  const store = createStore({ host: 'a', time: clock, now: clock.date })
  const heard: string[] = []
  store.on('change', ({ kind }) => heard.push(kind))
  new FakePeer(store.createStream())
    .say({ v: 1, h: 'b', i: '1', x: 'nothing' })
    .say([{ s: [1, 'b~1'], k: '_note', q: [1], n: ['x'], c: [1] }])
  clock.settle()
  t.deepEqual(heard, ['_note'])
  t.deepEqual(store.names().map(({ kind }) => kind), ['_note'])
  t.end()
})
