/**
 * Tests distinct counts: the estimation error, that a text counts once at any number of hosts, and
 * that few cells are kept.
 */
import * as fc from 'fast-check'
import test from 'tape'
import { link, type Store } from '../../../index.js'
import { DistinctKind, estimateOf, markOf, registers } from '../../../addons/kinds/distinct/distinct-kind.js'
import { distinct } from '../../../addons/entries/kinds.js'
import { Clock } from '../../support/clock.js'
import { storeAt } from '../../support/stores.js'
import { thrown } from '../../support/thrown.js'
import { slow } from '../../support/slow.js'
import { seed } from '../../support/seed.js'

/** The numbers as texts. To format them anew for each sketch would be a third of the work. */
const numerals: string[] = []

/** The ranks of a sketch of `count` texts. */
function sketch(seed: string, count: number): Uint8Array {
  const ranks = new Uint8Array(registers)
  for (let i = 0; i < count; i += 1) {
    const { register, rank } = markOf(seed + (numerals[i] ??= String(i)))
    ranks[register] = Math.max(ranks[register] as number, rank)
  }
  return ranks
}

test('estimates with an error of 1.6 % and no bias, from ten texts to a million', slow, (t) => {
  for (const [count, rounds] of [[10, 400], [1_000, 400], [10_000, 200], [100_000, 60], [1_000_000, 8]] as const) {
    for (const seed of ['', '10.0.', 'caller-']) {
      const errors = Array.from({ length: rounds }, (_, round) => estimateOf(sketch(`${seed}${round}/`, count)) / count - 1)
      const deviation = Math.sqrt(errors.reduce((sum, error) => sum + error * error, 0) / rounds)
      const mean = errors.reduce((sum, error) => sum + error, 0) / rounds
      t.ok(
        deviation < 0.0163 * (1 + 2 / Math.sqrt(rounds)),
        `${count} texts "${seed}…": a standard deviation of ${(100 * deviation).toFixed(2)} %`
      )
      t.ok(Math.abs(mean) < (3 * 0.0163) / Math.sqrt(rounds), `on an average ${(100 * mean).toFixed(2)} %`)
    }
  }
  t.end()
})

test('estimates within three standard deviations when a sketch is sparse, dense or full', (t) => {
  t.equal(estimateOf(sketch('', 0)), 0)
  for (const count of [100, 4_000, 50_000]) {
    const estimate = estimateOf(sketch('caller-', count))
    t.ok(Math.abs(estimate / count - 1) < 3 * 0.0163, `${Math.round(estimate)} of ${count}`)
  }
  t.end()
})

test('counts the texts of all hosts together, and keeps one cell', slow, (t) => {
  const clock = new Clock()
  const stores = ['alpha', 'beta', 'gamma'].map((host) => storeAt(clock, host, { kinds: [distinct] })) as [Store, Store, Store]
  const [alpha, beta] = stores.map((store) => store.use(distinct, 'callers'))
  link(stores[0], stores[1])
  link(stores[1], stores[2])
  for (let i = 0; i < 3_000; i += 1) {
    alpha?.add(`caller ${i}`)
    beta?.add(`caller ${i + 1_500}`)
    if (i % 100 === 0) clock.run(10)
  }
  clock.run(1_000)
  const values = stores.map((store) => store.use(distinct, 'callers').value)
  t.equal(new Set(values).size, 1, 'all read the same')
  t.ok(Math.abs((values[0] ?? 0) - 4_500) < 250, `${values[0]} of 4,500`)
  beta?.add('one more that is new')
  for (let i = 0; i < 100; i += 1) beta?.add(`new ${i}`)
  clock.run(1_000)
  t.deepEqual(stores.map((store) => store.explain('callers')[0]?.cells.length), [1, 1, 1], 'one cell says all')
  t.equal(thrown(() => alpha?.add(1 as unknown as string)), 'ERR_OPTION')
  t.end()
})

test('reaches the same sketch when changes arrive in any order and repeatedly', slow, async (t) => {
  const texts = fc.array(fc.array(fc.string(), { maxLength: 30 }), { minLength: 1, maxLength: 4 })
  await fc.assert(
    fc.property(texts, fc.iterator(fc.nat(), { minLength: Infinity }), (sets, order) => {
      const clock = new Clock()
      const writers = sets.map((set, i) => {
        const store = storeAt(clock, `w${i}`, { kinds: [distinct] })
        for (const text of set) store.use(distinct, 'n').add(text)
        return store
      })
      const readers = ['a', 'b'].map((host) => {
        const reader = storeAt(clock, host, { kinds: [distinct] })
        // Some changes arrive twice.
        for (let i = 0; i < 2 * writers.length; i += 1) {
          const cut = link(writers[(order.next().value as number) % writers.length] as Store, reader)
          clock.run(100)
          cut()
        }
        for (const writer of writers) link(writer, reader)
        clock.run(500)
        return reader
      })
      const shown = readers.map((reader) =>
        JSON.stringify(reader.explain('n').flatMap(({ cells }) => cells.map(({ author, body }) => [author, body])).sort())
      )
      return shown[0] === shown[1] && readers[0]?.use(distinct, 'n').value === readers[1]?.use(distinct, 'n').value
    }),
    { seed, numRuns: 60 }
  )
  t.pass('60 runs')
})

