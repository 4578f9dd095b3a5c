/**
 * Tests the compaction of sets: it erases deleted elements at all hosts, and changes no element at any.
 */
import test from 'tape'
import { createSecret, openGroup } from '../../../../addons/entries/private.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { link, type Store } from '../../../../index.js'
import { Removal } from '../../../../lib/protocol/kinds/set-body.js'
import { Reach } from '../../../../lib/protocol/kinds/set-reach.js'
import { ann, bob, hostOf } from '../../../addons/signed/hosts.js'
import { Clock } from '../../../support/clock.js'
import { slow } from '../../../support/slow.js'
import { storeAt, storesAt } from '../../../support/stores.js'
import { cellsOf, chain, fakePeer, kept, kind, said, values } from './sets.js'

async function compact(clock: Clock, store: Store): Promise<void> {
  const done = store.compact()
  for (let turn = 0; turn < 5; turn += 1) {
    clock.run(500)
    await new Promise(setImmediate)
  }
  return done
}

const holds = (store: Store, element: string): boolean => JSON.stringify(store.explain('s')).includes(element)

const pairs: Record<string, (clock: Clock) => Promise<[Store, Store]> | [Store, Store]> = {
  'plain stores': (clock) => storesAt(clock, 'α', 'β'),
  'signed stores': (clock) => [hostOf(clock, ann), hostOf(clock, bob)],
  'a private group': async (clock) => {
    const group = await openGroup(await createSecret())
    return [storeAt(clock, 'α', { group }), storeAt(clock, 'β', { group })]
  }
}

for (const [sort, create] of Object.entries(pairs)) {
  test(`erases a deleted element between two others at both hosts of ${sort}`, async (t) => {
    const clock = new Clock()
    const [a, b] = await create(clock)
    link(a, b)
    for (const element of ['first', 'secret', 'last']) a.set('s').add(element)
    clock.run(500)
    a.set('s').delete('secret')
    clock.run(500)
    t.ok(holds(b, 'secret'))
    await compact(clock, a)
    t.deepEqual(
      [a, b].map((store) => [store.set('s').values(), holds(store, 'secret')]),
      [a, b].map(() => [['first', 'last'], false])
    )
  })
}

test('opens a journal without the deleted element, and with the others in their order', async (t) => {
  const [clock, shelf] = [new Clock(), new Shelf(new Chance(1))]
  const store = storeAt(clock, 'α', { journal: shelf.open(clock) })
  for (const element of ['z', 'secret', 'a']) store.set('s').add(element)
  store.set('s').delete('secret')
  await compact(clock, store)
  t.notOk(JSON.stringify([...shelf.copy()]).includes('secret'))
  void store.close()
  clock.run(1_000)
  t.deepEqual(storeAt(clock, 'α', { journal: shelf.open(clock) }).set('s').values(), ['z', 'a'])
})

test('writes nothing to a set that this host only reads, or that has no deleted element', async (t) => {
  const clock = new Clock()
  const [a, b] = chain(clock, 'α', 'β')
  for (const element of ['x', 'y']) a.set('s').add(element)
  a.set('s').delete('y')
  b.set('other').add('z')
  clock.run(500)
  const changes = kept(b)
  await compact(clock, b)
  t.deepEqual(changes, [])
})

test('removes an element at a peer that holds only an earlier add of it', async (t) => {
  const clock = new Clock()
  const [a, away] = storesAt(clock, 'α', 'away')
  const cut = link(a, away)
  for (const element of ['first', 'x', 'between']) a.set('s').add(element)
  clock.run(500)
  cut()
  a.set('s').add('x')
  a.set('s').delete('x')
  await compact(clock, a)
  link(a, away)
  clock.run(500)
  t.deepEqual([values(away), holds(away, '=x')], [['between', 'first'], false])
})

test('brings back no old element that is deleted elsewhere, however many others come and go', (t) => {
  const clock = new Clock()
  const [a, b] = ['α', 'β'].map((host) => storeAt(clock, host, { limits: { elementsMax: 100 } })) as [Store, Store]
  const cut = link(a, b)
  for (const element of ['old', 'stays']) a.set('s').add(element)
  clock.run(500)
  cut()
  b.set('s').delete('old')
  for (let i = 0; i < 500; i += 1) {
    a.set('s').add(`${i}`)
    a.set('s').delete(`${i}`)
  }
  link(a, b)
  clock.run(500)
  t.deepEqual([values(a), values(b)], [['stays'], ['stays']])
  t.ok(cellsOf(a, b).every((cells) => cells < 70), `${cellsOf(a, b).join(' and ')} cells`)
  t.end()
})

test('keeps an add that it has not received yet when it repeats the clear of another host', async (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'α')
  const peer = fakePeer(store).say(said('z~1', 1, [9, '', [0, { 'z~1': 8 }, {}, 0, { 'z~1': 'F' }]]))
  clock.run(100)
  store.set('s').add('x')
  store.set('s').delete('x')
  await compact(clock, store)
  peer.say({ ...said('z~1', 1, [4, '=gone', [4, {}]], [5, '=late', [5, {}]]), s: 1 })
  clock.run(100)
  t.deepEqual(values(store), ['late'])
})

