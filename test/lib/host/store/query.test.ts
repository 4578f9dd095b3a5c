import test from 'tape'
import {
  bigint,
  createStore,
  link,
  type LiveQuery,
  type Numbers,
  type Page,
  type Query,
  type QueryRow,
  type Store
} from '../../../../index.js'
import { slidingWindow } from '../../../../addons/entries/kinds.js'
import { createStore as createSmallStore, query } from '../../../../addons/entries/browser.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { compareIn, pageOf, selectionOf } from '../../../../lib/base/query.js'
import { Clock } from '../../../support/clock.js'
import { slow } from '../../../support/slow.js'
import { storeAt } from '../../../support/stores.js'
import { thrown } from '../../../support/thrown.js'

const top = { kind: 'counter', prefix: 'votes/', order: 'value', descending: true } as const

function pairsOf({ rows }: Page): string {
  return rows.map(({ name, value }) => `${name}=${JSON.stringify(value)}`).join(' ')
}

function fill(store: Store, prefix: string, count: number): void {
  for (let i = 0; i < count; i += 1) store.counter(`${prefix}${i}`).increment(i + 1)
}

/** Runs the scan of a query, and returns its page. */
function settled<Value>(clock: Clock, handle: LiveQuery<Value>): Page<Value> {
  void handle.valueSoFar
  clock.run(0)
  return handle.valueSoFar
}

test('lists names with their values by prefix and kind, and leaves out those without one', async (t) => {
  const store = createStore({ host: 'alpha' })
  store.counter('a/2').increment(2)
  store.register('a/2').write({ two: 2 })
  store.set('a/1').add('x')
  store.counter('a/3', bigint).increment(3n)
  store.register('a/cleared').write(1)
  store.register('a/cleared').clear()
  store.counter('a/deleted').increment()
  store.delete({ kind: 'counter', name: 'a/deleted' })
  store.counter('a0').increment()
  t.deepEqual(await store.query({ prefix: 'a/' }).ready(), {
    rows: [
      { kind: 'set', name: 'a/1', value: ['x'] },
      { kind: 'counter', name: 'a/2', value: 2 },
      { kind: 'register', name: 'a/2', value: { two: 2 } },
      { kind: 'counter:bigint', name: 'a/3', value: 3n }
    ],
    next: null
  })
  t.equal(pairsOf(await store.query({ kind: 'counter', descending: true }).ready()), 'a0=1 a/2=2')
})

test('reaches each row once when it follows next, in every order', async (t) => {
  const store = createStore({ host: 'alpha' })
  const names = ['v/', 'v/a b', 'v/_5f_', 'v/a.b', 'v/ü', 'v/😀', 'v/\uffff']
  names.forEach((name, i) => store.counter(name).increment((i % 3) * 2 - 1))
  for (const order of ['name', 'value'] as const) {
    for (const descending of [false, true]) {
      const asked = { prefix: 'v/', kind: 'counter', order, descending } as const
      const rows: QueryRow[] = []
      let after: string | null = null
      do {
        const page: Page = await store.query({ ...asked, limit: 1, after }).ready()
        rows.push(...page.rows)
        after = page.next
      } while (after !== null && after === encodeURIComponent(after))
      t.equal(rows.length, names.length)
      t.deepEqual(rows, (await store.query(asked).ready()).rows)
    }
  }
})

test('throws ERR_OPTION when a query or its cursor is malformed', async (t) => {
  const store = createStore({ host: 'alpha' })
  fill(store, 'votes/', 3)
  const byName = (await store.query({ limit: 1 }).ready()).next as string
  const byValue = (await store.query({ ...top, limit: 1 }).ready()).next as string
  const wrong: unknown[] = [null, 'votes/', [], { prefix: 1 }, { kind: 'counters' }, { kind: '-counter' }, { kind: 'event' }]
  wrong.push({ order: 'value' }, { order: 'value', kind: 'register' }, { order: 'size' }, { descending: 1 }, { offset: 1 })
  wrong.push(...[0, 1_001, 1.5, '10'].map((limit) => ({ limit })), { ...top, after: byName })
  wrong.push(...['', 'votes/1', 7, byValue, byName.slice(0, -1), `${byName} `].map((after) => ({ after })))
  for (const one of wrong) t.equal(thrown(() => store.query(one as Query)), 'ERR_OPTION', JSON.stringify(one))
  t.equal(store.query({ limit: 1_000 }).value.rows.length, 3)
})

