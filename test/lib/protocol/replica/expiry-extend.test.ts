/**
 * Tests what `extend` writes, and what it leaves unchanged.
 */
import test from 'tape'
import type { CellView } from '../../../../index.js'
import { Clock } from '../../../support/clock.js'
import { refuses } from '../../../support/thrown.js'
import { cellsOf, chain, changes, ending, goTo, lifeMs, mortal, newMs, sorts } from './expiring-stores.js'

test('creates an empty name when a name without writes is extended', (t) => {
  for (const { kind, read, extend, expire, nothing } of sorts) {
    const clock = new Clock()
    const stores = chain(clock, 'α', 'β')
    const end = clock.date() + lifeMs
    extend(stores[0], end)
    clock.run(500)
    t.deepEqual([stores.map(read), stores.map(expire), cellsOf(...stores)], [[nothing, nothing], [end, end], [1, 1]], kind)
    t.deepEqual(stores.map((store) => store.names()), [[{ kind, name: 'n' }], [{ kind, name: 'n' }]])
    goTo(clock, end)
    t.deepEqual(stores.map((store) => store.names()), [[], []])
    goTo(clock, end + newMs)
    t.deepEqual(cellsOf(...stores), [0, 0])
  }
  t.end()
})

test('extends with an empty cell, or with the host’s unchanged cell if it has one', (t) => {
  for (const { kind, write, read, extend, expire } of sorts) {
    const clock = new Clock()
    const stores = chain(clock, 'α', 'β', 'γ')
    write(stores[0])
    clock.run(100)
    write(stores[1], { expire: clock.date() + lifeMs })
    clock.run(1_500)
    const before = stores.map(read)
    const cells = (): CellView[] => stores[2].explain('n').find((one) => one.kind === kind)?.cells ?? []
    const bodies = (): string[] => cells().map(({ author, part, body }) => JSON.stringify([author, part, body]))
    const written = bodies()
    const [, , c] = stores
    let end = clock.date() + 2 * lifeMs
    extend(c, end)
    clock.run(500)
    t.deepEqual([stores.map(read), stores.map(expire)], [before, [end, end, end]], `${kind}: by γ`)
    if (kind !== 'set') {
      end += lifeMs
      const extended = bodies()
      extend(stores[1], end)
      clock.run(500)
      t.deepEqual([stores.map(read), stores.map(expire)], [before, [end, end, end]], 'by β')
      // A register's marker drops the empty cell, once another cell lasts as long.
      t.deepEqual(bodies().sort(), (kind === 'register' ? written : extended).sort(), 'with no cell more')
      t.equal(extended.length, written.length + 1)
    }
  }
  t.end()
})

test('extends a set in the cell of its clears, which keeps its meaning', (t) => {
  const clock = new Clock()
  const [a, b] = chain(clock, 'α', 'β')
  a.set('n').add('x', { expire: clock.date() + lifeMs })
  a.set('n').add('y')
  clock.run(500)
  b.set('n').clear()
  b.set('n').add('z')
  clock.run(500)
  for (const store of [b, a, b]) {
    store.set('n').extend((store.set('n').expire as number) + lifeMs)
    clock.run(500)
    t.deepEqual([a, b].map((one) => one.set('n').values()), [['z'], ['z']], `by ${store.host}`)
  }
  t.ok(cellsOf(a, b).every((cells) => cells <= 3), `in ${cellsOf(a, b).join(' and ')} cells`)
  t.end()
})

test('writes nothing when the expiry would not move', (t) => {
  for (const sort of sorts) {
    const { clock, stores, end } = ending(sort)
    const { kind, extend } = sort
    const told = stores.map(changes)
    for (const store of stores) for (const until of [end, end - 1, clock.date() + 1]) extend(store, until)
    clock.run(500)
    t.deepEqual([told.map(({ count }) => count), cellsOf(...stores)], [[0, 0], [1, 1]], kind)
    extend(stores[1], 'never')
    extend(stores[1], 'never')
    extend(stores[1], end)
    clock.run(500)
    t.deepEqual(told.map(({ count }) => count), [1, 1])
  }
  t.end()
})

test('does not extend when the store is closed', (t) => {
  const clock = new Clock()
  const store = mortal(clock, 'α')
  for (const { write } of sorts) write(store, { expire: clock.date() + lifeMs })
  void store.close()
  for (const { kind, extend } of sorts) {
    for (const until of [clock.date() + lifeMs, clock.date() + 2 * lifeMs, 'never'] as const) {
      refuses(t, () => extend(store, until), 'ERR_CLOSED', `${kind} until ${until}`)
    }
  }
  clock.run(lifeMs)
  t.deepEqual(sorts.map(({ read }) => read(store)), sorts.map(({ nothing }) => nothing), 'and its names end all the same')
  t.end()
})
