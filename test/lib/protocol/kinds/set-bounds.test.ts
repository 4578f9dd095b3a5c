/**
 * Tests sets at the limits of elements and cells, and measures the cost of a change and of a read.
 */
import test from 'tape'
import { link, type Limits, type Store } from '../../../../index.js'
import type { Author } from '../../../../lib/protocol/log/author.js'
import type { Change } from '../../../../lib/protocol/log/change.js'
import { Log } from '../../../../lib/protocol/log/log.js'
import type { Name } from '../../../../lib/protocol/log/names.js'
import { SetCache } from '../../../../lib/host/store/handles/set-cache.js'
import { Clock } from '../../../support/clock.js'
import { storeAt, storesAt } from '../../../support/stores.js'
import { refuses, thrown } from '../../../support/thrown.js'
import { cellsOf, fakePeer, kept, kind, refusals, said, values } from './sets.js'

/** A store with a small limit for sets. */
function small(clock: Clock, hostName: string, elementsMax: number, more: Partial<Limits> = {}): Store {
  return storeAt(clock, hostName, { limits: { elementsMax, ...more } })
}

test('accepts elementsMax local elements, and no more until there is room', (t) => {
  const store = small(new Clock(), 'α', 3)
  const set = store.set('s')
  const changes = kept(store)
  for (const element of ['a', 'b', 'c']) t.ok(set.add(element), element)
  refuses(t, () => set.add('d'), 'ERR_FULL', 'one above')
  t.deepEqual([values(store), changes.length], [['a', 'b', 'c'], 3], 'nothing was changed')
  t.equal(set.add('a'), false, 'what is in may be added')
  t.ok(store.set('other').add('d'), 'another set has room')
  t.ok(set.delete('a') && set.delete('b'), 'deletes work')
  t.ok(set.add('d'), 'and what is remembered of them does not count')
  t.ok(set.add('b'), 'what was in may come back')
  refuses(t, () => set.add('a'), 'ERR_FULL', 'but only if there is room')
  set.clear()
  for (const element of ['d', 'e', 'f']) t.ok(set.add(element), `${element} after a clear`)
  refuses(t, () => set.add('g'), 'ERR_FULL', 'one above')
  t.end()
})

test('refuses an element of a peer above elementsMax, notifies both hosts, and accepts it when there is room', (t) => {
  const clock = new Clock()
  const [a, b] = [small(clock, 'α', 2), storeAt(clock, 'β')]
  const told = [refusals(a), refusals(b)]
  link(a, b)
  clock.run(500)
  for (const element of ['a', 'b', 'c']) b.set('s').add(element)
  clock.run(500)
  t.deepEqual(told, [['elements by us'], ['elements by peer']])
  t.deepEqual([values(a), values(b)], [['a', 'b'], ['a', 'b', 'c']])
  t.deepEqual([a, b].map((store) => store.doubts().map(({ why }) => why)), [['refused'], ['refused']])
  a.set('s').clear()
  clock.run(10_000)
  t.deepEqual([values(a), values(b), a.doubts(), b.doubts()], [['c'], ['c'], [], []], 'the clear had not seen it')
  t.end()
})

test('accepts local and remote deletes when the set is full', (t) => {
  const clock = new Clock()
  const [a, b, c] = [small(clock, 'α', 3), storeAt(clock, 'β'), storeAt(clock, 'γ')]
  const told = refusals(a)
  link(a, b)
  link(b, c)
  for (const element of ['a', 'b', 'c']) b.set('s').add(element)
  clock.run(500)
  t.ok(a.set('s').delete('a'), 'ours, of what another added')
  clock.run(500)
  c.set('s').delete('b')
  clock.run(500)
  t.deepEqual([[a, b, c].map((store) => values(store)), told, cellsOf(a)], [[['c'], ['c'], ['c']], [], [3]])
  t.ok(a.set('s').add('d') && a.set('s').delete('d'), 'there is room again')
  t.ok(a.set('s').delete('c'), 'the last one')
  clock.run(500)
  t.deepEqual([[a, b, c].map((store) => values(store)), cellsOf(a, b, c)], [[[], [], []], [4, 4, 4]])
  t.end()
})

test('deletes an element from a full set when another host had deleted it and added it again', (t) => {
  const clock = new Clock()
  const [full, a, b] = [small(clock, 'full', 2), ...storesAt(clock, 'α', 'β')] as [Store, Store, Store]
  link(full, a)
  link(a, b)
  clock.run(500)
  for (const element of ['x', 'y']) a.set('s').add(element)
  clock.run(500)
  b.set('s').delete('x')
  clock.run(500)
  b.set('s').add('x')
  clock.run(500)
  t.deepEqual([values(full), cellsOf(full)], [['x', 'y'], [2]])
  t.doesNotThrow(() => full.set('s').delete('x'), 'here')
  a.set('s').delete('x')
  clock.run(10_000)
  t.deepEqual([[full, a, b].map((store) => values(store)), full.doubts()], [[['y'], ['y'], ['y']], []], 'and coming from a peer')
  t.end()
})

test('leaves no host in doubt after two concurrent deletes of one element, even when the set is full', (t) => {
  const clock = new Clock()
  const stores = ['α', 'β', 'γ'].map((name) => small(clock, name, 2)) as [Store, Store, Store]
  link(stores[0], stores[1])
  link(stores[1], stores[2])
  clock.run(500)
  for (const element of ['x', 'y']) stores[0].set('s').add(element)
  clock.run(500)
  stores[1].set('s').delete('x')
  stores[2].set('s').delete('x')
  clock.run(30_000)
  t.deepEqual(stores.map((store) => [values(store), store.doubts()]), stores.map(() => [['y'], []]))
  t.end()
})

