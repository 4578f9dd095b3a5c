/**
 * Tests `store.changes()`: old and live changes, and readers that are slow, busy or abort.
 */
import test from 'tape'
import { createStore, link, type Abort, type ChangeView, type Source, type Store } from '../../../../index.js'
import { Clock } from '../../../support/clock.js'
import { codeOf, storeAt, storesAt } from '../../../support/stores.js'

type Read = { end: Abort | undefined; names: string[] }

/** Reads all there is, and keeps on reading. */
function readAll(source: Source<ChangeView>): Read {
  const read: Read = { end: undefined, names: [] }
  const next = (): void => source(null, (end, change) => {
    if (end) {
      read.end = end
      return
    }
    read.names.push(`${change?.name ?? ''}${change?.seq ?? ''}`)
    next()
  })
  next()
  return read
}

function written(...names: string[]): { clock: Clock; store: Store } {
  const clock = new Clock()
  const store = storeAt(clock, 'α')
  for (const name of names) store.counter(name).increment()
  return { clock, store }
}

test('yields the stored changes in order of arrival, and ends', (t) => {
  const { store } = written('a', 'b', 'a', 'c')
  t.deepEqual(readAll(store.changes()), { end: true, names: ['b2', 'a3', 'c4'] })
  t.deepEqual(readAll(store.changes({ old: true, live: false })).names, ['b2', 'a3', 'c4'])
  t.deepEqual(readAll(storeAt(new Clock(), 'β').changes()), { end: true, names: [] })
  t.end()
})

test('yields local and remote changes when live', (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'α', 'β')
  a.counter('a').increment()
  const all = readAll(a.changes({ live: true }))
  const fresh = readAll(a.changes({ old: false, live: true }))
  const none = readAll(a.changes({ old: false }))
  t.deepEqual([all.names, fresh.names, none.names], [['a1'], [], []])
  t.equal(none.end, true, 'neither old nor live is nothing')
  a.counter('b').increment()
  link(a, b)
  b.counter('c').increment(5)
  clock.run(500)
  t.deepEqual(all.names, ['a1', 'b2', 'c1'])
  t.deepEqual(fresh.names, ['b2', 'c1'])
  t.equal(all.end, undefined, 'and it is open still')
  t.end()
})

test('shows a change like the change event does', (t) => {
  const { clock, store } = written()
  const shown: unknown[] = []
  store.on('change', (change) => shown.push(change))
  store.changes({ live: true })(null, (_end, change) => shown.push(change))
  store.counter('n').decrement(2)
  clock.settle()
  t.deepEqual(shown[1], shown[0])
  t.deepEqual((shown[0] as ChangeView).body, [0, 2])
  t.end()
})

test("yields only each cell's newest change to a slow reader", (t) => {
  const { clock, store } = written('a', 'b')
  const source = store.changes({ live: true })
  const got: string[] = []
  const read = (): void => source(null, (_end, change) => got.push(`${change?.name ?? ''}${change?.seq ?? ''}`))
  read()
  t.deepEqual(got, ['a1'])
  for (let i = 0; i < 1_000; i += 1) store.counter('b').increment()
  store.counter('c').increment()
  clock.settle()
  t.deepEqual(got, ['a1'], 'nothing comes unasked')
  read()
  read()
  read()
  t.deepEqual(got, ['a1', 'b1002', 'c1003'])
  store.counter('b').increment()
  store.counter('b').increment()
  clock.settle()
  t.deepEqual(got, ['a1', 'b1002', 'c1003', 'b1005'], 'an open read is answered after the turn, with the newest')
  t.end()
})

test('yields the same to many readers at different positions', (t) => {
  const { clock, store } = written()
  for (let i = 0; i < 300; i += 1) store.counter(`n${i}.`).increment()
  const early = readAll(store.changes({ live: true }))
  for (let i = 0; i < 300; i += 2) store.counter(`n${i}.`).increment()
  clock.settle()
  const late = readAll(store.changes({ live: true }))
  t.equal(early.names.length, 450)
  t.equal(late.names.length, 300)
  t.deepEqual(late.names.slice(-150), early.names.slice(-150))
  t.end()
})