test('calls a subscriber once a turn, and only when its page has changed', (t) => {
  for (const order of ['name', 'value'] as const) {
    const clock = new Clock()
    const store = storeAt(clock, 'alpha')
    fill(store, 'votes/', 5)
    const handle = store.query({ ...top, order, limit: 2 })
    const seen: string[] = []
    const stop = handle.subscribe(() => seen.push(pairsOf(handle.value)))
    const before = handle.value
    store.counter('votes/0').increment()
    store.counter('other').increment(100)
    clock.run(0)
    t.equal(handle.value, before, 'the page is the same object')
    store.counter('votes/4').increment()
    store.counter('votes/4').increment()
    t.equal(handle.value.rows[0]?.value, 7, 'a write shows at once')
    t.equal(handle.value.rows[1], before.rows[1], 'an unchanged row is the same object')
    clock.run(0)
    stop()
    store.counter('votes/4').increment()
    clock.run(0)
    t.deepEqual(seen, ['votes/4=7 votes/3=4'])
  }
  t.end()
})

test('keeps the last page in valueSoFar while it scans again', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'alpha')
  fill(store, 'votes/', 15_000)
  const handle = store.query({ ...top, limit: 1 })
  handle.subscribe(() => {})
  t.deepEqual(handle.valueSoFar, { rows: [], next: null }, 'the first scan takes several turns')
  const first = settled(clock, handle)
  for (let i = 14_000; i < 15_000; i += 1) store.delete({ kind: 'counter', name: `votes/${i}` })
  t.equal(handle.valueSoFar, first)
  clock.run(0)
  t.equal(pairsOf(handle.valueSoFar), 'votes/13999=14000')
  t.end()
})

test('has the right page at each read of a large store, also when many rows have just gone', (t) => {
  const clock = new Clock()
  let aheadMs = 0
  const store = storeAt(clock, 'alpha', { now: () => clock.date() + aheadMs })
  for (let i = 0; i < 6_000; i += 1) store.counter(`votes/a${i}`).increment(i + 2, { expire: store.now() + 1_000 })
  store.counter('votes/b').increment()
  const handles = [store.query({ prefix: 'votes/', limit: 1 }), store.query({ ...top, limit: 1 })]
  const heard: string[] = []
  handles[0]?.subscribe(() => heard.push('by name'))
  t.deepEqual(handles.map((handle) => pairsOf(handle.value)), ['votes/a0=2', 'votes/a5999=6001'])
  clock.run(0)
  t.deepEqual(heard, ['by name'], 'a subscriber hears of a search that a read has finished')
  aheadMs = 2_000
  t.deepEqual(handles.map((handle) => pairsOf(handle.read().value)), ['votes/b=1', 'votes/b=1'])
  t.end()
})

test('refuses a change in place of a page, which equal queries share', (t) => {
  const store = createStore({ host: 'alpha' })
  store.register('cart').write(['tea'])
  const { rows } = store.query<string[]>({ kind: 'register' }).value
  t.throws(() => rows.pop(), TypeError)
  t.throws(() => rows[0]?.value.push('wine'), TypeError)
  t.end()
})