/** Returns a new host that has added these texts. */
function adding(clock: Clock, host: string, texts: string[], expire?: number): Store {
  const store = storeAt(clock, host, { kinds: [distinct] })
  for (const text of texts) store.use(distinct, 'callers', { expire }).add(text)
  return store
}

test('counts a text once when two hosts add it apart', (t) => {
  const clock = new Clock()
  const stores: [Store, Store] = [adding(clock, 'a', ['x', 'y', 'x']), adding(clock, 'b', ['y', 'z'])]
  link(...stores)
  clock.run(100)
  t.deepEqual(stores.map((store) => store.use(distinct, 'callers').value), [3, 3])
  t.end()
})

test('reads the sketch of all texts, and then keeps one cell, when a dense and a sparse sketch meet', slow, (t) => {
  const clock = new Clock()
  const texts = Array.from({ length: 2_000 }, (_, i) => `caller ${i}`)
  const stores: [Store, Store] = [adding(clock, 'a', texts.slice(0, 1_800)), adding(clock, 'b', texts.slice(1_700))]
  const lengths = stores.map((store) => (store.explain('callers')[0]?.cells[0]?.body as string).length)
  t.deepEqual(lengths.map((length) => length === registers), [true, false])
  const read = (): unknown => stores.map((store) => [store.use(distinct, 'callers').value, store.statistics().cells])
  const expected = (count: number, cells: number): unknown =>
    stores.map(() => [Math.round(estimateOf(sketch('caller ', count))), cells])
  link(...stores)
  clock.run(100)
  t.deepEqual(read(), expected(2_000, 2))
  for (let i = 1_990; i < 2_010; i += 1) stores[1].use(distinct, 'callers').add(`caller ${i}`)
  clock.run(100)
  t.deepEqual(read(), expected(2_010, 1))
  t.end()
})

test('keeps a cell when the cell that has all its texts expires earlier', (t) => {
  const clock = new Clock()
  const [soon, late] = [clock.date() + 10_000, clock.date() + 3_600_000]
  const stores: [Store, Store] = [adding(clock, 'a', ['x'], late), adding(clock, 'b', ['x', 'y'], soon)]
  link(...stores)
  clock.run(100)
  t.deepEqual(stores.map((store) => store.explain('callers')[0]?.cells.length), [2, 2])
  clock.run(60_000)
  t.deepEqual(stores.map((store) => store.use(distinct, 'callers').value), [2, 2])
  t.end()
})

test('refuses a body from a peer unless it is a valid sketch', (t) => {
  const kind = new DistinctKind()
  const dense = '1'.repeat(registers)
  for (const body of ['', '001', '00101A', dense]) t.equal(kind.decode(body, ''), body, `${body.slice(0, 12)} is taken`)
  for (const body of [
    '0',
    '000',
    '00A001',
    '001001',
    '00~',
    'ä01',
    '0'.repeat(registers - 1),
    `${dense}1`,
    `~${dense.slice(1)}`,
    1,
    null,
    []
  ]) {
    t.equal(kind.decode(body, ''), undefined, `${JSON.stringify(body).slice(0, 12)} is not`)
  }
  t.equal(kind.decode('', 'part'), undefined)
  t.end()
})

test('comes to rest when hosts add in a listener with ever later expiries, and hears of each new text', (t) => {
  const clock = new Clock()
  const stores = ['α', 'β', 'γ'].map((host) => storeAt(clock, host, { kinds: [distinct] })) as [Store, Store, Store]
  link(stores[0], stores[1])
  link(stores[1], stores[2])
  const heard: number[] = []
  let expire = stores[0].now() + 3_600_000
  for (const store of stores) {
    const callers = store.use(distinct, 'callers')
    callers.on('change', (count) => {
      if (heard.push(count) < 100) callers.add('ann', { expire: expire += 1 })
    })
  }
  for (const text of ['ann', 'bob']) {
    stores[0].use(distinct, 'callers').add(text)
    clock.run(10_000)
  }
  t.deepEqual(
    [heard, stores.map((store) => store.use(distinct, 'callers').expire)],
    [[1, 1, 1, 2, 2, 2], [expire, expire, expire]]
  )
  t.end()
})
