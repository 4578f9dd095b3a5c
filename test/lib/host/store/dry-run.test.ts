/**
 * Tests all-or-nothing writes: a refused batch changes nothing, and a batch that clearly fits is
 * accepted.
 */
import * as fc from 'fast-check'
import test from 'tape'
import { link, type Store, type StoreOptions } from '../../../../index.js'
import { together } from '../../../../lib/host/store/dry-run.js'
import { Clock } from '../../../support/clock.js'
import { holds } from '../../../support/property.js'
import { join, storeAt } from '../../../support/stores.js'
import { thrown } from '../../../support/thrown.js'
import { slow } from '../../../support/slow.js'
import { visitsOf } from '../../../support/work.js'

type Group = { name: string; clear: boolean; remove: string[]; add: string[] }

const limits = { cellsMax: 13, elementsMax: 9 }

const element = fc.constantFrom('a', 'b', 'c', 'd', 'e', 'f', 'g', 'h')
const elements = fc.uniqueArray(element, { maxLength: 6 })
const group: fc.Arbitrary<Group> = fc.record({
  name: fc.constantFrom('s', 't'),
  clear: fc.boolean(),
  remove: elements,
  add: elements
})

function write(store: Store, { name, clear, remove, add }: Group): void {
  const set = store.set(name)
  if (clear) set.clear()
  for (const one of remove) set.delete(one)
  for (const one of add) set.add(one)
}

/** A small store in which a peer added elements, too, after some groups of writes. */
function storeAfter(groups: readonly Group[], theirs: readonly string[]): Store {
  const clock = new Clock()
  const [store, other] = [storeAt(clock, 'a', { limits }), storeAt(clock, 'b')]
  for (const one of theirs) other.set('s').add(one)
  join(store.createStream(), other.createStream())
  clock.run(100)
  for (const one of groups) {
    write(store, one)
    clock.run(100)
  }
  return store
}

function shown(store: Store): unknown {
  return [store.statistics().cells, store.names().map(({ name }) => [name, store.set(name).values().sort()])]
}

/** Whether there is room for a group whatever its removes free: each element may take a cell, and so may a clear. */
function isRoomy(store: Store, { name, clear, remove, add }: Group): boolean {
  const more = remove.length + add.length + 1
  const cells = store.explain(name)[0]?.cells.length ?? 0
  return store.statistics().cells + more <= limits.cellsMax && (clear ? 0 : cells) + more <= limits.elementsMax
}

test('makes all writes or none, and refuses them only when room is short', slow, async (t) => {
  let [refused, taken] = [0, 0]
  await holds(
    t,
    'groups of writes to small sets',
    fc.property(fc.array(group, { minLength: 4, maxLength: 7 }), elements, (groups, theirs) => {
      const before: Group[] = []
      for (const one of groups) {
        const [tried, plain] = [storeAfter(before, theirs), storeAfter(before, theirs)]
        const [was, roomy] = [shown(tried), isRoomy(tried, one)]
        const code = thrown(() => together(tried, () => write(tried, one)))
        const wanted = thrown(() => write(plain, one))
        if (code === null ? wanted !== null : wanted === null && roomy) return false
        if (JSON.stringify(shown(tried)) !== JSON.stringify(code === null ? shown(plain) : was)) return false
        if (code === null) before.push(one)
        if (code === null) taken += 1
        else refused += 1
      }
      return true
    }),
    300
  )
  t.ok(refused > 30 && taken > 300, `${refused} groups were refused, ${taken} were taken`)
})

test('refuses a whole batch that removes and adds elements again, when the emptied set needs more room', (t) => {
  const group: Group = { name: 't', clear: false, remove: ['e', 'b'], add: ['a', 'd', 'h', 'e', 'b'] }
  const store = storeAfter([{ ...group, remove: [], add: ['b', 'e'] }], [])
  for (const one of 'abcdefgh') store.set('s').add(one)
  const before = shown(store)
  t.equal(thrown(() => together(store, () => write(store, group))), 'ERR_FULL')
  t.deepEqual(shown(store), before)
  t.end()
})

test('replaces a full set in one batch, and keeps the old state when a write is invalid', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a', { limits: { cellsMax: 4 } })
  const set = store.set('s')
  for (const one of ['a', 'b', 'c', 'd']) set.add(one)
  together(store, () => {
    set.clear()
    for (const one of ['e', 'f', 'g']) set.add(one)
  })
  t.deepEqual(set.values(), ['e', 'f', 'g'])
  const changes: unknown[] = []
  store.on('change', (change) => changes.push(change))
  t.equal(
    thrown(() => together(store, () => {
      set.clear()
      set.add('x'.repeat(300))
    })),
    'ERR_OPTION'
  )
  t.equal(
    thrown(() => together(store, () => {
      store.counter('c').increment()
      store.counter('d').increment()
    })),
    'ERR_FULL'
  )
  t.deepEqual([set.values(), store.names(), changes], [['e', 'f', 'g'], [{ kind: 'set', name: 's' }], []])
  t.end()
})

test('makes no write of a batch when the reset of an expired counter takes the space of a later write', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a', { expireDefault: 1_000, limits: { cellsMax: 2 } })
  store.counter('old').increment(50)
  clock.run(2_000)
  const code = thrown(() => together(store, () => {
    for (const name of ['old', 'new']) store.counter(name).increment()
  }))
  t.deepEqual([code, store.counter('old').value, store.statistics().cells], ['ERR_FULL', 0, 1])
  t.end()
})

