/**
 * Tests the public handle of a set.
 */
import * as fc from 'fast-check'
import pull from 'pull-stream'
import test from 'tape'
import type { ChangeView, Store } from '../../../../index.js'
import { ann, bob, hostOf, meet } from '../../../addons/signed/hosts.js'
import { Clock, runPromises } from '../../../support/clock.js'
import { character, holds } from '../../../support/property.js'
import { storeAt, storesAt } from '../../../support/stores.js'
import { refuses } from '../../../support/thrown.js'
import { cellsOf, chain, kept, values } from './sets.js'

test('adds, removes and reads elements, and returns whether each call changed the set', (t) => {
  const store = storeAt(new Clock(), 'α', { expect: ['β'] })
  const set = store.set('s')
  t.deepEqual([set.name, set.size, set.values(), set.has('x'), set.expire], ['s', 0, [], false, null])
  const none = [set.delete('x'), set.clear(), store.names(), cellsOf(store)]
  t.deepEqual(none, [false, undefined, [], [0]], 'nothing is written where there is nothing')
  t.deepEqual([set.add('x'), set.add('y'), set.add('x')], [true, true, false])
  t.deepEqual([set.size, set.values(), set.has('x'), set.has('z')], [2, ['x', 'y'], true, false])
  t.deepEqual(set.read(), { coherent: false, value: ['x', 'y'] })
  t.deepEqual([set.delete('x'), set.delete('x'), set.delete('z'), values(store)], [true, false, false, ['y']])
  set.add('z')
  t.equal(set.clear(), undefined)
  t.deepEqual([set.size, set.values(), set.has('y'), store.names()], [0, [], false, [{ kind: 'set', name: 's' }]])
  t.end()
})

test('returns copies, so that callers cannot change the set through them', (t) => {
  const set = storeAt(new Clock(), 'α').set('s')
  set.add('x')
  set.values().push('y')
  set.read().value.length = 0
  t.deepEqual(set.values(), ['x'])
  t.end()
})

test('tells no listener when a host adds its element again or an absent one is removed', (t) => {
  const clock = new Clock()
  const [a, b] = chain(clock, 'α', 'β')
  const changes = kept(a)
  a.set('s').add('x')
  a.set('s').add('x')
  a.set('s').delete('y')
  t.equal(changes.length, 1)
  clock.run(500)
  t.equal(b.set('s').add('x'), false, 'what another host added is in')
  clock.run(500)
  t.equal(changes.length, 2, 'and is from now on the add of both')
  b.set('s').add('x')
  clock.run(500)
  t.equal(changes.length, 2)
  t.end()
})

test('keeps an element when a host adds it again while another deletes it or clears the set', (t) => {
  for (const remove of [(store: Store) => store.set('s').delete('x'), (store: Store) => store.set('s').clear()]) {
    const clock = new Clock()
    const [a, b] = storesAt(clock, 'α', 'β')
    for (const element of ['x', 'x', 'y']) a.set('s').add(element)
    meet(clock, a, b)
    remove(b)
    const heard = kept(b)
    a.set('s').add('x')
    t.deepEqual(a.set('s').values(), ['x', 'y'], 'the element keeps its place')
    meet(clock, a, b)
    t.deepEqual([a.set('s').has('x'), b.set('s').has('x'), heard.length], [true, true, 1])
  }
  t.end()
})

const listeners: Record<string, (store: Store, listener: () => void) => unknown> = {
  "the set's change": (store, listener) => store.set('s').on('change', listener),
  'subscribe': (store, listener) => store.set('s').subscribe(listener),
  "the store's change": (store, listener) => store.on('change', listener),
  "the store's changes()": (store, listener) => pull(store.changes({ live: true }), pull.drain(() => void listener())),
  'a loop over changes()': async (store, listener) => {
    for await (const _ of store.set('s').changes()) listener()
  }
}

