/**
 * Tests that cells with any names, parts and authors are restored from a journal, in any order.
 */
import * as fc from 'fast-check'
import test from 'tape'
import { createStore } from '../../../../index.js'
import { cellKey, contentOf } from '../../../../lib/protocol/persistence/entries.js'
import type { Entry, Journal } from '../../../../lib/protocol/persistence/journal.js'
import { replicaOf } from '../../../../addons/sim/checks/check.js'
import { holds } from '../../../support/property.js'
import { slow } from '../../../support/slow.js'

/** A journal that was closed with these entries, and keeps no others. */
function journalOf(entries: readonly Entry[]): Journal {
  return {
    durable: 'sync',
    doubt: null,
    damaged: false,
    source: null,
    onFault: null,
    load: (each) => {
      for (const [key, value] of entries) each(key, value)
    },
    write: (_, done) => queueMicrotask(() => done(null)),
    rewrite: (done) => queueMicrotask(() => done(null)),
    close: (done) => queueMicrotask(() => done(null))
  }
}

/** Texts with what JSON writes around strings, and within them. */
const text = fc.string({ unit: fc.constantFrom('"', ',', '\\', '[', ']', 'a', 'é', '\n'), minLength: 1, maxLength: 6 })
const kind = fc.constantFrom('counter', 'other', 'other",')
/** Bodies: those of counters come first, and the others are like them. */
const bodies = [
  [1, 0],
  [25, 3],
  [0, 0],
  ['1', 0],
  [[1], 0],
  [1],
  [],
  [1, 2, 3],
  [2.5, -1],
  [1e300, 0],
  [true, 0],
  'x,null,[1,2]',
  ',null,[1,2]]',
  null,
  { a: [1, 2] },
  [[1, 2]]
]
const counted = 3
const author = fc.constantFrom('alpha~1', 'beta~1', ',"",~1', '","~1')

test('restores cells with any names, parts and authors from a journal', slow, async (t) => {
  const cells = fc.array(
    fc.tuple(kind, text, fc.oneof(fc.constant(''), text), author, fc.nat(bodies.length), fc.constantFrom(null, 0)),
    { maxLength: 30 }
  )
  await holds(
    t,
    'what was written or taken away last holds',
    fc.property(cells, (written) => {
      const held = new Map<string, string>()
      const entries = written.map(([kindName, name, some, id, which, expire], i): Entry => {
        const isCounter = kindName === 'counter'
        const key = `c${JSON.stringify([kindName, name, isCounter ? '' : some, id])}`
        // Some are taken away.
        const value = which === bodies.length
          ? null
          : JSON.stringify([i + 1, expire, bodies[isCounter ? which % counted : which]])
        if (value === null) held.delete(key)
        else held.set(key, value)
        return [key, value]
      })
      const replica = replicaOf(createStore({ host: 'alpha', journal: journalOf(entries) }))
      const found = [...replica.log.cells()].map((cell) => [cellKey(cell), contentOf(replica, cell)])
      return JSON.stringify(found.sort()) === JSON.stringify([...held].sort())
    }),
    1_000
  )
})

test('a host ignores journal entries of later versions, and continues its life', (t) => {
  const entries: Entry[] = [
    ['o', '["alpha","before"]'],
    ['c["counter","calls","","alpha~before"]', '[1,null,[5,0]]'],
    ['halpha~before', '[1,[],1]']
  ]
  const store = createStore({ host: 'alpha', journal: journalOf([...entries, ['x["later"]', '[1]'], ['y', null]]) })
  t.deepEqual([store.counter('calls').value, replicaOf(store).own.life], [5, 'before'])
  t.end()
})

test('restores many cells when their authors and kinds come in runs, take turns, or look alike', async (t) => {
  const authors = ['a.b~1', 'a-b~1', '","",(\\d~1', 'é😀$&~1']
  const names = ['n', 'a long name, é😀 ', 'x","","a.b~1"]', '\\', '\n', '\ud800']
  const held = new Map<string, string>()
  const entries = Array.from({ length: 6_000 }, (_, i): Entry => {
    const id = authors[(i < 3_000 ? i : i >> 4) % authors.length]
    const kindName = i % 50 < 45 ? 'counter' : 'count.r'
    const part = kindName !== 'counter' && i % 2 === 0 ? 'part' : ''
    // The last entries replace or remove earlier ones.
    const key = `c${JSON.stringify([kindName, `${names[(i >> 3) % 20] ?? 'plain'}${i % 5_000}`, part, id])}`
    const value = i % 97 === 0 ? null : JSON.stringify([i + 1, null, [i, i % 3]])
    if (value === null) held.delete(key)
    else held.set(key, value)
    return [key, value]
  })
  const store = createStore({ host: 'own', journal: journalOf(entries) })
  const replica = replicaOf(store)
  const restored = new Map([...replica.log.cells()].map((cell) => [cellKey(cell), contentOf(replica, cell)]))
  t.deepEqual([...held].filter(([key, value]) => restored.get(key) !== value), [])
  t.equal(restored.size, held.size)
  await store.close()
  t.end()
})
