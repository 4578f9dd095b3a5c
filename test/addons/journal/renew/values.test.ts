/**
 * What a renewed journal holds. test/sim/renewals.ts plays random histories; these are the edges.
 */
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { bigint, createStore, link, type Numbers, type Store, type StoreOptions } from '../../../../index.js'
import { budget, distinct, expiringCounter, expiringRegister, slidingWindow } from '../../../../addons/entries/kinds.js'
import { renew, type RenewProgress } from '../../../../addons/entries/journal.js'
import { sceneOf } from '../../client/stories.js'
import { Clock } from '../../../support/clock.js'
import { slow } from '../../../support/slow.js'
import { thrown } from '../../../support/thrown.js'
import { close, entriesIn, exportOf, hold, kinds, placeOf, valuesOf, withHost } from './folders.js'

/** Returns the exports of so many hosts without journals, which have each written. */
async function pastAuthors(
  count: number,
  write: (store: Store, i: number) => void,
  options: Partial<StoreOptions> = {}
): Promise<string[]> {
  const texts: string[] = []
  for (let i = 0; i < count; i += 1) {
    const store = createStore({ host: `web-${i}`, kinds, ...options })
    write(store, i)
    texts.push(await exportOf(store))
    await store.close()
  }
  return texts
}

function synced(store: Store, peer: Store): Promise<void> {
  link(store, peer)
  return new Promise((resolve) => peer.on('coherent', resolve))
}

/** The values that a new host gets from a store, and how many changes it refuses. */
async function atPeer(store: Store, options: Partial<StoreOptions>): Promise<{ values: string[]; refused: number }> {
  const peer = createStore({ host: 'peer', kinds, ...options })
  await synced(store, peer)
  const found = { values: valuesOf(peer), refused: peer.statistics().refused }
  await peer.close()
  return found
}

test('leaves one cell for each name or element when twenty authors wrote every kind', slow, async (t) => {
  const [at, now] = [placeOf(), new Clock().date]
  const texts = await pastAuthors(20, (store, i) => {
    store.counter('calls').increment(i - 3, { expire: now() + 5_000 })
    store.counter('bytes', bigint).increment(10n ** 30n)
    store.register('mode').write(i)
    for (const element of ['a', 'b']) store.set('tags').add(element)
    store.use(budget, 'money').grant(10)
    store.use(budget, 'money').spend(3)
    store.use(slidingWindow, 'rate').add(2)
    store.use(distinct, 'visitors').add(`visitor ${i}`)
    store.use(expiringCounter, 'tries').increment(1, { ttlMs: 9_000 })
    store.use(expiringRegister, 'session').write(i, { ttlMs: 9_000 })
    store.counter('gone').increment()
    store.register('gone').write(i)
    store.set('gone').add('a')
  }, { now })
  const before = await withHost(at('old'), { now }, async (store) => {
    await store.importFrom(texts)
    for (const kind of ['counter', 'register', 'set']) store.delete({ kind, name: 'gone' })
    return valuesOf(store)
  })
  const { generation, cells, copied } = await renew({ from: at('old'), to: at('new'), now })
  t.deepEqual([before.length, cells, copied], [9, 10, 0])
  await withHost(at('new'), { generation, now }, async (store) => {
    t.deepEqual([valuesOf(store), store.statistics().authors], [before, 1])
    t.deepEqual(await atPeer(store, { generation, now }), { values: before, refused: 0 })
    t.deepEqual([store.use(budget, 'money').spend(140), store.use(budget, 'money').spend(1)], [true, false], 'it has all rights')
  })
})

test('keeps a sum exact when it is too large for one cell', async (t) => {
  const [at, max, now] = [placeOf(), Number.MAX_SAFE_INTEGER, new Clock().date]
  const texts = await pastAuthors(3, (store) => {
    store.counter('up').increment(max)
    store.counter('down').decrement(max)
    store.counter('digits', bigint).increment(10n ** 1_000n - 1n)
    store.use(budget, 'money').grant(max)
    store.use(slidingWindow, 'rate').add(max)
    store.use(expiringCounter, 'tries').increment(max, { ttlMs: 9_000 })
  }, { now })
  const before = await withHost(at('old'), { now }, (store) => store.importFrom(texts).then(() => valuesOf(store)))
  const { generation } = await renew({ from: at('old'), to: at('new'), now })
  await withHost(at('new'), { generation, now }, async (store) => {
    t.deepEqual(await atPeer(store, { generation, now }), { values: before, refused: 0 })
  })
})

