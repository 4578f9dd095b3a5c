/**
 * Tests that long work is spread over many turns of the event loop. Each test counts work, not time.
 */
import test from 'tape'
import type { Store } from '../../../../index.js'
import type { CellChecksums } from '../../../../lib/protocol/audit/cell-checksums.js'
import type { Name } from '../../../../lib/protocol/log/names.js'
import type { Signing } from '../../../../lib/protocol/signed/signing.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { ann, bob, hostOf, link } from '../../../addons/signed/hosts.js'
import { Clock, doneIn } from '../../../support/clock.js'
import { slow } from '../../../support/slow.js'
import { FakePeer, storeAt, storesAt } from '../../../support/stores.js'
import { thrown } from '../../../support/thrown.js'

/** A count, and the most that it has risen in one turn. */
type Meter = { readonly read: () => number; readonly first: number; last: number; most: number }

class MeteredClock extends Clock {
  readonly #meters: Meter[] = []

  /** Work that the test does itself counts toward the next turn. */
  meter(read: () => number): Meter {
    const meter = { read, first: read(), last: read(), most: 0 }
    this.#meters.push(meter)
    return meter
  }

  /** Meters the calls of a method. */
  calls<Key extends string>(object: Record<Key, (...args: never[]) => unknown>, key: Key): Meter {
    const real = object[key]
    let count = 0
    object[key] = (...args) => {
      count += 1
      return real.apply(object, args)
    }
    return this.meter(() => count)
  }

  override soon(run: () => void): void {
    super.soon(() => this.#turn(run))
  }

  override after(ms: number, run: () => void): () => void {
    return super.after(ms, () => this.#turn(run))
  }

  #turn(run: () => void): void {
    run()
    for (const meter of this.#meters) {
      meter.most = Math.max(meter.most, meter.read() - meter.last)
      meter.last = meter.read()
    }
  }
}

function isSpread(t: test.Test, { first, last, most }: Meter, totalMin: number, turnMax: number): void {
  t.ok(last - first >= totalMin && most <= turnMax, `${last - first} in all, at most ${most} in a turn`)
}

function repeat(count: number, deed: (i: number) => unknown): void {
  for (let i = 0; i < count; i += 1) deed(i)
}

const cellsOf = (store: Store): number => store.statistics().cells

test('keeps an element that is added again just after a large set was cleared', (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'a', 'b')
  link(a, b)
  repeat(8_000, (i) => a.set('s').add(`e${i}`))
  clock.run(100)
  a.set('s').clear()
  t.ok(a.set('s').add('e7'))
  clock.run(100)
  t.deepEqual([a, b].map((store) => [store.set('s').values(), cellsOf(store)]), [[['e7'], 2], [['e7'], 2]])
  t.end()
})

const refills: Record<string, [limit: number, write: (store: Store, i: number) => unknown]> = {
  elementsMax: [8_000, (store, i) => store.set('s').add(`new${i}`)],
  cellsMax: [8_000, (store, i) => store.counter(`c${i}`).increment()],
  bytesMax: [4_000_000, (store, i) => store.register(`r${i}`).write('x'.repeat(10_000))]
}

for (const [name, [limit, write]] of Object.entries(refills)) {
  test(`has all of ${name} at once when a large set is cleared`, slow, (t) => {
    const fitting = (pauseMs: number | null): number => {
      const clock = new Clock()
      const store = storeAt(clock, 'a', { limits: { [name]: limit } })
      repeat(7_900, (i) => store.set('s').add(`e${i}`))
      store.set('s').clear()
      if (pauseMs !== null) clock.run(pauseMs)
      let count = 0
      t.equal(thrown(() => repeat(Infinity, () => write(store, count++))), 'ERR_FULL')
      return count
    }
    t.equal(fitting(null), fitting(100))
    t.end()
  })
}

