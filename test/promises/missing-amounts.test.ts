/**
 * Tests that an amount which is undefined, as from a misspelt field, never counts as 1.
 */
import test from 'tape'
import { bigint, createStore } from '../../index.js'
import { createClient } from '../../addons/entries/client.js'
import { expiringCounter, slidingWindow } from '../../addons/entries/kinds.js'
import { thrown } from '../support/thrown.js'

test('counts 1 without an argument, and refuses an amount that is undefined', (t) => {
  const store = createStore({ host: 'shop', kinds: [expiringCounter, slidingWindow] })
  const client = createClient().on('unsure', () => {})
  t.teardown(() => Promise.all([store.close(), client.close()]))
  const counters = {
    store: store.counter('calls'),
    bigint: store.counter('calls', bigint),
    expiring: store.use(expiringCounter, 'calls', { ttlMs: 60_000 }),
    client: client.counter('calls')
  }
  const recent = store.use(slidingWindow, 'calls', { spanMs: 60_000 })
  const calls = [
    ...Object.entries(counters).map(([name, one]) => [name, one.increment.bind(one), one.decrement.bind(one)] as const),
    ['window', recent.add.bind(recent), recent.subtract.bind(recent)] as const
  ]
  for (const [name, up, down] of calls) {
    t.deepEqual([thrown(() => up(undefined)), thrown(() => down(undefined))], ['ERR_OPTION', 'ERR_OPTION'], name)
    t.deepEqual([Number(up()), Number(down())].map(String), ['1', '0'], name)
  }
  t.deepEqual([recent.msUntilRoom(1), thrown(() => recent.msUntilRoom(1, undefined))], [0, 'ERR_OPTION'])
  t.end()
})
