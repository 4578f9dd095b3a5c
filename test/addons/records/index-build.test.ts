/**
 * Tests how the indexes of a long list read its rows, which fields they guess, and their hashes.
 */
import test from 'tape'
import { createStore } from '../../../index.js'
import type { Json } from '../../../lib/base/json.js'
import { records, type StandardSchema } from '../../../addons/entries/records.js'
import { hashOfKey } from '../../../addons/records/field-hasher.js'
import { portOf } from '../../../addons/records/port.js'
import { Clock } from '../../support/clock.js'
import { heapAfterGc } from '../../support/gc.js'
import { slow } from '../../support/slow.js'
import { storeAt } from '../../support/stores.js'
import { countingSchema, fill, longRows, titles, whileWorkWaits } from './lists.js'

type Fields = Record<string, string | number | boolean>

const nameOf = (i: number): string => `post/${String(i).padStart(29, '0')}1`
const numbers = (length: number): number[] => Array.from({ length }, (_, i) => i)

/** A scanned list whose rows also have the field `board`. */
function start(rowOf: (i: number) => Record<string, Json>, schema?: StandardSchema, size = longRows) {
  const clock = new Clock()
  const store = storeAt(clock, 'ann')
  fill(store, 'post/', size, (i) => ({ board: i % 10, ...rowOf(i) }))
  const posts = records(store, 'post/', schema as StandardSchema<Fields> | undefined)
  posts.get('')
  return { clock, store, posts }
}

/** Builds the index of `board`. Returns those of some fields whose first count then validates no row. */
function guessedOf(fields: string[], rowOf: (i: number) => Record<string, Json>, size?: number): string[] {
  const schema = countingSchema()
  const { clock, posts } = start(rowOf, schema, size)
  posts.where('board', 0)
  clock.run(100)
  return fields.filter((field) => {
    schema.reads = 0
    return posts.where(field, null).count.valueSoFar !== undefined && schema.reads === 0
  })
}

test('validates only the rows of a view when the first build was for another field', (t) => {
  const schema = countingSchema()
  const { clock, posts } = start((title) => (title % 2 === 0 ? { title } : { title, tags: [`t${title % 1_000}`] }), schema)
  posts.where('board', 0)
  clock.run(100)
  schema.reads = 0
  t.deepEqual([titles(posts.where('tags', 't7')), schema.reads], ['7 1007 2007', 3])
  t.end()
})

test('guesses a field only when its keys have at most 100 characters, and at most 16 are in a row', (t) => {
  const rowOf = (i: number): Record<string, Json> => {
    const [few, many] = i % 16 === 0 ? [numbers(16), numbers(17)] : [[], []]
    return { short: 'x'.repeat(100), long: 'x'.repeat(101), few, many, nested: {} }
  }
  t.deepEqual(guessedOf(Object.keys(rowOf(0)), rowOf), ['short', 'few'])
  t.end()
})

test('guesses a field only when it has at most two keys a row on average, also before the sample', (t) => {
  const rowOf = (i: number): Record<string, Json> => ({ two: numbers(2), three: numbers(3), old: numbers(i < 500 ? 16 : 1) })
  t.deepEqual(guessedOf(['two', 'three', 'old'], rowOf), ['two'])
  t.end()
})

test('leaves out the rows that have expired by a jump of the clock when a view is opened', (t) => {
  let now = Date.now()
  const store = createStore({ host: 'a', time: new Clock(), now: () => now })
  for (let i = 0; i < 20; i += 1) store.register(nameOf(i)).write({ board: 1 }, i < 10 ? {} : { expire: now + 60_000 })
  const posts = records(store, 'post/')
  t.equal(posts.newest(1).value.length, 1)
  now += 61_000
  const view = posts.where('board', 1)
  t.deepEqual([view.value.length, view.count.value], [10, 10])
  t.end()
})

test('guesses at most four fields, and only when a list has over 2,000 rows', (t) => {
  const row = { a: 1, b: 1, c: 1, d: 1, e: 1 }
  t.deepEqual([2_000, 2_001].map((size) => guessedOf(Object.keys(row), () => row, size)), [[], ['a', 'b', 'c', 'd']])
  t.end()
})

test('finds all rows by a guessed field when an old or a new row has many keys in it', (t) => {
  for (const isOld of [true, false]) {
    const { clock, store, posts } = start((title) => ({ title, tags: numbers(isOld && title === 50 ? 30 : 1) }))
    posts.where('board', 0)
    clock.run(100)
    for (const title of [50, 60]) store.register(nameOf(title)).write({ title, tags: numbers(30) })
    clock.run(100)
    t.equal(titles(posts.where('tags', 29)), '50 60')
  }
  t.end()
})

for (const [which, drawings] of [['all rows', longRows], ['only the rows before the sample', 1_000]] as const) {
  test(`keeps little for a field without a view when ${which} have 300 numbers in it`, slow, (t) => {
    const size = drawings === longRows ? longRows : drawings + longRows
    const { clock, posts } = start((i) => ({ points: numbers(i < drawings ? 300 : 2) }), undefined, size)
    clock.run(100)
    const before = heapAfterGc()
    const { count } = posts.where('board', 7)
    clock.run(100)
    const bytes = heapAfterGc() - before
    t.ok(bytes < 2e6, `${bytes} bytes`)
    t.equal(count.value, size / 10)
    t.end()
  })
}