for (const when of ['before', 'after']) {
  test(`skips a part of the hidden changes in each turn when they are written ${when} a peer connects`, slow, (t) => {
    const clock = new MeteredClock()
    const rights = { read: ({ name }: { name: string }) => name === 'shown' }
    const [a, b] = [storeAt(clock, 'a', { authorize: () => rights }), storeAt(clock, 'b')]
    const write = (): void => repeat(70_001, (i) => a.counter(i < 70_000 ? `hidden/${i}` : 'shown').increment())
    const asked = clock.calls(rights, 'read')
    if (when === 'before') write()
    link(a, b)
    clock.run(100)
    if (when === 'after') write()
    clock.run(100)
    isSpread(t, asked, 70_000, 21_000)
    t.equal(b.counter('shown').value, 1)
    t.end()
  })
}

test('searches a part of the names in each turn when a peer asks for all that expire', slow, (t) => {
  const clock = new MeteredClock()
  const store = storeAt(clock, 'a')
  repeat(70_000, (i) => store.counter(`lasting/${i}`).increment())
  store.counter('brief').increment(1, { expire: clock.date() + 1e6 })
  const peer = new FakePeer(store.createStream()).hello('hand', { f: ['h'] }).say({ a: {}, u: 0, y: true })
  clock.run(1_000)
  peer.heard.length = 0
  const visits = clock.calls(store.replica.log.names, 'at')
  peer.say({ g: [0, 0], x: 'ends' })
  clock.run(10)
  isSpread(t, visits, 70_000, 21_000)
  t.deepEqual(JSON.stringify(peer.heard).match(/brief|lasting/g), ['brief'])
  t.end()
})

test('scans a part of a large set in each turn when an audit repairs it', slow, (t) => {
  const clock = new MeteredClock()
  const [a, b] = storesAt(clock, 'a', 'b')
  link(a, b)
  repeat(30_000, (i) => a.set('s').add(`e${i}`))
  clock.run(30_000)
  const hashed = clock.calls(a.replica.audits?.of('set') as CellChecksums, 'positionOf')
  for (const cell of b.replica.log.names.find('set', 's')?.cells('=e7') ?? []) b.replica.drop(cell)
  clock.run(60_000)
  isSpread(t, hashed, 30_000, 15_000)
  t.ok(b.set('s').has('e7'))
  t.end()
})

test('scans no more in a turn when the audits of many peers ask at once', (t) => {
  const clock = new MeteredClock()
  const store = storeAt(clock, 'a')
  repeat(6_000, (i) => store.set('s').add(`e${i}`))
  const greeted = (i: number): FakePeer => new FakePeer(store.createStream()).hello(`p${i}`, { f: ['h'] })
  const peers = Array.from({ length: 8 }, (_, i) => greeted(i).say({ a: { [store.replica.own.id]: 6_000 }, u: 0, y: true }))
  clock.run(3_000)
  const hashed = clock.calls(store.replica.audits?.of('set') as CellChecksums, 'positionOf')
  for (const peer of peers) peer.say({ g: [0, 7], p: [['AA', '']] })
  clock.run(100)
  isSpread(t, hashed, 48_000, 15_000)
  t.end()
})

test('writes a part of the expiries in each batch when many names expire', slow, (t) => {
  const clock = new MeteredClock()
  const shelf = new Shelf(new Chance(1))
  const journal = shelf.open(clock)
  const store = storeAt(clock, 'a', { journal })
  clock.run(100)
  const write = journal.write.bind(journal)
  let entries = 0
  journal.write = (batch, done) => {
    entries += batch.length
    write(batch, done)
  }
  const written = clock.meter(() => entries)
  repeat(16_000, (i) => store.counter(`c${i}`).increment(1, { expire: clock.date() + 1e6 }))
  clock.run(1_000)
  isSpread(t, written, 32_000, 7_100)
  t.equal([...shelf.copy().keys()].filter((key) => key.startsWith('n')).length, 16_000)
  t.end()
})