test('accepts a refused element when a removal has made room without freeing a cell', (t) => {
  const clock = new Clock()
  const [a, b] = [small(clock, 'α', 40), storeAt(clock, 'β')]
  for (let i = 0; i < 40; i += 1) a.set('s').add(`${i}`)
  link(a, b)
  b.set('s').add('waits')
  clock.run(10_000)
  t.notOk(a.set('s').has('waits'))
  a.set('s').delete('7')
  clock.run(10_000)
  t.deepEqual([a.set('s').has('waits'), a.doubts(), thrown(() => a.set('s').add('7'))], [true, [], 'ERR_FULL'])
  t.end()
})

test('deletes elements when the store is at its limit of cells', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'α', { limits: { cellsMax: 2 } })
  for (const element of ['x', 'y']) store.set('s').add(element)
  t.doesNotThrow(() => store.set('s').delete('x'))
  t.doesNotThrow(() => store.set('s').delete('y'), 'the last one')
  t.equal(store.set('s').size, 0)
  const other = storeAt(clock, 'β', { limits: { cellsMax: 2 } })
  for (const element of ['x', 'y']) other.set('s').add(element)
  t.doesNotThrow(() => other.set('s').clear(), 'or all at once')
  t.equal(other.set('s').size, 0)
  t.end()
})

test('accepts removes from peers, which free space, when the store is at its limit of cells', (t) => {
  const clock = new Clock()
  const [full, a, b] = [storeAt(clock, 'full', { limits: { cellsMax: 3 } }), ...storesAt(clock, 'α', 'β')] as [
    Store,
    Store,
    Store
  ]
  link(full, a)
  link(a, b)
  clock.run(500)
  for (const element of ['x', 'y', 'z']) a.set('s').add(element)
  clock.run(500)
  b.set('s').delete('x')
  clock.run(10_000)
  t.deepEqual([values(full), full.doubts()], [['y', 'z'], []], 'one')
  b.set('s').clear()
  clock.run(10_000)
  t.deepEqual([values(full), full.doubts(), cellsOf(full)], [[], [], [1]], 'and all')
  t.end()
})

test('refuses malformed Unicode from peers, as it does locally', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'α')
  const told = refusals(store)
  fakePeer(store).say(said('z~1', 1, [1, '=\ud800', [1, {}]])).say({
    s: 1,
    k: 'set',
    q: [2],
    n: ['\udc00'],
    p: ['=x'],
    c: [[2, {}]]
  })
  clock.run(200)
  t.deepEqual([store.names(), told], [[], ['part by us', 'name by us']])
  t.end()
})

/** A name with one cell for each of many authors, and a count of the reads of its cells. */
function crowd(count: number, partOf: (i: number) => string): { name: Name; cells: Change[]; looks: () => number } {
  const log = new Log([0, 0])
  const name = log.names.add('set', 's')
  let looks = 0
  const watch = (cell: Change, key: 'part' | 'body'): void => {
    const value = cell[key]
    Object.defineProperty(cell, key, {
      get: () => {
        looks += 1
        return value
      }
    })
  }
  const cells = Array.from(
    { length: count },
    (_, i) => log.put(log.meet(`h${i}~1`) as Author, 1, name, partOf(i), null, 1, 1, undefined)
  )
  for (const cell of cells) for (const key of ['part', 'body'] as const) watch(cell, key)
  return { name, cells, looks: () => looks }
}

test('applies a change in time that is linear in the cells of its element, not quadratic', (t) => {
  const count = 400
  const { name, cells, looks } = crowd(count, () => '=x')
  t.deepEqual(kind.superseded(cells[7] as Change), [])
  t.ok(looks() < 20 * count, `${looks()} looks to see what need not be kept`)
  const before = looks()
  t.equal(kind.standing(name, '=x').length, count)
  t.ok(looks() - before < 20 * count, `${looks() - before} to see who stands`)
  t.end()
})

test('reads a set of many authors in time that is linear in its cells, not quadratic', (t) => {
  const count = 400
  const { name, looks } = crowd(count, (i) => `=${i}`)
  t.equal(new SetCache(kind, { isClosed: false, replica: { nameRules: { shown: (one) => one } } }).of(name).size, count)
  t.ok(looks() < 40 * count, `${looks()} looks for ${count} elements`)
  t.end()
})

test('applies a change in time that does not grow with the authors of other elements', (t) => {
  const { name, cells, looks } = crowd(400, (i) => `=${i}`)
  t.deepEqual(kind.superseded(cells[7] as Change), [])
  t.ok(looks() < 40, `${looks()} looks to see what need not be kept`)
  const before = looks()
  t.ok(kind.has(name, '7'))
  t.ok(looks() - before < 40, `${looks() - before} to see whether it is in`)
  t.end()
})

test('reads the value that the cells define, even when a peer withdraws its clear', (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'α', 'β')
  const peer = fakePeer(a).say({ ...said('y~1', 1, [1, '=x', [1, {}]]), e: [clock.date() + 60_000] })
  clock.run(100)
  t.deepEqual(values(a), ['x'])
  peer.say(said('z~1', 2, [1, '', [0, { 'y~1': 1 }, {}]]))
  clock.run(100)
  t.deepEqual(values(a), [])
  peer.say(said('z~1', 2, [2, '', [0, {}, {}]]))
  link(a, b)
  clock.run(500)
  t.deepEqual(values(a), values(b))
  t.end()
})