/** A store whose set `tags` has expired with the elements of `old`. */
function withExpiredSet(old: Iterable<string>, limits: StoreOptions['limits'] = {}): Store {
  const clock = new Clock()
  const store = storeAt(clock, 'a', { expireDefault: 1_000, limits })
  for (const one of old) store.set('tags').add(one)
  clock.run(2_000)
  return store
}

test('accepts a batch of adds to an expired set exactly when its elements fit', (t) => {
  for (const limits of [{ cellsMax: 3 }, { elementsMax: 3 }]) {
    for (const [added, code, value] of [['axy', null, 'axy'], ['bcax', 'ERR_FULL', 'abc']] as const) {
      const store = withExpiredSet('abc', limits)
      const tags = store.set('tags')
      const refusal = thrown(() => together(store, () => [...added].map((one) => tags.add(one))))
      tags.extend('never')
      t.deepEqual([refusal, tags.values().join('')], [code, value])
    }
  }
  t.end()
})

test('does not visit the old elements for each add when a batch adds many to an expired set', (t) => {
  const elementsOf = (length: number): string[] => Array.from({ length }, (_, i) => `e${i}`)
  const [few, many] = [1, 20].map((length) => {
    const store = withExpiredSet(elementsOf(500))
    return visitsOf(() => together(store, () => elementsOf(length).map((one) => store.set('tags').add(one))))
  }) as [number, number]
  t.ok(many - few < 19 * 250, `${few} steps for one add, and ${many} for twenty`)
  t.end()
})

/** Checks that a write throws `code`, and that the store has the same changes and has reported nothing. */
function refuses(t: test.Test, store: Store, code: string, write: () => unknown): void {
  const heard: unknown[] = []
  const before = [store.statistics().cells, store.explain('old')]
  store.on('change', (change) => heard.push(change))
  t.deepEqual([thrown(write), heard, store.statistics().cells, store.explain('old')], [code, [], ...before])
}

test('keeps an expired counter for extend when a count is out of range', (t) => {
  const clock = new Clock()
  const [store, peer] = [storeAt(clock, 'a', { expireDefault: 1_000 }), storeAt(clock, 'b')]
  link(store, peer)
  store.counter('old').increment(50)
  clock.run(2_000)
  refuses(t, store, 'ERR_OPTION', () => store.counter('old').increment(2 * Number.MAX_SAFE_INTEGER))
  clock.run(1_000)
  peer.counter('old').extend('never')
  clock.run(1_000)
  t.deepEqual([store.counter('old').value, peer.counter('old').value], [50, 50])
  t.end()
})

test('keeps an expired set for extend when an add does not fit', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a', { expireDefault: 1_000, limits: { authorBytesMax: 800 } })
  store.set('old').add('kept')
  clock.run(2_000)
  refuses(t, store, 'ERR_FULL', () => store.set('old').add('new'.repeat(80)))
  store.set('old').extend('never')
  t.deepEqual(store.set('old').values(), ['kept'])
  t.end()
})

test("keeps a peer's expired set when its cells free none of this host's own quota for an add", (t) => {
  const clock = new Clock()
  const [store, peer] = [storeAt(clock, 'a', { limits: { authorBytesMax: 4_000 } }), storeAt(clock, 'b')]
  link(store, peer)
  for (const one of 'abcdef') peer.set('old').add(one, { expire: clock.date() + 1_000 })
  for (let i = 0; thrown(() => store.counter(`c${i}`).increment()) === null;) i += 1
  clock.run(2_000)
  refuses(t, store, 'ERR_FULL', () => store.set('old').add('new', { expire: 'never' }))
  t.end()
})

test('keeps an expired counter when a write does not fit into its space', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a', { limits: { cellsMax: 2 } })
  store.counter('lasting').increment()
  store.counter('old').increment(50, { expire: clock.date() + 1_000 })
  // The tombstone takes the store beyond its limit.
  store.delete({ kind: 'counter', name: 'lasting' })
  clock.run(2_000)
  refuses(t, store, 'ERR_FULL', () => store.counter('old').increment(1, { expire: 'never' }))
  store.counter('old').extend('never')
  t.equal(store.counter('old').value, 50)
  t.end()
})

test("starts a peer's expired counter again in a full store", (t) => {
  const clock = new Clock()
  const [store, peer] = [storeAt(clock, 'a', { limits: { cellsMax: 1 } }), storeAt(clock, 'b')]
  link(store, peer)
  peer.counter('old').increment(50, { expire: clock.date() + 1_000 })
  clock.run(2_000)
  t.equal(store.counter('old').increment(1, { expire: 'never' }).value, 1)
  t.end()
})

test('starts a reset counter again in a full store', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a', { limits: { cellsMax: 2 } })
  store.counter('old').increment(50, { expire: clock.date() + 1_000 })
  store.counter('old').reset()
  clock.run(2_000)
  t.equal(thrown(() => store.counter('old').increment(1, { expire: 'never' })), null)
  t.equal(store.counter('old').value, 1)
  t.end()
})

test('starts an expired set again in an almost full store when it has had many writers', (t) => {
  const clock = new Clock()
  const limits = { removedBytesMax: 200, cellsMax: 12 }
  const [store, expire] = [storeAt(clock, 'a', { limits }), clock.date() + 10_000]
  for (let i = 0; i < 10; i += 1) {
    const peer = storeAt(clock, `writer-with-a-long-name-${i}`, { limits })
    link(store, peer)
    peer.set('old').add(`e${i}`, { expire })
  }
  clock.run(11_000)
  t.equal(thrown(() => store.set('old').add('new', { expire: 'never' })), null)
  t.deepEqual(store.set('old').values(), ['new'])
  t.end()
})
