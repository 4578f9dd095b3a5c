/**
 * Tests that full stores can delete what they hold, and that deletions cannot grow a store without bound.
 */
import test from 'tape'
import { bigint, link, type Limits, type Store } from '../../../../index.js'
import { expiringRegister } from '../../../../addons/entries/kinds.js'
import { Clock } from '../../../support/clock.js'
import { FakePeer, storeAt } from '../../../support/stores.js'
import { thrown } from '../../../support/thrown.js'

type Way = {
  write(store: Store, name: string): unknown
  end(store: Store, name: string): unknown
  read(store: Store, name: string): unknown
}

const counter = {
  write: (store: Store, name: string) => store.counter(name).increment(5),
  read: (store: Store, name: string) => store.counter(name).value
}
const register = {
  write: (store: Store, name: string) => store.register(name).write('x'),
  read: (store: Store, name: string) => store.register(name).value
}
const set = {
  write: (store: Store, name: string) => [store.set(name).add('stays'), store.set(name).add('x')],
  read: (store: Store, name: string) => store.set(name).has('x')
}
const deleting = (kind: string) => (store: Store, name: string) => store.delete({ kind, name })

const ways: Record<string, Way> = {
  'deletes counters': { ...counter, end: deleting('counter') },
  'deletes bigint counters': {
    write: (store, name) => store.counter(name, bigint).increment(5n),
    read: (store, name) => store.counter(name, bigint).value,
    end: deleting('counter:bigint')
  },
  'resets counters': { ...counter, end: (store, name) => store.counter(name).reset() },
  'deletes registers': { ...register, end: deleting('register') },
  'clears registers': { ...register, end: (store, name) => store.register(name).clear() },
  'deletes sets': { ...set, end: deleting('set') },
  'clears sets': { ...set, end: (store, name) => store.set(name).clear() },
  'removes elements': { ...set, end: (store, name) => store.set(name).delete('x') },
  'clears expiring registers': {
    write: (store, name) => store.use(expiringRegister, name).write('x', { ttlMs: 3_600_000 }),
    read: (store, name) => store.use(expiringRegister, name).value,
    end: (store, name) => store.use(expiringRegister, name).clear()
  }
}

/** Writes names until the store is full, and returns those that were written. */
function fill(store: Store, write: Way['write']): string[] {
  const names: string[] = []
  while (names.length < 120 && thrown(() => write(store, `n/${names.length}`)) === null) names.push(`n/${names.length}`)
  return names
}

const bounds: Partial<Limits>[] = [{ cellsMax: 100 }, { authorBytesMax: 40_000 }, { authorsMax: 2 }]

for (const [does, { write, end, read }] of Object.entries(ways)) {
  test(`${does}, also at its peers, when all stores are full`, (t) => {
    for (const limits of bounds) {
      const clock = new Clock()
      const stores = ['writer', 'relay', 'deleter'].map((host) => storeAt(clock, host, { limits, kinds: [expiringRegister] }))
      const [writer, relay, deleter] = stores as [Store, Store, Store]
      const names = fill(writer, write)
      link(writer, relay)
      link(relay, deleter)
      clock.run(500)
      for (const name of names) end(deleter, name)
      clock.run(500)
      const left = stores.map((store) => names.filter((name) => Boolean(read(store, name))).length)
      const refused = stores.flatMap((store) => store.peers().flatMap((peer) => Object.keys(peer.refused)))
      t.deepEqual([names.length > 30, left, refused], [true, [0, 0, 0], []], JSON.stringify(limits))
    }
    t.end()
  })

  test(`${does} beyond bytesMax, and takes a peer no further than an eighth beyond it`, (t) => {
    const [clock, limits] = [new Clock(), { bytesMax: 40_000, authorBytesMax: 40_000 }]
    const stores = ['writer', 'deleter'].map((host) => storeAt(clock, host, { limits, kinds: [expiringRegister] }))
    const [writer, deleter] = stores as [Store, Store]
    const names = fill(writer, write)
    const leftAt = (store: Store): string[] => names.filter((name) => Boolean(read(store, name)))
    link(writer, deleter)
    clock.run(500)
    for (const name of names.slice(0, 3)) end(deleter, name)
    clock.run(500)
    t.deepEqual(leftAt(writer), names.slice(3))
    for (const name of names.slice(3)) end(deleter, name)
    clock.run(500)
    t.deepEqual(leftAt(deleter), [])
    t.ok(writer.statistics().bytes <= 45_000, `${writer.statistics().bytes} bytes`)
    t.ok(leftAt(writer).length === 0 || writer.statistics().refused > 0, 'the peer says what it has refused')
    t.end()
  })
}

test('takes new names again when a full store has deleted large values or sets', (t) => {
  const store = storeAt(new Clock(), 'a', { limits: { bytesMax: 100_000 } })
  for (const name of fill(store, (_, name) => store.register(name).write('x'.repeat(5_000))))
    store.delete({ kind: 'register', name })
  t.ok(fill(store, (_, element) => store.set('s').add(element.repeat(30))).length > 30)
  store.delete({ kind: 'set', name: 's' })
  t.ok(fill(store, counter.write).length > 30)
  t.end()
})

test('lets a cell grow when the store holds as many cells as it may', (t) => {
  const store = storeAt(new Clock(), 'a', { limits: { cellsMax: 10 } })
  fill(store, register.write)
  t.equal(thrown(() => store.register('new').write('x')), 'ERR_FULL')
  t.equal(thrown(() => store.register('n/0').write('a longer value')), null)
  t.equal(store.register('n/0').value, 'a longer value')
  t.end()
})

test('refuses other counts of a new author when the store is full', (t) => {
  const clock = new Clock()
  const [a, b] = ['a', 'b'].map((host) => storeAt(clock, host, { limits: { cellsMax: 10 } })) as [Store, Store]
  fill(a, counter.write)
  link(a, b)
  clock.run(500)
  t.deepEqual([1, -1, -6].map((n) => thrown(() => b.counter('n/0').increment(n))), ['ERR_FULL', 'ERR_FULL', 'ERR_FULL'])
  t.end()
})

test('grows to four times its limit at most when a peer invents deletions', (t) => {
  const cases: [Partial<Limits>, string, 'cells' | 'authors', number][] = [
    [{ cellsMax: 100 }, 'n/0', 'cells', 400],
    [{ cellsMax: 100 }, 'not held', 'cells', 100],
    [{ authorsMax: 80 }, 'n/0', 'authors', 90],
    [{ authorsMax: 80 }, 'not held', 'authors', 80]
  ]
  for (const [limits, name, what, most] of cases) {
    const clock = new Clock()
    const store = storeAt(clock, 'a', { limits })
    fill(store, counter.write)
    const peer = new FakePeer(store.createStream()).hello()
    for (let i = 0; i < 500; i += 1) peer.say({ s: [i, `h${i}~1`], k: '-counter', q: [1], n: [name], p: ['b~1'], c: [[1, 0]] })
    clock.run(500)
    t.equal(store.statistics()[what], most, `${what} for ${name}`)
  }
  t.end()
})

test('refuses a decrement to zero like any other count, but takes a reset, when the store is full', (t) => {
  const clock = new Clock()
  const [writer, full] = [storeAt(clock, 'writer'), storeAt(clock, 'full', { limits: { cellsMax: 100 } })]
  writer.counter('calls').increment(5)
  link(writer, full)
  clock.run(500)
  fill(full, counter.write)
  t.throws(() => full.counter('calls').decrement(5), /ERR_FULL/)
  t.equal(full.counter('calls').reset().value, 0)
  t.end()
})
