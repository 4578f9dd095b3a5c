/**
 * Tests that cells with any names, parts and authors are restored from a journal, in any order.
 */
import fc from 'fast-check'
import test from 'tape'
import { createStore } from '../../../index.js'
import { cellKey, contentOf } from '../../../lib/protocol/persistence/entries.js'
import type { Entry, Journal } from '../../../lib/protocol/persistence/journal.js'
import { replicaOf } from '../../../lib/sim/checks/check.js'
import { holds } from '../../support/property.js'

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

test('restores cells with any names, parts and authors from a journal', async (t) => {
  const cells = fc.array(
    fc.tuple(kind, text, fc.oneof(fc.constant(''), text), author, fc.nat(bodies.length), fc.constantFrom(null, 0)),
    { maxLength: 30 }
  )
  holds(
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
  t.end()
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
