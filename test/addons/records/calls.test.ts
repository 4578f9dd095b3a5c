/**
 * Tests the calls of a list at one host.
 */
import { createHash } from 'node:crypto'
import { mock } from 'node:test'
import test from 'tape'
import { createStore } from '../../../index.js'
import { limits } from '../../../lib/base/limits.js'
import { createSmallStore } from '../../../addons/node/browser/create-small.js'
import { records } from '../../../addons/entries/records.js'
import { Clock } from '../../support/clock.js'
import { slow } from '../../support/slow.js'
import { storeAt } from '../../support/stores.js'
import { refuses } from '../../support/thrown.js'
import { cellsOf, titles } from './lists.js'

function start(options: Parameters<typeof storeAt>[2] = {}) {
  const clock = new Clock()
  const store = storeAt(clock, 'ann', options).on('filling', () => {})
  return { clock, store, list: records(store, 'todo/') }
}

test('stores rows under these names, which later versions must read', async (t) => {
  const { store, list } = start({ now: () => 2 ** 40, random: () => 0.5 })
  const id = list.insert({ title: 'a', due: 1 })
  const keyed = list.insert({ title: 'b' }, { key: 'é', time: 1, before: id })
  list.update(id, { title: 'A', due: undefined })
  list.move(keyed, {})
  const tail = createHash('sha256').update('é').digest().readBigUInt64BE() | 1n
  t.equal(id, '040000000000008888888888888889')
  t.equal(keyed, `00000000000400${tail.toString(16)}`)
  t.deepEqual(Object.fromEntries(store.names().map(({ name }) => [name, store.register(name).value])), {
    [`todo/${id}`]: { title: 'A', $edited: 2 ** 50 + 3 },
    [`todo/${id}.title`]: ['A'],
    [`todo/${id}.due`]: [],
    [`todo/${keyed}`]: { title: 'b', $at: '03ffffffffffff' },
    [`todo/${keyed}.`]: '04000000000001'
  })
  t.deepEqual(list.value, [{ id, title: 'A' }, { id: keyed, title: 'b' }])
})

test('keeps handles, arrays and rows when they have not changed', async (t) => {
  const { store, list } = start()
  const first = list.insert({ title: 'a' })
  list.insert({ title: 'b' })
  const newest = list.newest(1).value
  list.update(first, { title: 'A' })
  t.equal(records(store, 'todo/').newest(1).value, newest)
  const edited = list.get(first)
  list.move(first, { before: null })
  t.equal(list.value[1], edited)
  t.deepEqual([0, 1, 9].map((count) => titles(list.newest(count))), ['', 'A', 'A b'])
  t.equal(JSON.stringify(list), JSON.stringify(list.value))
})

test('calls subscribers once, during each write, until they stop', async (t) => {
  const { clock, store, list } = start()
  const heard: string[] = []
  const errors: unknown[] = []
  store.on('error', (error) => errors.push(error))
  list.subscribe(() => JSON.parse(''))
  const stop = list.newest(5).subscribe(() => heard.push(titles(list)))
  clock.run(10)
  const id = list.insert({ title: 'a' })
  list.update(id, { title: 'b', done: true })
  t.deepEqual(heard, ['a', 'b'])
  clock.run(10)
  stop()
  list.delete(id)
  t.deepEqual([heard, errors.length], [['a', 'b'], 3])
})

test('writes nothing when a call would change nothing', async (t) => {
  const { store, list } = start()
  const gone = list.insert({ title: 'gone' }, { key: 'gone' })
  const id = list.insert({ size: { x: 1, y: 2 } }, { key: 'kept' })
  list.delete(gone)
  const before = cellsOf(store)
  t.ok(list.update(id, { ...list.get(id), size: { y: 2, x: 1 }, absent: undefined }))
  for (const next of [id, gone, null]) t.ok(list.move(id, { before: next }))
  t.deepEqual([list.insert({}, { key: 'gone' }), list.insert({}, { key: 'kept' })], [gone, id])
  for (const one of [gone, '', `${id}x`]) t.notOk(list.update(one, { title: '' }) || list.move(one, {}) || list.delete(one))
  t.deepEqual(cellsOf(store), before)
})

test('throws and changes nothing when a call is not valid', async (t) => {
  const { store, list } = start()
  const id = list.insert({ title: 'a' })
  const before = cellsOf(store)
  const cycle: Record<string, unknown> = {}
  cycle['self'] = cycle
  const values = [new Date(), NaN, 1n, () => {}, [undefined], cycle, 'x'.repeat(store.core.limits.bodyBytesMax)]
  const rows = [
    null,
    undefined,
    'a',
    [],
    new Map(),
    { id: 'x' },
    { $at: '0' },
    { '': 1 },
    ...values.map((bad) => ({ title: 'b', bad }))
  ]
  const places = [null, id, { after: id }, { before: list.get(id) }, { time: 1 }, { key: 1 }, { key: '', time: 2 ** 43 }]
  const calls = [
    ...rows.flatMap((row) => [() => list.insert(row as never), () => list.update(id, row as never)]),
    ...places.flatMap((place) => [() => list.insert({}, place as never), () => list.move(id, place as never)]),
    ...[-1, 1.5, '5', undefined].map((count) => () => list.newest(count as never)),
    ...['todo', '', 7, '\ud800/', `todo/${id}.x/`].map((prefix) => () => records(store, prefix as never)),
    ...[null, Promise.resolve(store), createSmallStore({ host: 'page' })].map((one) => () => records(one as never, 'a/')),
    ...[null, {}, () => true].map((schema) => () => records(store, 'todo/', schema as never)),
    () => list.update(id, { title: 'b', ['x'.repeat(256)]: 1 }),
    () => list.delete(list.get(id) as never),
    () => list.subscribe(undefined as never)
  ]
  for (const [i, call] of calls.entries()) refuses(t, call, 'ERR_OPTION', `call ${i}`)
  t.deepEqual(cellsOf(store), before)
})