test('renews counters of own numbers when it is given them, and copies them otherwise', async (t) => {
  const at = placeOf()
  const halves: Numbers<number> = {
    name: 'halves',
    zero: 0,
    add: (a, b) => a + b,
    subtract: (a, b) => a - b,
    compare: (a, b) => a - b,
    encode: (n) => 2 * n,
    decode: (json) => (Number.isSafeInteger(json) ? (json as number) / 2 : undefined)
  }
  const numbers = [halves as Numbers<unknown>]
  const texts = await pastAuthors(3, (store) => store.counter('litres', halves).increment(1.5), { numbers })
  await withHost(at('old'), { numbers }, async (store) => {
    await store.importFrom(texts.slice(0, 1))
    store.delete({ kind: 'counter:halves', name: 'litres' })
    await store.importFrom(texts)
  })
  for (const [to, given] of [['known', numbers], ['unknown', undefined]] as const) {
    const { generation, cells, copied } = await renew({ from: at('old'), to: at(to), numbers: given })
    t.deepEqual([cells, copied], given === undefined ? [5, 5] : [1, 0])
    await withHost(at(to), { generation, numbers }, async (store) => {
      const peer = createStore({ host: 'peer', generation, numbers })
      await synced(store, peer)
      t.equal(peer.counter('litres', halves).increment(0.5).value, 3.5, to)
      await peer.close()
    })
  }
})

test('renews a store whose limits were raised, without being told them', slow, async (t) => {
  const at = placeOf()
  const limits = { nameBytesMax: 2_000, partBytesMax: 2_000, bodyBytesMax: 3_000_000, digitsMax: 3_000, depthMax: 200 }
  const before = await withHost(at('old'), { limits }, (store) => {
    store.register('n'.repeat(2_000)).write('v'.repeat(2_500_000))
    store.register('deep').write(JSON.parse('['.repeat(150) + ']'.repeat(150)) as [])
    store.set('tags').add('e'.repeat(1_900))
    store.counter('digits', bigint).increment(10n ** 2_500n)
    return valuesOf(store)
  })
  const { generation } = await renew({ from: at('old'), to: at('new') })
  t.ok(await withHost(at('new'), { generation, limits }, (store) => String(valuesOf(store)) === String(before)))
})

test('takes writes again when the store was full of history', async (t) => {
  const [at, limits] = [placeOf(), { cellsMax: 100 }]
  const texts = await pastAuthors(10, (store) => {
    for (let i = 0; i < 10; i += 1) store.counter(`page/${i}`).increment()
  })
  await withHost(at('old'), { limits }, async (store) => {
    await store.importFrom(texts)
    t.equal(thrown(() => store.counter('page/0').increment()), 'ERR_FULL')
  })
  const { generation } = await renew({ from: at('old'), to: at('new'), limits })
  t.equal(await withHost(at('new'), { generation, limits }, (store) => store.counter('page/0').increment().value), 11)
})

test('replicates and takes writes when the values exceed the share of one author', async (t) => {
  const [at, limits] = [placeOf(), { authorBytesMax: 10_000 }]
  const texts = await pastAuthors(10, (store, i) => {
    for (let j = 0; j < 10; j += 1) store.set('tags').add(`${i}/${j}`)
    store.use(budget, `money/${i}`).grant(5)
  })
  const before = await withHost(at('old'), { limits }, (store) => store.importFrom(texts).then(() => valuesOf(store)))
  const { generation } = await renew({ from: at('old'), to: at('new'), limits })
  await withHost(at('new'), { generation, limits }, async (store) => {
    t.deepEqual(await atPeer(store, { generation, limits }), { values: before, refused: 0 })
    t.deepEqual([store.counter('new').increment().value, store.use(budget, 'money/9').spend(5)], [1, true])
  })
})