test('writes a part of the removals in each batch when a start finds many names long expired', slow, (t) => {
  const [clock, shelf] = [new MeteredClock(), new Shelf(new Chance(1))]
  const runFor = (ms: number, aheadMs: number, journal = shelf.open(clock), use = (_: Store): void => {}): void => {
    const store = storeAt(clock, 'a', { journal, now: () => clock.date() + aheadMs })
    use(store)
    clock.run(ms)
    void store.close()
  }
  runFor(
    1_000,
    0,
    undefined,
    (store) => repeat(12_000, (i) => store.counter(`c${i}`).increment(1, { expire: store.now() + 1e6 }))
  )
  runFor(1_000, 1e9)
  const [journal, batches] = [shelf.open(clock), [] as number[]]
  const write = journal.write.bind(journal)
  journal.write = (batch, done) => {
    batches.push(batch.length)
    write(batch, done)
  }
  runFor(1_000, 2e9, journal, (store) => store.counter('c11999').increment(7))
  t.ok(Math.max(...batches) <= 7_100, `batches of ${batches.join(', ')}`)
  t.equal([...shelf.copy().keys()].filter((key) => key.startsWith('c')).length, 1)
  runFor(0, 2e9, undefined, (store) => t.equal(store.counter('c11999').value, 7, 'the removal has not overtaken the new cell'))
  t.end()
})

test('reads a part of the cells in each turn when signed hosts compare a large author', slow, (t) => {
  const clock = new MeteredClock()
  const [a, b] = [hostOf(clock, ann), hostOf(clock, bob)]
  repeat(12_000, (i) => a.counter(`c${i}`).increment())
  const read = clock.calls((b.replica.signing as Signing).seals, 'hashOf')
  link(a, b)
  clock.run(60_000)
  isSpread(t, read, 12_000, 5_500)
  t.equal(b.replica.auditCounts.differences, 0)
  for (const cell of b.replica.log.names.find('counter', 'c11000')?.cells() ?? []) b.replica.drop(cell)
  clock.run(60_000)
  t.equal(b.counter('c11000').value, 1, 'the digest covers the last part too')
  t.end()
})

test('passes a part of the expired names in each turn when a query comes before the sweep', slow, async (t) => {
  const clock = new MeteredClock()
  const date = { aheadMs: 0, now: (): number => clock.date() + date.aheadMs }
  const store = storeAt(clock, 'a', { now: () => date.now() })
  repeat(30_000, (i) => store.counter(`c/${i}`).increment(1, { expire: clock.date() + 60_000 }))
  store.counter('c/last').increment()
  t.ok(await doneIn(clock, 0, store.query({ prefix: 'c/' }).ready()))
  date.aheadMs = 60_000
  const looks = clock.calls(store.replica.lifetimes, 'isLive')
  const page = store.query({ prefix: 'c/' }).ready()
  t.ok(await doneIn(clock, 0, page))
  isSpread(t, looks, 30_000, 12_000)
  t.deepEqual((await page).rows.map(({ name }) => name), ['c/last'])
  t.end()
})

for (const how of ['prove', 'read'] as const) {
  test(`hashes a part of a large set in each turn when ${how} asks a peer`, slow, async (t) => {
    const clock = new MeteredClock()
    const [a, b] = storesAt(clock, 'a', 'b')
    link(a, b)
    repeat(6_000, (i) => a.set('s').add(`e${i}`))
    clock.run(100)
    const meters = [a, b].map((store) => clock.calls(store.replica.kind('set'), 'encode'))
    const asked: Promise<unknown> = how === 'prove' ? a.prove('s') : a.set('s').read({ peers: 1 })
    a.counter('other').increment()
    t.ok(await doneIn(clock, 100, asked))
    for (const meter of meters) isSpread(t, meter, 6_000, 4_000)
    if (how === 'prove') t.deepEqual((await asked as { equal: boolean }[]).map(({ equal }) => equal), [true])
    t.end()
  })
}