for (const [what, listen] of Object.entries(listeners)) {
  test(`comes to rest when two hosts add their elements in a listener of ${what}, also with ever later expiries`, async (t) => {
    for (const isExtending of [false, true]) {
      const clock = new Clock()
      const stores = chain(clock, 'α', 'β')
      let calls = 0
      for (const store of stores) {
        listen(store, () => {
          calls += 1
          if (calls >= 100) return
          const expire = isExtending ? store.now() + 3_600_000 + calls : undefined
          for (const element of [store.host, 'both', 'both']) store.set('s').add(element, { expire })
        })
      }
      stores[0].set('s').add('first')
      for (let i = 0; i < 100; i += 1) {
        clock.run(100)
        await runPromises()
      }
      t.deepEqual([calls < 20, values(stores[1])], [true, ['both', 'first', 'α', 'β']])
    }
  })
}

test('extends the expiry at every host, and tells no listener, when a repeated add has a later one', (t) => {
  const clock = new Clock()
  const [a, b] = chain(clock, 'α', 'β')
  const end = a.now() + 60_000
  a.set('s').add('x', { expire: end })
  clock.run(100)
  const [changes, sizes] = [kept(b), [] as number[]]
  b.set('s').on('change', ({ length }) => sizes.push(length))
  a.set('s').add('x', { expire: end + 60_000 })
  clock.run(90_000)
  t.deepEqual([changes.length, sizes, b.set('s').expire, values(b)], [0, [], end + 60_000, ['x']])
  clock.run(60_000)
  t.deepEqual(sizes, [0], 'the listener hears of the later expiry')
  t.end()
})

test('tells listeners of a repeated add when it arrives after the set has expired', (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'α', 'β')
  a.set('s').add('x', { expire: a.now() + 60_000 })
  meet(clock, a, b)
  const sizes: number[] = []
  b.set('s').on('change', ({ length }) => sizes.push(length))
  a.set('s').add('x', { expire: a.now() + 600_000 })
  clock.run(90_000)
  meet(clock, a, b)
  t.deepEqual(sizes, [0, 1])
  t.end()
})

test('tells listeners when an element of a signed set has expired, and a repeated add brings it back', (t) => {
  const clock = new Clock()
  const [a, b] = [hostOf(clock, ann), hostOf(clock, bob)]
  a.set('s').add('lasting')
  const sizes: number[] = []
  b.set('s').on('change', ({ length }) => sizes.push(length))
  for (const ms of [30_000, 60_000]) {
    a.set('s').add('x', { expire: a.now() + ms })
    meet(clock, a, b)
  }
  a.set('s').add('x', { expire: a.now() + 600_000 })
  clock.run(90_000)
  meet(clock, a, b)
  t.deepEqual(sizes, [2, 1, 2])
  t.end()
})

test('gives a repeated add to a reader of changes() that has not read the first', (t) => {
  const store = storeAt(new Clock(), 'α')
  for (const element of ['x', 'y', 'x']) store.set('s').add(element)
  const parts: string[] = []
  pull(store.changes(), pull.drain(({ part }: ChangeView) => void parts.push(part)))
  t.deepEqual(parts, ['=y', '=x'])
  t.end()
})

test('sends, finds and removes elements of any Unicode', async (t) => {
  const clock = new Clock()
  const [a, b] = chain(clock, 'α', 'β')
  const fits = (text: string): boolean => Buffer.byteLength(text) <= 255
  const text = fc.oneof(fc.string({ unit: character, maxLength: 60 }), fc.string({ unit: 'grapheme', maxLength: 40 })).filter(
    fits
  )
  await holds(
    t,
    'between two stores',
    fc.property(fc.uniqueArray(text, { maxLength: 8 }), (elements) => {
      for (const element of elements) if (!a.set('s').add(element)) return false
      clock.run(500)
      const same = JSON.stringify(values(b)) === JSON.stringify([...elements].sort()) &&
        elements.every((element) => b.set('s').has(element))
      for (const element of elements) if (!b.set('s').delete(element)) return false
      clock.run(500)
      return same && a.set('s').size === 0 && b.set('s').size === 0
    })
  )
})

