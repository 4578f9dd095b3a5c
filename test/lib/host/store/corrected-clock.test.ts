/**
 * Tests that each handle with a cache is right again after it was read under a wrong clock.
 */
import test from 'tape'
import { link, type Store } from '../../../../index.js'
import { presence, records } from '../../../../addons/entries/records.js'
import { Machine } from '../../../addons/journal/image/machine.js'
import { idOf } from '../../../addons/records/lists.js'
import { Clock } from '../../../support/clock.js'
import { storeAt } from '../../../support/stores.js'

/** Subscribes to a handle. Returns a function that gives the size which the subscriber has read last. */
function follow<Value>(handle: { value: Value; subscribe(listener: () => void): unknown }, sizeOf: (value: Value) => unknown) {
  let size: unknown
  const read = (): unknown => size = sizeOf(handle.value)
  handle.subscribe(read)
  read()
  return () => size
}

const caches: Record<string, (store: Store) => () => unknown> = {
  'a list': (store) => follow(records(store, 'row/'), (rows) => rows.length),
  'a view': (store) => follow(records(store, 'row/').where('board', 1), (rows) => rows.length),
  'a count': (store) => follow(records(store, 'row/').where('board', 1).count, (count) => count),
  'a query': (store) => follow(store.query({ prefix: 'n/' }), ({ rows }) => rows.length),
  'a ranking': (store) => follow(store.query({ prefix: 'n/', kind: 'counter', order: 'value' }), ({ rows }) => rows.length),
  'a set': (store) => follow(store.set('guests'), (guests) => guests.length),
  'presence': (store) => follow(presence(store, 'place/'), (entries) => entries.length)
}

/** In a story, the last jump is the correction. The others make the clock wrong. */
const stories = [
  'forward read back',
  'read forward read back',
  'read forward read wait back',
  'forward read wait back read',
  'forward wait back read forward',
  'read forward'
]

/** Gives each cache one entry, which expires within three minutes. */
function fill(store: Store, clock: Clock): void {
  const expire = store.now() + 180_000
  store.register(`row/${idOf(0)}`).write({ board: 1 }, { expire })
  store.counter('n/a').increment(1, { expire })
  store.set('guests').add('carl', { expire })
  const visitor = storeAt(clock, 'bob')
  presence(visitor, 'place/').here('Bob')
  const unlink = link(store, visitor)
  clock.run(100)
  unlink()
}

for (const [cache, open] of Object.entries(caches)) {
  test(`corrects ${cache} within a minute when it was read under a wrong clock`, (t) => {
    for (const story of stories) {
      const clock = new Clock()
      let aheadMs = 0
      const store = storeAt(clock, 'ann', { now: () => clock.date() + aheadMs })
      fill(store, clock)
      const sizes: (() => unknown)[] = []
      for (const step of [...story.split(' '), 'wait']) {
        if (step === 'read') sizes.push(open(store))
        else if (step === 'wait') clock.run(61_000)
        else aheadMs = step === 'forward' ? 300_000 : 0
      }
      for (const size of sizes) t.equal(size(), aheadMs === 0 ? 1 : 0, story)
    }
    t.end()
  })
}

test('writes nothing for each name, and emits expire at the real time, when the clock was ahead for one read', async (t) => {
  const machine = new Machine()
  const { clock } = machine
  const { journal } = machine.open()
  let [aheadMs, entries, events] = [0, 0, 0]
  const store = storeAt(clock, 'ann', { journal, now: () => clock.date() + aheadMs }).on('expire', () => events += 1)
  for (let i = 0; i < 100; i += 1) store.counter(`n/${i}`).increment(1, { expire: store.now() + 180_000 })
  await machine.run(1_000)
  const write = journal.write.bind(journal)
  journal.write = (batch, ...rest) => {
    entries += batch.length
    write(batch, ...rest)
  }
  aheadMs = 300_000
  t.equal(store.counter('n/0').value, 0)
  aheadMs = 0
  await machine.run(120_000, 4)
  t.ok(entries < 10, `${entries} entries`)
  t.equal(events, 0)
  await machine.run(60_000)
  t.equal(events, 100)
})

test('keeps an expired value for its grace, and emits expire, when the clock passes its expiry during a sweep', (t) => {
  for (let readsBefore = 0; readsBefore < 10; readsBefore += 1) {
    const clock = new Clock()
    let [readsLeft, events] = [Infinity, 0]
    const now = (): number => clock.date() + (readsLeft-- > 0 ? 0 : 1)
    const store = storeAt(clock, 'ann', { now }).on('expire', () => events += 1)
    const visits = store.counter('visits')
    // The sweep comes at the first expiry, and finds a name that has one millisecond left.
    visits.increment(5, { expire: store.now() + 1_000 })
    visits.extend(store.now() + 1_001)
    clock.run(999)
    readsLeft = readsBefore
    clock.run(1_000)
    t.equal(events, 1)
    visits.extend(store.now() + 1_000)
    visits.increment()
    t.equal(visits.value, 6)
  }
  t.end()
})

test('loses no row when a wrong clock has jittered around the expiries', (t) => {
  const clock = new Clock()
  let [isWrong, seed] = [false, 1]
  const aheadMs = (): number => 97_000 + (seed = seed * 48_271 % 2_147_483_647) % 4_000
  const store = storeAt(clock, 'ann', { now: () => clock.date() + (isWrong ? aheadMs() : 0) })
  const list = records(store, 'row/')
  for (let i = 0; i < 20; i += 1) list.insert({ board: 1 }, { expire: store.now() + 100_000 })
  isWrong = true
  const count = follow(list.where('board', 1).count, (rows) => rows)
  clock.run(1_000)
  isWrong = false
  clock.run(61_000)
  t.deepEqual([list.value.length, count()], [20, 20])
  t.end()
})

test('asks for one search of the expiries when the clock steps back many times in one turn', (t) => {
  const tasksAfter = (steps: number): number => {
    const clock = new Clock()
    let [aheadMs, tasks] = [0, 0]
    const store = storeAt(clock, 'ann', { now: () => clock.date() + aheadMs })
    store.counter('n').increment(1, { expire: store.now() + 100_000 })
    clock.run(100)
    Object.assign(clock, { soon: () => tasks += 1 })
    for (let step = 0; step < steps; step += 1) for (aheadMs of [2_000, 0]) void store.counter('n').value
    return tasks
  }
  t.equal(tasksAfter(100), tasksAfter(1))
  t.end()
})