test('throws ERR_FULL beyond rankingsMax, and counts equal queries once', async (t) => {
  const store = createStore({ host: 'alpha', limits: { rankingsMax: 2 } })
  const subscribe = (limit: number): () => void => store.query({ ...top, limit }).subscribe(() => {})
  const stops = [subscribe(1), subscribe(2), subscribe(1)]
  t.deepEqual([thrown(() => subscribe(3)), thrown(() => store.query(top).value)], ['ERR_FULL', 'ERR_FULL'])
  t.equal(await store.query(top).ready().catch(({ code }: { code: string }) => code), 'ERR_FULL')
  stops[1]?.()
  for (let limit = 3; limit < 9; limit += 1) t.deepEqual((await store.query({ ...top, limit }).ready()).rows, [])
})

test('answers a query when the small store of a page imports it', async (t) => {
  const store = createSmallStore({ host: 'page' })
  store.counter('votes/a').increment(2)
  t.equal(pairsOf(await query(store, top).ready()), 'votes/a=2')
})

test('lists a new name inside a listener, and expired names again when the clock is set back', (t) => {
  const clock = new Clock()
  let behindMs = 0
  const store = storeAt(clock, 'alpha', { now: () => clock.date() - behindMs })
  store.counter('a/old').increment(1, { expire: store.now() + 100 })
  settled(clock, store.query({ prefix: 'a/' }))
  clock.run(200)
  store.once('change', () => t.deepEqual(store.names('a/'), [{ kind: 'counter', name: 'a/new' }]))
  store.counter('a/new').increment()
  behindMs = 150
  t.equal(store.names('a/').length, 2)
  t.end()
})

test('ends the iteration of entries when the reader adds names ahead of it', async (t) => {
  const store = createStore({ host: 'alpha' })
  fill(store, 'a/', 600)
  await store.query().ready()
  let count = 0
  for await (const { name } of store.entries('a/')) {
    count += 1
    if (count < 2_000) store.counter(`${name}/copy`).increment()
  }
  t.equal(count, 600)
})

test('agrees with a scan of an unindexed peer after random writes, deletions and expiries', slow, (t) => {
  const seed = Number(process.env.SEED ?? 1)
  t.comment(`seed ${seed}`)
  let state = seed
  const below = (n: number): number => Math.floor((state = (Math.imul(state, 1103515245) + 12345) >>> 0) / 2 ** 32 * n)
  const clock = new Clock()
  const options = { kinds: [slidingWindow], limits: { graceMs: 500, skewMsMax: 100 } }
  const [store, peer] = [storeAt(clock, 'alpha', options), storeAt(clock, 'beta', options)]
  link(store, peer)
  const nameOf = (): string => `${['a/', 'a/1', 'a:', 'b', `c/${below(9)}/`, `d${below(90)}/`][below(6)]}${below(700)}`
  const write = (): void => {
    const [host, name, choice] = [below(3) === 0 ? peer : store, nameOf(), below(12)]
    const expire = below(4) === 0 ? host.now() + 1 + below(900) : undefined
    if (choice < 6) host.counter(name).increment(below(9) - 3, { expire })
    else if (choice < 8) host.register(name).write(choice, { expire })
    else if (choice < 9) host.register(name).clear()
    else if (choice < 10) host.use(slidingWindow, name, { spanMs: 1_200 }).add()
    else host.delete({ kind: choice === 10 ? 'counter' : 'register', name })
  }
  const asked: (Query & { prefix: string; limit: number })[] = [
    { prefix: 'a', kind: 'counter', order: 'value', descending: true, limit: 5 },
    { prefix: '', kind: 'counter', order: 'value', limit: 700 },
    { prefix: 'a/1', kind: 'register', descending: true, limit: 300 },
    { prefix: 'a', kind: 'counter', limit: 1_000 }
  ]
  const handles = asked.map((one) => store.query(one))
  const told = handles.map((handle) => handle.initial)
  handles.forEach((handle, i) => handle.subscribe(() => (told[i] = handle.valueSoFar)))
  const faults: string[] = []
  for (let round = 0; round < 25; round += 1) {
    for (let i = 0; i < 400; i += 1) if (![null, 'ERR_EXPIRED'].includes(thrown(write))) faults.push('a write threw')
    const prefixes = Array.from({ length: 6 }, () => nameOf().slice(0, 1 + below(5)))
    for (const prefix of prefixes) void store.query({ prefix, limit: 1 }).valueSoFar
    // Writes fall between the slices of the scans. Sweeps need some milliseconds.
    clock.run(100)
    const all = peer.names()
    const expect = (what: string, got: unknown, right: unknown): void => {
      if (JSON.stringify(got) !== JSON.stringify(right)) faults.push(`round ${round}: ${what}`)
    }
    for (const prefix of prefixes) expect(prefix, store.names(prefix), all.filter(({ name }) => name.startsWith(prefix)))
    // Lets the sweep report what has expired in its last pause.
    for (const host of [store, peer]) host.replica.sweep()
    clock.run(0)
    asked.forEach(({ prefix, kind, order, descending, limit }, i) => {
      const rows = all.filter((one) => one.kind === kind && one.name.startsWith(prefix))
        .map((one) => ({
          ...one,
          value: (kind === 'counter' ? peer.counter(one.name) : peer.register(one.name)).value as number
        }))
        .filter(({ value }) => value !== undefined)
      if (order === 'value') rows.sort((a, b) => (descending === true ? b.value - a.value : a.value - b.value))
      else if (descending === true) rows.reverse()
      expect(`query ${i}`, [told[i]?.rows, told[i]?.next !== null], [rows.slice(0, limit), rows.length > limit])
    })
  }
  t.deepEqual(faults, [])
  t.ok(store.names().length > 1_000, 'the index has many chunks')
  t.end()
})