test("runs no getter of the schema's class when it indexes a field without a view", (t) => {
  let calls = 0
  class Post {
    constructor(readonly board: unknown) {}

    get link(): number {
      return calls += 1
    }
  }
  const validate = (row: unknown) => ({ value: new Post((row as Fields)['board']) })
  const { clock, posts } = start(() => ({ link: 'a:b' }), { '~standard': { validate } })
  const { count } = posts.where('board', 7)
  clock.run(100)
  t.deepEqual([count.value, calls], [longRows / 10, 0])
  t.end()
})

test("counts the rows of a view when a row's own getter throws for another field", (t) => {
  const validate = (row: unknown) => ({
    value: {
      ...row as Fields,
      get link(): never {
        throw new Error('no link')
      }
    }
  })
  const { clock, posts } = start(() => ({ link: 'a:b' }), { '~standard': { validate } })
  const { count } = posts.where('board', 7)
  clock.run(100)
  t.equal(count.value, longRows / 10)
  t.end()
})

// JSON.parse of Node 26.8 takes an escaped key for that of an earlier object which is still alive.
test("finds rows by a field with a quote in its name when another object's field has a backslash", slow, (t) => {
  const earlier: unknown = JSON.parse(JSON.stringify({ 'board': 0, 'size \\': 3 }))
  const { posts } = start((i) => ({ 'size "': i % 2 }), undefined, 100)
  t.deepEqual([posts.where('size "', 1).count.value, earlier], [50, { 'board': 0, 'size \\': 3 }])
  t.end()
})

for (const when of ['before the build reads it', 'after the build has read it', 'before the list hears of it'] as const) {
  test(`leaves out a row that expires during the build, ${when}`, async (t) => {
    const clock = new Clock()
    let aheadMs = 0
    const store = storeAt(clock, 'ann', { now: () => clock.date() + aheadMs })
    const expiring = when === 'after the build has read it' ? longRows : 0
    store.register(nameOf(expiring)).write({ title: 'expiring', isPinned: true }, { expire: store.now() + 1_000 })
    for (let title = 1; title < longRows; title += 1) store.register(nameOf(title)).write({ title, isPinned: title === 7 })
    clock.run(100)
    const posts = records(store, 'post/')
    posts.get('')
    const view = posts.where('isPinned', true)
    const heard: unknown[] = [view.count.valueSoFar]
    view.count.subscribe(() => heard.push(view.count.valueSoFar))
    if (when === 'before the list hears of it') {
      aheadMs = 1_000
      t.equal(titles(view), '7')
    } else await whileWorkWaits(clock, () => clock.run(2_000))
    clock.run(2_000)
    t.deepEqual([heard[0], heard.at(-1), titles(view)], [undefined, 1, '7'])
  })
}

test("shows the schema no other name's value when that has taken the cell of a row during the build", async (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'ann', { limits: { graceMs: 1_000, skewMsMax: 1_000 } })
  const rows = numbers(1_000)
  for (const i of rows) store.register(nameOf(i)).write({ sort: 'post' }, { expire: store.now() + 1_000 })
  const seen = new Set<unknown>()
  const validate = (row: unknown) => {
    seen.add((row as Fields)['sort'])
    return { value: row as Fields }
  }
  const posts = records(store, 'post/', { '~standard': { validate } })
  clock.settle()
  const { count } = posts.where('sort', 'post')
  t.equal(count.valueSoFar, undefined)
  // After this write, the list hears of further changes only when the build has had its next slice.
  store.register(nameOf(rows.length)).write({ sort: 'post' })
  await whileWorkWaits(clock, () => {
    clock.run(10_000)
    for (const i of rows) store.register(`draft/${i}`).write({ sort: 'draft' })
  })
  clock.run(100)
  t.deepEqual([[...seen], count.value], [['post'], 1])
})

test('tells keys apart when they differ only in their type', (t) => {
  const keys = [true, 'true', false, 'false', null, 'null', 1, '1', 0.5, '0.5', '', 0]
  const { posts } = start((i) => ({ key: keys[i % keys.length] ?? null }), undefined, 10 * keys.length)
  const counts = [...keys, Infinity, NaN].map((key) => posts.where('key', key).count.value)
  t.deepEqual(counts, [...keys.map(() => 10), 0, 0])
  t.end()
})

test('confuses two keys only at the host whose secret has chosen them, even if hosts have equal options', (t) => {
  const stores = [0, 1].map(() => storeAt(new Clock(), 'ann', { random: () => 0.5 }))
  // A number is its own hash, so whoever knows a host's secret can make a collision there.
  const twins = stores.map((store) => hashOfKey('soup', portOf(store).hashSecret))
  const counts = stores.map((store) => {
    fill(store, 'post/', 3, (i) => ({ tag: twins[Math.min(i, 1)] ?? null }))
    return records(store, 'post/').where('tag', 'soup').count.value
  })
  t.deepEqual(counts, [1, 2])
  t.end()
})

test("gives a string's hash 53 bits, in two parts that each depend on their own key", (t) => {
  const hashesWith = (high: number, low: number) => numbers(64).map((i) => hashOfKey(`k${i}`, [[high, 0], [low, 0]]))
  const changedBits = (others: number[]): bigint =>
    hashesWith(1, 2).reduce((bits, hash, i) => bits | (BigInt(hash) ^ BigInt(others[i] ?? 0)), 0n)
  t.deepEqual([changedBits(hashesWith(3, 2)), changedBits(hashesWith(1, 3))], [2n ** 53n - 2n ** 21n, 2n ** 21n - 1n])
  t.end()
})
