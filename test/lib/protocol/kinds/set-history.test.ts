/**
 * Tests sets that many short-lived processes write: their history neither fills nor slows a set.
 */
import test from 'tape'
import { link, type Limits, type Store } from '../../../../index.js'
import { SetKind } from '../../../../lib/protocol/kinds/set.js'
import { Clock } from '../../../support/clock.js'
import { slow } from '../../../support/slow.js'
import { storeAt } from '../../../support/stores.js'
import { thrown } from '../../../support/thrown.js'
import { kept, values } from './sets.js'

/** Runs processes without journals one after the other, beside a host that stays. */
function runProcesses(
  clock: Clock,
  lasting: Store,
  count: number,
  limits: Partial<Limits>,
  work: (store: Store, i: number) => void
): void {
  for (let i = 0; i < count; i += 1) {
    const store = storeAt(clock, `p${i}`, { limits })
    link(store, lasting)
    clock.run(100)
    work(store, i)
    clock.run(1)
    void store.close({ leave: true })
    clock.run(200)
  }
}

test('stays small when each new process adds the same elements', slow, (t) => {
  const [clock, limits] = [new Clock(), { elementsMax: 21 }]
  const lasting = storeAt(clock, 'lasting', { limits })
  const tags = Array.from({ length: 20 }, (_, i) => `tag ${i}`)
  runProcesses(clock, lasting, 40, limits, (store) => tags.forEach((tag) => store.set('s').add(tag)))
  t.deepEqual(values(lasting), tags.sort())
  t.ok(lasting.statistics().cells < 180, `${lasting.statistics().cells} cells`)
  t.deepEqual(['21st', '22nd'].map((element) => thrown(() => lasting.set('s').add(element))), [null, 'ERR_FULL'])
  t.end()
})

test('stays small when each new process adds the same elements and closes in that turn', slow, (t) => {
  const clock = new Clock()
  const lasting = storeAt(clock, 'lasting')
  const tags = Array.from({ length: 10 }, (_, i) => `tag ${i}`)
  runProcesses(clock, lasting, 48, {}, (store) => {
    for (const tag of tags) store.set('s').add(tag)
    void store.close({ leave: true })
  })
  t.deepEqual(values(lasting), tags)
  t.ok(lasting.statistics().cells < 90, `${lasting.statistics().cells} cells`)
  t.end()
})

test('keeps an element when the add that replaces earlier ones is concurrent with a removal', (t) => {
  const clock = new Clock()
  const [lasting, away] = [storeAt(clock, 'lasting'), storeAt(clock, 'away')]
  const cut = link(lasting, away)
  runProcesses(clock, lasting, 8, {}, (store) => store.set('s').add('x'))
  cut()
  away.set('s').delete('x')
  lasting.set('s').add('x')
  t.equal(lasting.statistics().cells, 1)
  link(lasting, away)
  clock.run(500)
  t.deepEqual([values(lasting), values(away)], [['x'], ['x']])
  t.end()
})

test('brings no element back when a removal compacts a set that several hosts have filled alike', (t) => {
  const [clock, limits] = [new Clock(), { elementsMax: 200 }]
  const [lasting, away] = [storeAt(clock, 'lasting', { limits }), storeAt(clock, 'away', { limits })]
  const cut = link(lasting, away)
  const tags = Array.from({ length: 40 }, (_, i) => `tag ${i}`)
  runProcesses(clock, lasting, 4, limits, (store) => tags.forEach((tag) => store.set('s').add(tag)))
  cut()
  away.set('s').delete('tag 0')
  lasting.set('s').delete('tag 1')
  link(lasting, away)
  clock.run(500)
  t.deepEqual([values(lasting), values(away)], [tags.slice(2).sort(), tags.slice(2).sort()])
  t.end()
})

test('refuses a removal one byte above removedBytesMax, however many authors it names', (t) => {
  for (const count of [1, 16, 17, 100]) {
    const removed = Object.fromEntries(Array.from({ length: count }, (_, i) => [`pöd${i}~1`, i + 1]))
    const bytes = Buffer.byteLength(JSON.stringify([12, removed, {}]))
    const fits = (removedBytesMax: number): boolean =>
      new SetKind({ elementsMax: 1, removedBytesMax }).decode([12, removed], '=x') !== undefined
    t.deepEqual([fits(bytes), fits(bytes - 1)], [true, false], `${count} authors`)
  }
  t.end()
})

test('names few authors in each change when processes replace each other', slow, (t) => {
  const [clock, limits] = [new Clock(), { removedBytesMax: 2_000 }]
  const lasting = storeAt(clock, 'lasting', { limits })
  const changes = kept(lasting)
  runProcesses(clock, lasting, 150, limits, (store, i) => {
    for (let user = 10 * i; user < 10 * i + 10; user += 1) {
      store.set('s').add(`user ${user}`)
      store.set('s').delete(`user ${user - 3}`)
    }
  })
  t.deepEqual(values(lasting), ['user 1497', 'user 1498', 'user 1499'])
  t.ok(changes.every(({ body }) => JSON.stringify(body).length < 500))
  t.ok(lasting.statistics().cells < 100, `${lasting.statistics().cells} cells`)
  t.end()
})

test('empties a set in several changes when one cannot name all authors', (t) => {
  const ways = [(store: Store) => store.set('s').clear(), (store: Store) => store.delete({ kind: 'set', name: 's' })]
  for (const empty of ways) {
    const [clock, limits] = [new Clock(), { removedBytesMax: 200 }]
    const [lasting, away] = [storeAt(clock, 'lasting', { limits }), storeAt(clock, 'away', { limits })]
    const cut = link(lasting, away)
    runProcesses(clock, lasting, 20, limits, (store, i) => store.set('s').add(`${i}`))
    cut()
    away.set('s').add('concurrent')
    empty(lasting)
    t.deepEqual(values(lasting), [])
    link(lasting, away)
    clock.run(500)
    t.deepEqual([values(lasting), values(away), away.doubts()], [['concurrent'], ['concurrent'], []])
    empty(lasting)
    clock.run(500)
    t.deepEqual(values(away), [], 'also when its clear is full')
  }
  t.end()
})
