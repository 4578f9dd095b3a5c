/**
 * Tests which write of a register wins.
 */
import * as fc from 'fast-check'
import test from 'tape'
import type { Json, Store } from '../../../../index.js'
import { Clock } from '../../../support/clock.js'
import { holds } from '../../../support/property.js'
import { storeAt, storesAt } from '../../../support/stores.js'
import { slow } from '../../../support/slow.js'
import { skewed, wire, stamps } from './registers.js'

test('lets a write win over the value that it read, even when the clock of its host is behind', (t) => {
  const clock = new Clock()
  const [fast, slow] = [skewed(clock, 'fast', 25_000), skewed(clock, 'slow', -25_000)]
  wire(fast, slow)
  clock.run(500)
  fast.register('x').write('first')
  clock.run(500)
  t.equal(slow.register('x').value, 'first')
  slow.register('x').write('second')
  clock.run(500)
  t.deepEqual([slow, fast].map((store) => store.register('x').value), ['second', 'second'])
  slow.register('y').write('third')
  clock.run(500)
  fast.register('y').write('fourth')
  clock.run(500)
  t.deepEqual([slow, fast].map((store) => store.register('y').value), ['fourth', 'fourth'])
  t.end()
})

test('lets the later of two concurrent writes win, and the greater author when stamps are equal', (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'α', 'β')
  for (const store of [a, b]) store.register('tie').write(`of ${store.host}`)
  b.register('later').write('of β')
  clock.run(1)
  a.register('later').write('of α')
  t.equal(stamps(a, 'tie')['α'], stamps(b, 'tie')['β'], 'one stamp')
  wire(a, b)
  clock.run(500)
  for (const store of [a, b]) {
    t.deepEqual([store.register('later').value, store.register('tie').value], ['of α', 'of β'], store.host)
    t.equal(store.explain('tie')[0]?.cells.length, 1, 'and what did not hold is dropped')
  }
  t.end()
})

/**
 * One step: one of three hosts overwrites the value that it reads, or a link is cut or restored.
 */
const act = fc.constantFrom('write', 'write', 'clear', 'join', 'cut')
const move = fc.record({ by: fc.nat(2), act, after: fc.constantFrom(0, 1, 60, 400) })

test('converges to a value that no host overwrote when clocks differ', slow, async (t) => {
  const skews = fc.array(fc.integer({ min: -29_000, max: 29_000 }), { minLength: 3, maxLength: 3 })
  await holds(
    t,
    'in any schedule of writes and cuts',
    fc.property(skews, fc.array(move, { maxLength: 40 }), (apart, moves) => {
      const clock = new Clock()
      const stores = apart.map((ms, i) => skewed(clock, `h${i}`, ms)) as [Store, Store, Store]
      const cuts: ((() => void) | null)[] = [null, null]
      const join = (i: number): void => {
        cuts[i] ??= wire(stores[i] as Store, stores[i + 1] as Store)
      }
      const over = new Set<Json>()
      moves.forEach(({ by, act, after }, i) => {
        const x = (stores[by] as Store).register('x')
        if (act === 'write' || act === 'clear') over.add(x.value ?? null)
        if (act === 'write') x.write(i)
        else if (act === 'clear') x.clear()
        else if (act === 'join') join(by % 2)
        else cuts.splice(by % 2, 1, (cuts[by % 2]?.(), null))
        clock.run(after)
      })
      join(0)
      join(1)
      clock.run(8_000)
      const [value, ...others] = stores.map((store) => store.register('x').value)
      const alike = others.every((other) => other === value) && stores.every((store) => store.coherent)
      return alike && (value === undefined || !over.has(value))
    }),
    150
  )
})

test('writes nothing when an empty register is cleared', (t) => {
  const store = storeAt(new Clock(), 'α')
  let changes = 0
  store.on('change', () => {
    changes += 1
  })
  t.deepEqual(store.register('x').clear(), { coherent: true, value: undefined })
  t.deepEqual([changes, store.names()], [0, []])
  store.register('x').write(1)
  store.register('x').clear()
  store.register('x').clear()
  t.equal(changes, 2, 'nor does a second one')
  t.end()
})

test('lets a clear win over earlier writes and lose to later writes', (t) => {
  for (const [name, clearedFirst] of [['before', false], ['after', true]] as const) {
    const clock = new Clock()
    const [a, b] = storesAt(clock, 'α', 'β')
    a.register('x').write('old')
    let cut = wire(a, b)
    clock.run(500)
    cut()
    const acts = [() => void a.register('x').clear(), () => void b.register('x').write('new')]
    for (const act of clearedFirst ? acts : acts.reverse()) {
      act()
      clock.run(10)
    }
    cut = wire(a, b)
    clock.run(500)
    const value = clearedFirst ? 'new' : undefined
    t.deepEqual([a, b].map((store) => store.register('x').value), [value, value], `written ${name} it`)
  }
  t.end()
})

test('receives the writes of an earlier life of its host, and lets later writes win over them', (t) => {
  const clock = new Clock()
  const b = storeAt(clock, 'β')
  const cut = wire(skewed(clock, 'α', 20_000), b)
  b.register('x').write('of β')
  clock.run(500)
  cut()
  const first = skewed(clock, 'α', 20_000)
  const cutFirst = wire(first, b)
  clock.run(500)
  first.register('x').write('of the first life')
  clock.run(500)
  cutFirst()
  const second = storeAt(clock, 'α')
  second.register('y').write('meanwhile')
  wire(second, b)
  clock.run(500)
  t.equal(second.register('x').value, 'of the first life')
  second.register('x').write('of the second')
  clock.run(500)
  const values = [b, second].map((store) => store.register('x').value)
  t.deepEqual(values, ['of the second', 'of the second'], 'though its clock is behind now')
  t.deepEqual(b.explain('x')[0]?.cells.map(({ author }) => author.split('~')[0]), ['α'], 'and the older cells are gone')
  t.end()
})