test('takes the longest prefix under which rows can move, and refuses a longer one', async (t) => {
  const { store } = start()
  const list = records(store, `${'x'.repeat(224)}/`)
  const id = list.insert({ title: 'a' })
  list.insert({ title: 'b' })
  list.move(id, {})
  t.equal(titles(list), 'b a')
  refuses(t, () => records(store, `${'x'.repeat(225)}/`), 'ERR_OPTION', 'one byte more')
})

test('writes no field of an update when the store has space for only one', async (t) => {
  const { list } = start({ limits: { cellsMax: 100 } })
  const [id = ''] = Array.from({ length: 99 }, () => list.insert({ title: 'a' }))
  refuses(t, () => list.update(id, { title: 'b', done: true }), 'ERR_FULL', 'two fields')
  t.deepEqual(list.get(id), { id, title: 'a' })
  t.ok(list.update(id, { title: 'b' }))
})

test('reads, but refuses writes, when the store is closed', async (t) => {
  const { store, list } = start()
  const id = list.insert({ title: 'a' })
  void store.close()
  for (const call of [() => list.insert({}), () => list.update(id, {}), () => list.move(id, {}), () => list.delete(id)]) {
    refuses(t, call, 'ERR_CLOSED', 'a write')
  }
  t.equal(titles(records(store, 'todo/')), 'a')
})

test('edits and removes a field when it has an unusual name', async (t) => {
  const { list } = start()
  for (const field of ['a/b', 'a.b', '__proto__', 'constructor', 'toJSON', 'then', '0', 'line\n', `/${'1'.repeat(30)}`]) {
    const id = list.insert({ [field]: 1 })
    list.update(id, { [field]: { x: 1 } })
    t.equal(JSON.stringify(list.get(id)), JSON.stringify({ [field]: { x: 1 }, id }))
    list.update(id, { [field]: undefined })
    t.deepEqual(list.get(id), { id })
  }
})

test('leaves names that look like deleted rows when no list has their prefix', async (t) => {
  const { clock, store } = start()
  const name = `file/${'1'.repeat(30)}`
  for (const one of [name, `${name}.png`]) store.register(one).write(1)
  store.register(name).clear()
  clock.run(10)
  t.equal(store.register(`${name}.png`).value, 1)
})

test('keeps positions short when a thousand rows go into one gap', slow, async (t) => {
  for (const isRising of [true, false]) {
    const { store, list } = start()
    const ids = [list.insert({}), list.insert({})]
    for (let i = 0; i < 1_000; i += 1) {
      const index = isRising ? ids.length - 1 : 1
      ids.splice(index, 0, list.insert({}, { before: ids[index] }))
    }
    t.equal(list.value.map(({ id }) => id).join(), ids.join())
    t.ok(store.names().every(({ name }) => JSON.stringify(store.register(name).value).length < 50))
    for (const id of ids.splice(1, 900)) list.delete(id)
    t.equal(list.value.map(({ id }) => id).join(), ids.join())
  }
})

test('scans a large store in slices for a window, and at once for any other call', slow, async (t) => {
  for (const isPatient of [true, false]) {
    const clock = new Clock()
    const store = storeAt(clock, 'ann')
    const nameOf = (i: number): string => `todo/${String(i).padStart(29, '0')}1`
    for (let title = 0; title < 10_000; title += 1) store.register(nameOf(title)).write({ title })
    const list = records(store, 'todo/')
    const heard: string[] = []
    list.newest(2).subscribe(() => heard.push(titles(list.newest(2))))
    t.equal(titles(list.newest(2)), '')
    store.delete({ kind: 'register', name: nameOf(9_999) })
    if (!isPatient) t.equal(list.value.length, 9_999)
    clock.run(100)
    t.deepEqual(heard, ['9998 9997'])
    t.equal((await list.ready()).length, 9_999)
  }
})

test('inserts and moves rows when a malformed row has the highest position that fits a register', async (t) => {
  const { store, list } = start()
  const first = list.insert({ title: 'a' })
  const malformed = `todo/${'f'.repeat(30)}`
  store.register(malformed).write(null)
  store.register(`${malformed}.`).write('f'.repeat(limits.bodyBytesMax - 2))
  list.insert({ title: 'b' })
  list.move(first, { before: null })
  list.insert({ title: 'c' })
  t.equal(titles(list), 'b a c')
})

test('puts each row in its place when one is inserted before each of 600 rows', slow, (t) => {
  const { list } = start()
  const ids = Array.from({ length: 600 }, () => list.insert({}))
  const expected = ids.flatMap((before) => [list.insert({}, { before }), before])
  t.equal(list.value.findIndex(({ id }, i) => id !== expected[i]), -1)
  t.end()
})

test('calls the secure generator once when it inserts a row', async (t) => {
  const store = createStore({ host: 'ann' })
  const list = records(store, 'todo/')
  const generator = mock.method(crypto, 'getRandomValues')
  const tails = Array.from({ length: 100 }, () => list.insert({}).slice(-16))
  generator.mock.restore()
  t.equal(generator.mock.callCount(), 100)
  t.equal(new Set(tails).size, 100)
  t.equal([...new Set(tails.join(''))].sort().join(''), '0123456789abcdef')
  await store.close()
})