test('keeps an add that it has not received yet when the clear of a host that had dropped it covers its seq', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'α')
  const [now, expire] = [clock.date(), clock.date() + 60_000]
  const peer = fakePeer(store).say({ a: {}, y: true })
  const [start, restart] = [now - 9_000, now - 1_000]
  peer.say({
    ...said('z~1', 1, [8, `@${start}.8=new`, [8, {}]], [9, `@${restart}.9`, [0, { 'z~1': 7 }, {}, restart]]),
    e: [expire, expire]
  })
  clock.run(100)
  store.set('s').clear()
  peer.say({ ...said('z~1', 1, [2, `@${start}.2=late`, [2, {}]]), e: [[restart - 1, expire]], s: 1 })
  clock.run(100)
  t.deepEqual(values(store), ['late'])
  t.end()
})

test('compacts an expiring set only after a catch-up that was cut has been completed', async (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'α')
  const [start, expire] = [clock.date(), clock.date() + 60_000]
  fakePeer(store).say({ ...said('z~1', 1, [8, `@${start}.8=new`, [8, {}]]), e: [expire] }).stop()
  store.set('s').add('secret')
  store.set('s').delete('secret')
  await compact(clock, store)
  t.ok(holds(store, 'secret'))
  link(store, storeAt(clock, 'β'))
  clock.run(500)
  await compact(clock, store)
  t.notOk(holds(store, 'secret'))
})

test('lists no add above the deleted ones, so that older hosts can read the compaction', async (t) => {
  const clock = new Clock()
  const [a, b] = chain(clock, 'α', 'β')
  for (const element of ['old', 'new']) a.set('s').add(element)
  clock.run(500)
  b.set('s').delete('old')
  const changes = kept(b)
  await compact(clock, b)
  t.deepEqual(changes.map(({ body }) => body), [[0, { [a.replica.own.id]: 1, [b.replica.own.id]: 1 }, {}]])
})

test('keeps an add that arrives after a later removal of its author', async (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'α')
  const peer = fakePeer(store).say(said('z~1', 1, [3, '=gone', [0, {}]]))
  store.set('s').add('x')
  store.set('s').delete('x')
  clock.run(100)
  await compact(clock, store)
  peer.say({ ...said('z~1', 1, [2, '=late', [2, {}]]), s: 1 })
  clock.run(100)
  t.deepEqual(values(store), ['late'])
})

test('keeps only the adds that all of many clears spare', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'α')
  const peer = fakePeer(store)
  // Each clear also names its own author, so that none replaces another. Their late expiry keeps the adds stored.
  peer.say({
    ...said('z~1', 1, ...[1, 2, 3, 4].map((seq): [number, string, unknown] => [seq, `=${seq}`, [seq, {}]])),
    e: [0, 0, 0, 0]
  })
  const clear = (i: number, upto: number, spared: string): void => {
    peer.say(said(`h${i}~1`, i + 2, [1, '', [0, { 'z~1': upto, [`h${i}~1`]: 1 }, {}, 0, { 'z~1': spared }]]))
    clock.run(100)
  }
  for (let i = 0; i < 40; i += 1) clear(i, 4, 'BBC')
  t.deepEqual(values(store), ['1', '2', '4'])
  clear(40, 2, 'C')
  t.deepEqual(values(store), ['2', '4'])
  t.end()
})

test('compacts as far as one change can spare the elements', async (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'α', { limits: { removedBytesMax: 200 } })
  const set = store.set('s')
  for (let i = 0; i < 300; i += 1) {
    set.add(`${i}`)
    if (i % 100 === 10) set.delete(`${i}`)
  }
  await compact(clock, store)
  t.deepEqual([set.size, holds(store, '"=10"'), holds(store, '"=210"')], [297, false, true])
})

test('spares all elements of a full set in one change when their writer makes other writes between them', slow, (t) => {
  const spared = new Map([['α~1', Array.from({ length: 100_000 }, (_, i) => 1_000 * (i + 1))]])
  t.ok(kind.bytes(new Removal(0, new Map([['α~1', 1e9]]), new Map(), new Reach(0, spared))) < 262_144)
  t.end()
})

test('spares the same adds when a fork has moved some of them to a new author', (t) => {
  const redo = { author: 'α~1', upto: 4, successor: 'α~2', part: '' }
  const clear = kind.decode([0, { 'α~1': 8 }, {}, 0, { 'α~1': 'CE' }], '')
  const expected = [0, { 'α~1': 4, 'α~2': 4 }, {}, 0, { 'α~1': 'C', 'α~2': 'C' }]
  t.deepEqual(kind.encode(kind.reissue(clear, 0, 5, redo), ''), expected)
  t.deepEqual(kind.encode(kind.redirect(clear, redo, 5), ''), expected)
  t.end()
})
