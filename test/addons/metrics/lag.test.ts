/**
 * Tests the lag of a peer that is away.
 */
import test from 'tape'
import { link } from '../../../index.js'
import { memory } from '../../../addons/entries/node.js'
import { Clock } from '../../support/clock.js'
import { listening, memberOf, peerOf, until } from '../../support/nodes.js'
import { storeAt, storesAt } from '../../support/stores.js'

test('counts the writes of all hosts that a peer has missed when it is away', (t) => {
  const clock = new Clock()
  const [hub, ann, bob] = storesAt(clock, 'hub', 'ann', 'bob')
  const lag = (): number | undefined => hub.peers().find(({ host }) => host === 'ann')?.lag
  const [cut] = [link(hub, ann), link(hub, bob)]
  for (const store of [hub, ann, bob]) store.counter('before').increment()
  clock.run(1_000)
  cut()
  clock.run(1_000)
  t.equal(lag(), 0)
  for (const store of [hub, hub, bob]) store.counter(`during/${store.statistics().cells}`).increment()
  clock.run(1_000)
  t.equal(lag(), 3)
  link(hub, ann)
  clock.run(1_000)
  t.equal(lag(), 0)
  t.end()
})

test('counts all writes when an expected peer has never connected', (t) => {
  const store = storeAt(new Clock(), 'hub', { expect: ['ann', 'bob'] })
  for (const name of ['a', 'b']) store.counter(name).increment()
  t.deepEqual(store.peers().map(({ lag }) => lag), [2, 2])
  t.end()
})

test('counts nothing when the peer that is away was not meant to get all writes', (t) => {
  const clock = new Clock()
  const hub = storeAt(clock, 'hub', { authorize: () => ({ read: ({ name }) => name === 'public' }) })
  const cut = link(hub, storeAt(clock, 'guest'))
  hub.counter('secret').increment()
  clock.run(1_000)
  cut()
  clock.run(1_000)
  t.deepEqual(hub.peers().map(({ connected, lag }) => [connected, lag]), [[false, 0]])
  t.end()
})

test('shows the lag in the peers of a node when a kept host is away', async (t) => {
  const network = memory()
  const hub = memberOf(t, network, 'hub')
  await listening(hub)
  const ann = memberOf(t, network, 'ann', { connect: 'memory://hub' }).on('backoff', () => {})
  ann.store.counter('before').increment()
  await ann.store.settled()
  await hub.close()
  await until('the hub was away', () => peerOf(ann, 'hub')?.connected === false)
  ann.store.counter('during').increment()
  t.equal(peerOf(ann, 'hub')?.lag, 1)
})
