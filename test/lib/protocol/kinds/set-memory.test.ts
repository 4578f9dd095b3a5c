/**
 * Tests that a set holds few cells, however many elements are added and removed.
 */
import test from 'tape'
import type { Store } from '../../../../index.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { Clock } from '../../../support/clock.js'
import { codeOf, storeAt } from '../../../support/stores.js'
import { refuses } from '../../../support/thrown.js'
import { cellsOf, chain, fakePeer, said, values } from './sets.js'
import { slow } from '../../../support/slow.js'

test('holds few cells when one host, or two in turn, add and remove an element repeatedly', slow, (t) => {
  for (const others of [[], ['stays']]) {
    const clock = new Clock()
    const [a, b] = chain(clock, 'α', 'β')
    for (const element of others) a.set('s').add(element)
    const most = [0, 0]
    const note = (): void =>
      cellsOf(a, b).forEach((cells, i) => {
        most[i] = Math.max(most[i] as number, cells)
      })
    for (let i = 0; i < 200; i += 1) {
      const [adder, remover] = i < 50 ? [a, a] : i < 100 ? [a, b] : i % 2 === 0 ? [a, b] : [b, a]
      adder.set('s').add('x')
      clock.run(100)
      note()
      remover.set('s').delete('x')
      clock.run(100)
      note()
    }
    t.ok(most.every((cells) => cells <= 4), `at most ${most.join(' and ')} beside ${others.length} other`)
    t.deepEqual([values(a), values(b)], [others, others])
  }
  t.end()
})

test('holds few cells when deletes by any hosts have emptied the set', slow, (t) => {
  const clock = new Clock()
  const stores = chain(clock, 'α', 'β', 'γ')
  for (let turn = 0; turn < 6; turn += 1) {
    for (let i = 0; i < 30; i += 1) (stores[i % 3] as Store).set('s').add(`${turn} ${i}`)
    clock.run(500)
    for (let i = 0; i < 30; i += 1) (stores[turn % 3] as Store).set('s').delete(`${turn} ${i}`)
    clock.run(500)
    t.deepEqual(stores.map((store) => store.set('s').size), [0, 0, 0])
    t.ok(cellsOf(...stores).every((cells) => cells <= 64), `${cellsOf(...stores).join(', ')} cells`)
  }
  t.end()
})

test('holds few cells after a clear, and after concurrent clears by all hosts', (t) => {
  const clock = new Clock()
  const stores = chain(clock, 'α', 'β', 'γ')
  const fill = (): void => {
    stores.forEach((store) => {
      for (let i = 0; i < 100; i += 1) store.set('s').add(`${store.host} ${i}`)
    })
    clock.run(1_000)
  }
  fill()
  stores[1].set('s').clear()
  clock.run(1_000)
  t.deepEqual(cellsOf(...stores), [1, 1, 1])
  fill()
  for (const store of stores) store.set('s').clear()
  clock.run(1_000)
  t.ok(cellsOf(...stores).every((cells) => cells <= 3), `all at once: ${cellsOf(...stores).join(', ')}`)
  t.deepEqual(stores.map((store) => store.set('s').size), [0, 0, 0])
  t.end()
})

test('adds and removes elements without end when one element always stays', (t) => {
  const store = storeAt(new Clock(), 'α', { limits: { elementsMax: 101 } })
  const set = store.set('s')
  set.add('stays')
  for (let i = 0; i < 1_000; i += 1) {
    set.add(`e${i}`)
    set.delete(`e${i}`)
  }
  t.deepEqual(set.values(), ['stays'])
  t.ok(set.add('one more'))
  t.end()
})

test('adds and removes elements without end, in any order, while fewer than half of elementsMax are present', slow, (t) => {
  for (const count of [100, 300, 450]) {
    const set = storeAt(new Clock(), 'α', { limits: { elementsMax: 1_000 } }).set('s')
    const chance = new Chance(count)
    const elements = Array.from({ length: count }, (_, i) => `${i}`)
    for (const element of elements) set.add(element)
    t.doesNotThrow(() => {
      for (let i = count; i < 10 * count + 3_000; i += 1) {
        const at = chance.whole(0, count - 1)
        set.delete(elements[at] as string)
        set.add(elements[at] = `${i}`)
      }
    }, `${count} of them`)
    t.deepEqual(set.values().sort(), elements.sort())
  }
  t.end()
})

test('accepts new elements in a once full set when most are removed, whichever stay', (t) => {
  for (const stays of [(i: number) => i < 400, (i: number) => i >= 600, (i: number) => i % 5 < 2]) {
    const set = storeAt(new Clock(), 'α', { limits: { elementsMax: 1_000 } }).set('s')
    for (let i = 0; i < 1_000; i += 1) set.add(`${i}`)
    refuses(t, () => set.add('more'), 'ERR_FULL', 'all are in')
    for (let i = 0; i < 1_000; i += 1) if (!stays(i)) set.delete(`${i}`)
    t.equal(set.size, 400)
    t.ok(set.add('more'))
  }
  t.end()
})

test('can empty a set when many lives of a host have added to it', slow, (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'α')
  store.set('s').add('stays')
  const codes = new Set<string>()
  for (let i = 0; i < 1_000; i += 1) {
    const peer = fakePeer(store, 'switch-01').say(said(`switch-01~${`${i}`.padStart(18, '0')}`, 1, [1, '=switch-01', [1, {}]]))
    clock.run(10)
    try {
      store.set('s').delete('switch-01')
    } catch (error) {
      codes.add(codeOf(error))
    }
    peer.stop()
    clock.run(10)
  }
  try {
    store.set('s').clear()
  } catch (error) {
    codes.add(codeOf(error))
  }
  t.deepEqual([[...codes], store.set('s').size], [[], 0])
  t.end()
})

test('can empty a set when more hosts have added to it than one body can name', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'α')
  const peer = fakePeer(store)
  for (let i = 1; i <= 1_000; i += 1) peer.say(said(`switch-${i}~${`${i}`.padStart(18, '0')}`, i, [1, `=switch-${i}`, [1, {}]]))
  clock.run(100)
  t.equal(store.set('s').size, 1_000)
  t.doesNotThrow(() => store.set('s').clear())
  t.equal(store.set('s').size, 0)
  t.end()
})

test('frees the records of departed hosts with a clear', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'α', { limits: { graceMs: 1_000, skewMsMax: 100 } })
  store.set('s').add('stays')
  for (let i = 0; i < 50; i += 1) {
    const guest = fakePeer(store, `guest${i}`).say(said(`guest${i}~1`, 1, [1, `=guest${i}`, [1, {}]]))
    clock.run(10)
    store.set('s').delete(`guest${i}`)
    guest.stop()
    clock.run(10)
  }
  clock.run(10_000)
  t.deepEqual([store.statistics().authors, cellsOf(store)], [51, [51]], 'they are known as long as something is said of them')
  store.set('s').clear()
  t.deepEqual(cellsOf(store), [1])
  t.end()
})