test('ends an aborted reader, and does not call it again', (t) => {
  const { clock, store } = written('a')
  const source = store.changes({ live: true, old: false })
  const told: unknown[] = []
  source(null, (end) => told.push(['read', end]))
  const enough = new Error('enough')
  source(enough, (end) => told.push(['abort', end]))
  store.counter('b').increment()
  clock.settle()
  t.deepEqual(told, [['read', enough], ['abort', enough]])
  const early = store.changes()
  early(true, (end) => told.push(end))
  early(null, (end) => told.push(end))
  t.deepEqual(told.slice(2), [true, true])
  t.end()
})

test('answers a second read with ERR_BUSY while the first is pending', (t) => {
  const { clock, store } = written()
  const source = store.changes({ live: true })
  const told: unknown[] = []
  source(null, (end, change) => told.push(['first', end, change?.name]))
  source(null, (end) => told.push(['second', codeOf(end)]))
  store.counter('a').increment()
  clock.settle()
  t.deepEqual(told, [['second', 'ERR_BUSY'], ['first', null, 'a']])
  t.end()
})

test('yields no repeated add to a reader of new changes when the first add came before it', (t) => {
  const { clock, store } = written()
  store.set('tags').add('red')
  const fresh = readAll(store.changes({ old: false, live: true }))
  store.set('tags').add('red')
  store.set('tags').add('blue')
  clock.settle()
  t.deepEqual(fresh.names, ['tags3'])
  t.end()
})

test('ends live readers on close, and still yields stored changes afterwards', async (t) => {
  const { store } = written('a')
  const live = readAll(store.changes({ live: true }))
  await store.close()
  t.deepEqual(live, { end: true, names: ['a1'] })
  t.deepEqual(readAll(store.changes()), { end: true, names: ['a1'] })
  t.deepEqual(readAll(store.changes({ live: true })), { end: true, names: ['a1'] }, 'and nothing is to come')
})

test('yields a write from just before close to live readers', async (t) => {
  const { clock, store } = written('a')
  const live = readAll(store.changes({ live: true }))
  const fresh = readAll(store.changes({ live: true, old: false }))
  store.counter('b').increment()
  store.counter('c').increment()
  const closed = store.close()
  clock.settle()
  await closed
  t.deepEqual(live, { end: true, names: ['a1', 'b2', 'c3'] })
  t.deepEqual(fresh, { end: true, names: ['b2', 'c3'] })
})

test("yields a write from just before close to a handle's iterator, unless it has ended", async (t) => {
  const store = createStore({ host: 'α' })
  const counter = store.counter('calls')
  const [all, left]: number[][] = [[], []]
  const leave = new AbortController()
  const reading = Promise.all([[all, {}], [left, { signal: leave.signal }]].map(async ([values, options]) => {
    for await (const value of counter.changes(options as object)) (values as number[]).push(value)
  }))
  counter.increment()
  await new Promise(setImmediate)
  await new Promise(setImmediate)
  counter.increment()
  leave.abort()
  await store.close()
  await reading
  t.deepEqual([all, left], [[1, 2], [1]])
})

test("emits a live reader's exception during close as error, and closes", async (t) => {
  const { clock, store } = written()
  const peer = storeAt(clock, 'β')
  link(store, peer)
  clock.settle()
  const errors: unknown[] = []
  store.on('error', (error) => errors.push(error))
  const mine = new Error('mine')
  store.changes({ live: true })(null, () => {
    throw mine
  })
  const closed = store.close()
  clock.settle()
  await closed
  t.deepEqual([errors, peer.peers().map(({ connected }) => connected)], [[mine], [false]])
})

test('lets a reader write, read another source or abort in its callback', (t) => {
  const { clock, store } = written('a', 'b')
  const source = store.changes({ live: true })
  const got: string[] = []
  const next = (): void => source(null, (end, change) => {
    if (end) return
    got.push(`${change?.name ?? ''}${change?.seq ?? ''}`)
    if (got.length === 1) store.counter('c').increment()
    if (got.length === 2) got.push(String(readAll(store.changes()).names.length))
    if (change?.name === 'c') return source(true, () => got.push('left'))
    next()
  })
  next()
  clock.settle()
  t.deepEqual(got, ['a1', 'b2', '3', 'c3', 'left'])
  t.end()
})
