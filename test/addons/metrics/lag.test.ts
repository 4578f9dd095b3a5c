/**
 * Tests the lag of a peer that is away.
 */
import test from 'tape'
import { link } from '../../../index.js'
import { memory } from '../../../addons/entries/node.js'
import { presence } from '../../../addons/entries/records.js'
import { Clock } from '../../support/clock.js'
import { listening, memberOf, peerOf, until } from '../../support/nodes.js'
import { storeAt, storesAt } from '../../support/stores.js'
import { workOf } from '../../support/work.js'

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

const dayMs = 86_400_000

/** A hub whose `size` peers have left. They knew `size` other writers, which have written again since. */
function hubWithAbsentPeers(size: number) {
  const clock = new Clock()
  const [hub, relay] = storesAt(clock, 'hub', 'relay')
  const storesOf = (prefix: string) => Array.from({ length: size }, (_, i) => storeAt(clock, `${prefix}${i}`))
  const writers = storesOf('writer')
  const write = (): void => {
    for (const writer of writers) writer.counter('calls').increment()
    clock.run(1_000)
  }
  for (const store of [hub, ...writers]) link(relay, store)
  const cuts = storesOf('phone').map((phone) => link(hub, phone))
  write()
  for (const cut of cuts) cut()
  clock.run(1_000)
  write()
  return { hub, write }
}

test('does not visit each writer for each absent peer when the peers are listed again', (t) => {
  const [small = 0, large = 0] = [17, 51].map((size) => {
    const { hub, write } = hubWithAbsentPeers(size)
    hub.peers()
    write()
    const work = workOf(() => hub.peers())
    t.deepEqual(new Set(hub.peers().filter(({ connected }) => !connected).map(({ lag }) => lag)), new Set([2 * size]))
    return work
  })
  t.ok(large < 3.5 * small, `${small} and ${large} steps`)
  t.end()
})

test('counts no lags when a host announces its presence', (t) => {
  const { hub } = hubWithAbsentPeers(30)
  const work = workOf(() => presence(hub, 'here/').here('hub'))
  t.ok(work < 30 * 30, `${work} steps`)
  t.end()
})

test('shows the same lag when many peers are away as when few are', (t) => {
  // Both worlds play the same history. The second also expects hosts that never come.
  const [few, many] = [0, 20].map((others) => {
    const clock = new Clock()
    const hub = storeAt(clock, 'hub', { expect: Array.from({ length: others }, (_, i) => `other${i}`) })
    const [ann, bob, eve, joe] = storesAt(clock, 'ann', 'bob', 'eve', 'joe')
    const lags: number[][] = []
    const look = (ms = 1_000): void => {
      clock.run(ms)
      lags.push(['ann', 'bob'].map((name) => hub.peers().find(({ host }) => host === name)?.lag ?? -1))
    }
    const [cutAnn, cutBob, cutEve, cutJoe] = [link(hub, ann), link(hub, bob), link(hub, eve), link(hub, joe)]
    for (const store of [hub, ann, eve]) store.counter('calls').increment()
    eve.register('motd').write('old')
    joe.counter('brief').increment(1, { expire: hub.now() + 2 * dayMs })
    look()
    cutAnn()
    cutJoe()
    eve.counter('calls').increment()
    eve.register('level').write(1)
    look()
    cutBob()
    look()
    // The latest change of Eve, which only Bob holds, is dropped.
    hub.register('level').write(2)
    look()
    eve.counter('calls').increment()
    look()
    cutEve()
    look(dayMs)
    // Joe's only change expires, and the hub forgets him.
    look(3 * dayMs)
    const cutAgain = link(hub, ann)
    look()
    cutAgain()
    hub.counter('calls').increment()
    look()
    return lags
  })
  t.deepEqual(many, few)
  t.deepEqual(few?.at(-1), [1, 3])
  t.end()
})