test('leaves out the earlier use of a name when a stale journal still has it', async (t) => {
  const [at, clock] = [placeOf(), new Clock()]
  const now = clock.date
  await withHost(at('stale'), { now }, (store) => store.counter('tries').increment(100, { expire: now() + 1_000 }))
  clock.run(86_400_000)
  await withHost(at('fresh'), { host: 'beta', now }, (store) => store.counter('tries').increment(1, { expire: now() + 1_000 }))
  for (const from of [[at('stale'), at('fresh')], [at('fresh'), at('stale')]]) {
    const { generation, host } = await renew({ from, to: `${from[0]}-2`, now })
    t.equal(await withHost(`${from[0]}-2`, { host, generation, now }, (store) => store.counter('tries').value), 1)
  }
})

test('keeps a name revivable when it has just expired, and a value when its stamp is ahead', async (t) => {
  const [at, clock] = [placeOf(), new Clock()]
  const now = clock.date
  await withHost(at('old'), { now }, (store) => store.counter('tries').increment(5, { expire: now() + 1_000 }))
  await withHost(at('ahead'), { host: 'beta', now: () => now() + 86_400_000 }, (store) => store.register('mode').write('on'))
  clock.run(2_000)
  const { generation } = await renew({ from: [at('old'), at('ahead')], to: at('new'), now })
  await withHost(at('new'), { generation, now }, (store) => {
    t.deepEqual([store.counter('tries').value, store.register('mode').value], [0, 'on'])
    store.counter('tries').extend(now() + 1_000)
    t.equal(store.counter('tries').value, 5)
  })
})

test('counts each write once, in any order of the journals, when one was put back from a backup', async (t) => {
  const at = placeOf()
  await withHost(at('alpha'), {}, (store) => store.counter('calls').increment(1))
  copyFileSync(join(at('alpha'), 'journal'), at('backup'))
  await withHost(at('alpha'), {}, (alpha) => withHost(at('beta'), { host: 'beta' }, async (beta) => {
    link(alpha, beta)
    alpha.counter('calls').increment(10)
    await alpha.settled()
  }))
  copyFileSync(at('backup'), join(at('alpha'), 'journal'))
  await withHost(at('alpha'), {}, (store) => store.counter('calls').increment(100))
  await withHost(at('beta'), { host: 'beta' }, (store) => store.counter('calls').increment(1_000))
  for (const order of [['alpha', 'beta'], ['beta', 'alpha'], ['alpha', 'alpha', 'beta', 'beta']]) {
    const to = at(order.join())
    const { generation } = await renew({ from: order.map(at), to, host: 'alpha' })
    t.equal(await withHost(to, { generation }, (store) => store.counter('calls').value), 1_111, order.join())
  }
})

test('renews a store when all its names are deleted', async (t) => {
  const at = placeOf()
  await withHost(at('old'), {}, (store) => {
    store.counter('calls').increment(5)
    store.delete({ kind: 'counter', name: 'calls' })
  })
  const { generation, cells } = await renew({ from: at('old'), to: at('new') })
  t.deepEqual([cells, await withHost(at('new'), { generation }, (store) => store.counter('calls').increment().value)], [0, 1])
})

test('reports each step several times when the journal is large', slow, async (t) => {
  const [at, reports] = [placeOf(), [] as RenewProgress[]]
  await withHost(at('old'), {}, (store) => {
    for (let i = 0; i < 12_000; i += 1) store.counter(`n${i}`).increment()
  })
  await renew({ from: at('old'), to: at('new'), onProgress: (progress) => reports.push(progress) })
  for (const step of ['read', 'merge', 'build', 'write']) {
    const [first, second] = reports.filter((report) => report.step === step)
    t.ok(first !== undefined && second !== undefined && first.done < second.done && second.done <= second.total, step)
  }
})

test("tells that a client's write is unsure, and counts it once, when its answer was lost before the renewal", async (t) => {
  const at = placeOf()
  const { world, server, page } = await sceneOf()
  page.end.isHeld = true
  page.client.counter('x').increment()
  await world.run(300)
  await close(await hold(at('old'), server.kill().shelf?.copy() ?? new Map()))
  const { generation } = await renew({ from: at('old'), to: at('new'), now: world.date })
  server.shelf?.putBack(entriesIn(at('new')), true)
  server['options'].generation = generation
  server.start()
  await world.run(60_000)
  t.deepEqual([server.counter('x'), page.client.counter('x').value, page.told('unsure')], [1, 1, ['unsure x']])
  page.client.counter('x').increment()
  await world.run(1_000)
  t.equal(server.counter('x'), 2)
})