test('gives a new handle the unchanged rows of an equal query only while that is subscribed', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'alpha')
  const chat = (): LiveQuery => store.query({ prefix: 'chat/', descending: true })
  for (const i of [1, 2, 3]) store.register(`chat/${i}`).write([i])
  const stop = chat().subscribe(() => {})
  const oldest = settled(clock, chat()).rows[2]
  store.register('chat/2').write(['edited'])
  store.register('chat/3').clear()
  store.register('chat/4').write([4])
  t.equal(pairsOf(chat().value), 'chat/4=[4] chat/2=["edited"] chat/1=[1]')
  t.equal(chat().value.rows[2], oldest)
  stop()
  t.notEqual(chat().value.rows[2]?.value, oldest?.value)
  t.end()
})

test('shows the new name when a register with the same value follows an expired one', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'alpha', { limits: { graceMs: 100, skewMsMax: 10 } })
  const handle = store.query()
  for (const name of ['a', 'b', 'c']) {
    store.register(name).write(true, { expire: clock.date() + 100 })
    t.equal(pairsOf(settled(clock, handle)), `${name}=true`)
    clock.run(120_000)
  }
  t.end()
})

test('calls a subscriber once, after the turn, when several rows were written', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'alpha')
  const handle = store.query()
  const pages: string[] = []
  handle.subscribe(() => pages.push(pairsOf(handle.value)))
  fill(store, 'n', 2)
  t.deepEqual(pages, [])
  clock.run(0)
  t.deepEqual(pages, ['n0=1 n1=2'])
  t.end()
})

test('shows the new value of a counter when its numbers have only private fields', (t) => {
  class Cents {
    readonly #count: number
    constructor(count: number) {
      this.#count = count
    }
    valueOf(): number {
      return this.#count
    }
  }
  const cents: Numbers<Cents> = {
    name: 'cents',
    zero: new Cents(0),
    add: (a, b) => new Cents(Number(a) + Number(b)),
    subtract: (a, b) => new Cents(Number(a) - Number(b)),
    compare: (a, b) => Number(a) - Number(b),
    encode: Number,
    decode: (json) => (typeof json === 'number' ? new Cents(json) : undefined)
  }
  const clock = new Clock()
  const store = storeAt(clock, 'a', { numbers: [cents] })
  const all = store.query()
  all.subscribe(() => {})
  const shown = [250, 500].map((count) => {
    store.counter('till', cents).increment(new Cents(count))
    return Number(settled(clock, all).rows[0]?.value)
  })
  t.deepEqual(shown, [250, 750])
  t.end()
})