test('answers a part of the questions in each turn when a peer repeats them', (t) => {
  const clock = new MeteredClock()
  const store = storeAt(clock, 'a')
  repeat(200, (i) => store.set('s').add(`e${i}`))
  const peer = new FakePeer(store.createStream()).hello('hand', { f: ['h'] }).say({ a: {}, u: 0, y: true })
  clock.run(100)
  peer.heard.length = 0
  const encoded = clock.calls(store.replica.kind('set'), 'encode')
  repeat(60, (i) => peer.say({ g: [0, i + 1], r: ['s', ['set']] }))
  clock.run(10)
  isSpread(t, encoded, 12_000, 2_500)
  t.equal(JSON.stringify(peer.heard).match(/"h":/g)?.length, 60)
  t.end()
})

test('lists few cells of a large set when it is compacted or deleted', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a')
  repeat(1_000, (i) => store.set('s').add(`e${i}`))
  t.equal(store.set('s').size, 1_000)
  const names = Object.getPrototypeOf(store.replica.log.names.find('set', 's')) as Name
  const { cells } = Object.getOwnPropertyDescriptors(names)
  let most = 0
  names.cells = function(this: Name, part) {
    const found = cells.value?.call(this, part) ?? []
    most = Math.max(most, found.length)
    return found
  }
  t.teardown(() => void Object.defineProperty(names, 'cells', cells))
  repeat(4_000, (i) => store.set('s').add(`e${1_000 + i}`) && store.set('s').delete(`e${i}`))
  clock.run(100)
  t.ok(cellsOf(store) < 5_000, 'it was compacted')
  store.delete({ kind: 'set', name: 's' })
  t.ok(most <= 8, `at most ${most} in a list`)
  t.end()
})

test('passes over a large set only a few times in one call when old elements hinder its compaction', slow, (t) => {
  const store = storeAt(new Clock(), 'a', { limits: { elementsMax: 16_000 } })
  const set = store.set('s')
  set.add('stays')
  const names = Object.getPrototypeOf(store.replica.log.names.find('set', 's')) as Name
  const { someCells } = Object.getOwnPropertyDescriptors(names)
  let [passes, most] = [0, 0]
  names.someCells = function(this: Name, max, test) {
    passes += 1
    return someCells.value?.call(this, max, test) ?? []
  }
  t.teardown(() => void Object.defineProperty(names, 'someCells', someCells))
  repeat(20_000, (i) => {
    passes = 0
    set.add(`e${i}`)
    set.delete(`e${i}`)
    most = Math.max(most, passes)
  })
  t.ok(most <= 4, `at most ${most} passes`)
  t.ok(set.has('stays') && cellsOf(store) < 16_000)
  t.end()
})

test('leaves the expired cells of other names to the sweep when a signed store reads a large name', slow, (t) => {
  const clock = new MeteredClock()
  let aheadMs = 0
  const store = hostOf(clock, ann, { now: () => clock.date() + aheadMs })
  const set = store.set('s')
  repeat(6_000, (i) => store.counter(`c${i}`).increment(1, { expire: store.now() + 60_000 }))
  repeat(200, (i) => set.add(`e${i}`, { expire: store.now() + (i < 50 ? 61_000 : 70_000) }))
  const dropped = clock.meter(() => -cellsOf(store))
  aheadMs = 61_000
  repeat(100, () => set.size)
  t.equal(set.size, 150)
  set.add('brief', { expire: store.now() + 1_000 })
  aheadMs = 62_000
  t.deepEqual([set.has('brief'), set.size], [false, 150], 'an element that was added meanwhile expires too')
  aheadMs = 70_000
  t.equal(set.size, 0)
  clock.run(120_000)
  isSpread(t, dropped, 6_200, 2_500)
  t.end()
})

for (const sort of ['plain', 'signed']) {
  test(`visits the cells of a set twice when a ${sort} store deletes it`, (t) => {
    const clock = new Clock()
    const store = sort === 'plain' ? storeAt(clock, 'a') : hostOf(clock, ann)
    repeat(10_000, (i) => store.set('s').add(`e${i}`))
    const visits = new MeteredClock().calls(store.replica.log.names.cells, 'at')
    store.delete({ kind: 'set', name: 's' })
    t.equal(Math.round(visits.read() / 10_000), 2)
    t.end()
  })
}
