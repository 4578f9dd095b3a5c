/**
 * Tests a store that closes while its core goes on, as each store of a room does.
 */
import test from 'tape'
import { createBus, createFlood, createGossip, createStore, limits, type Store } from '../../../../index.js'
import { slidingWindow } from '../../../../addons/entries/kinds.js'
import { Clock } from '../../../support/clock.js'
import { thrown } from '../../../support/thrown.js'

/** Returns a function that opens another store on the same core. */
function openerAt(clock: Clock): () => Store {
  const gossip = createGossip({ host: 'site', time: clock, now: clock.date, kinds: [slidingWindow] })
  return () => createStore({ gossip })
}

for (const when of ['before', 'after']) {
  test(`serves more visitors than rankingsMax when each subscribes ${when} it closes its store`, (t) => {
    const clock = new Clock()
    const open = openerAt(clock)
    t.doesNotThrow(() => {
      for (let i = 0; i <= limits.rankingsMax; i += 1) {
        const store = open()
        if (when === 'after') void store.close()
        store.query({ prefix: `team ${i}/`, kind: 'counter', order: 'value' }).subscribe(() => {})
        if (when === 'before') clock.run(10)
        void store.close()
      }
    })
    t.end()
  })
}

test('keeps the subscription of another store when a store with the same query closes', (t) => {
  const clock = new Clock()
  const open = openerAt(clock)
  const [first, second, heard] = [open(), open(), [] as string[]]
  for (const order of ['name', 'value'] as const) {
    first.query({ kind: 'counter', order }).subscribe(() => heard.push('closed'))
    second.query({ kind: 'counter', order }).subscribe(() => heard.push(order))
  }
  void first.close()
  second.counter('calls').increment()
  clock.run(10)
  t.deepEqual(heard.sort(), ['name', 'value'])
  t.end()
})

test('leaves no timer when a store that watches a window closes', (t) => {
  const clock = new Clock()
  const store = openerAt(clock)()
  store.use(slidingWindow, 'hits').add()
  const { pending } = clock
  store.use(slidingWindow, 'hits').subscribe(() => {})
  void store.close()
  t.equal(clock.pending, pending)
  t.end()
})

test('reads sets as current as counters when the store is closed', (t) => {
  const open = openerAt(new Clock())
  const [closed, other] = [open(), open()]
  other.set('guests').add('ann')
  t.equal(closed.set('guests').size, 1)
  void closed.close()
  other.set('guests').add('bob')
  other.counter('calls').increment()
  t.deepEqual([closed.set('guests').values(), closed.counter('calls').value], [['ann', 'bob'], 1])
  t.end()
})

test("shows a new element in a second store's set to a listener of the first store", (t) => {
  const open = openerAt(new Clock())
  const [first, second] = [open(), open()]
  first.set('tags').add('old')
  let seen = second.set('tags').values()
  first.on('change', () => (seen = second.set('tags').values()))
  first.set('tags').add('new')
  t.deepEqual(seen, ['old', 'new'])
  t.end()
})

test('refuses the writes of a store, bus or flood that is created on a closed core', async (t) => {
  const gossip = createGossip({ host: 'site' })
  await gossip.close()
  t.equal(thrown(() => createStore({ gossip }).counter('calls').increment()), 'ERR_CLOSED')
  t.equal(thrown(() => createBus({ gossip }).emit('news', 1)), 'ERR_CLOSED')
  t.equal(thrown(() => createFlood({ gossip }).append(1)), 'ERR_CLOSED')
})