/** Follows `next` to the end, and calls `between` after each page. */
function pageThrough(store: Store, asked: Query, between = (_page: Page, _after: string | null): void => {}): void {
  let after: string | null = null
  do {
    const page: Page = store.query({ ...asked, after }).value
    between(page, after)
    after = page.next
  } while (after !== null)
}

test('visits about four times as many names when it pages by value through four times as many', slow, (t) => {
  const [few, many] = [4_000, 16_000].map((count) => {
    const store = storeAt(new Clock(), 'alpha')
    fill(store, 'votes/', count)
    const { names } = store.replica.log
    const at = names.at.bind(names)
    let visits = 0
    names.at = (row) => (visits += 1, at(row))
    pageThrough(store, top)
    return visits
  }) as [number, number]
  t.ok(many < 5 * few, `${few} and ${many} visits`)
  t.end()
})

test('has the right rows on each of many pages by value while counters change, go and expire', slow, (t) => {
  for (const descending of [false, true]) {
    const [clock, chance, faults] = [new Clock(), new Chance(1), [] as unknown[]]
    const store = storeAt(clock, 'alpha', { limits: { graceMs: 500, skewMsMax: 100 } })
    const below = (n: number): number => Math.floor(chance.next() * n)
    const change = (): void => {
      const name = `${below(9) === 0 ? 'other' : 'votes'}/${below(2_500)}`
      if (below(5) === 0) store.delete({ kind: 'counter', name })
      if (below(5) > 0) store.counter(name).increment(below(40) - 20, { expire: below(9) === 0 ? store.now() + 900 : 'never' })
    }
    for (let i = 0; i < 4_000; i += 1) change()
    const asked = { ...top, descending, limit: 40 }
    pageThrough(store, asked, (page, after) => {
      const selection = selectionOf({ ...asked, after })
      const rows = store.names('votes/').map((one) => ({ ...one, value: store.counter(one.name).value }))
        .filter((row) => selection.after === null || compareIn(selection, row, selection.after) > 0)
        .sort((a, b) => compareIn(selection, a, b))
      if (pairsOf(page) !== pairsOf(pageOf(rows, selection))) faults.push(after)
      for (let i = 0; i < 50; i += 1) change()
      if (below(2) === 0) clock.run(200)
    })
    t.deepEqual(faults, [])
  }
  t.end()
})

test('finishes a later page by value when the earlier pages are dropped during its search', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'alpha', { limits: { rankingsMax: 20 } })
  fill(store, 'votes/', 6_000)
  let after = store.query({ ...top, limit: 1 }).value.next
  for (let i = 0; i < 7; i += 1) after = store.query({ ...top, limit: 1, after }).value.next
  const handle = store.query({ ...top, limit: 1, after })
  handle.subscribe(() => {})
  for (let i = 0; i < 20; i += 1) void store.query({ ...top, prefix: `other/${i}` }).valueSoFar
  t.equal(pairsOf(handle.value), 'votes/5991=5992')
  t.end()
})

test('spends little on a write for the many pages by value that were read before, and keeps them right', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'alpha')
  fill(store, 'votes/', 200)
  const cursors: (string | null)[] = []
  pageThrough(store, { ...top, limit: 4 }, (_page, after) => cursors.push(after))
  const { nameRules } = store.replica
  const shown = nameRules.shown.bind(nameRules)
  let reads = 0
  nameRules.shown = (name) => (reads += 1, shown(name))
  store.counter('votes/115').decrement(2)
  clock.run(0)
  t.ok(reads < 15, `${reads} reads of the counter`)
  const { value } = store.query({ ...top, limit: 4, after: cursors[21] })
  t.equal(pairsOf(value), 'votes/114=115 votes/113=114 votes/115=114 votes/112=113')
  t.end()
})