test('accepts the empty string, and strings that look like internal prefixes, as elements', (t) => {
  const clock = new Clock()
  const [a, b] = chain(clock, 'α', 'β')
  const odd = ['', '=', '==', '__proto__', 'constructor', 'α~1', '\u0000', '\ufeff', '\n\n', ' ']
  for (const element of odd) t.ok(a.set('s').add(element), JSON.stringify(element))
  clock.run(500)
  t.deepEqual([b.set('s').size, values(b)], [odd.length, [...odd].sort()])
  t.equal(b.set('s').delete(''), true)
  clock.run(500)
  t.deepEqual([a.set('s').has(''), a.set('s').size], [false, odd.length - 1], 'the empty string is not everything')
  t.end()
})

test('accepts an element of partBytesMax - 1 UTF-8 bytes, and refuses one byte more', (t) => {
  const store = storeAt(new Clock(), 'α', { limits: { partBytesMax: 9 } })
  const set = store.set('s')
  for (const element of ['12345678', 'éééé', '日本ab', '😀😀']) t.ok(set.add(element), element)
  for (const element of ['123456789', 'ééééa', '日本語', '😀😀a']) {
    refuses(t, () => set.add(element), 'ERR_OPTION', element)
    refuses(t, () => set.delete(element), 'ERR_OPTION', element)
    t.equal(set.has(element), false)
  }
  t.equal(set.size, 4)
  t.end()
})

/** Passes anything as an element, as users of plain JavaScript can. */
function anyhow(element: unknown): string {
  return element as string
}

test('refuses non-strings and malformed Unicode, and changes nothing', (t) => {
  const store = storeAt(new Clock(), 'α')
  const set = store.set('s')
  set.add('x')
  for (const element of [undefined, null, 1, 1n, true, ['x'], { x: 1 }, () => 'x', '\ud800', 'a\udc00b', new String('x')]) {
    refuses(t, () => set.add(anyhow(element)), 'ERR_OPTION', `add ${typeof element}`)
    refuses(t, () => set.delete(anyhow(element)), 'ERR_OPTION', `delete ${typeof element}`)
    t.equal(set.has(anyhow(element)), false)
  }
  t.deepEqual([set.values(), cellsOf(store)], [['x'], [1]])
  t.end()
})

test('refuses a symbol and an object without a prototype like other invalid elements', (t) => {
  const set = storeAt(new Clock(), 'α').set('s')
  for (const element of [Symbol('x'), Object.create(null)]) {
    refuses(t, () => set.add(anyhow(element)), 'ERR_OPTION', `add ${typeof element}`)
    refuses(t, () => set.delete(anyhow(element)), 'ERR_OPTION', `delete ${typeof element}`)
  }
  t.end()
})

test('allows reads and refuses writes when the store is closed', (t) => {
  const store = storeAt(new Clock(), 'α')
  const set = store.set('s')
  set.add('x')
  void store.close()
  for (const write of [() => set.add('x'), () => set.add('y'), () => set.delete('x'), () => set.delete('y'), () => set.clear()]) {
    refuses(t, write, 'ERR_CLOSED', String(write))
  }
  t.deepEqual(set.values(), ['x'])
  t.end()
})

test('lists elements in order of arrival at every host', (t) => {
  for (const count of [3, 12]) {
    const clock = new Clock()
    const [a, b] = chain(clock, 'α', 'β')
    const elements = Array.from({ length: count }, (_, i) => `e${i}`)
    for (const element of elements) a.set('s').add(element)
    clock.run(500)
    t.deepEqual(a.set('s').values(), elements, 'where they were added')
    t.deepEqual(b.set('s').values(), elements, 'where they were learnt')
  }
  t.end()
})
