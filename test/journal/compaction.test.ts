/**
 * Tests that a journal file is not compacted while most of its entries are live.
 */
import test from 'tape'
import { createStore } from '../../index.js'
import { Place, write } from './places.js'

const limits = { journalBytesMin: 2_000 }

test('does not compact when a store writes only new names that expire', async (t) => {
  const place = new Place({ limits })
  const store = createStore({ host: 'a', journal: place.open() })
  for (let i = 0; i < 2_000; i += 1) {
    store.register(`session/${i}`).write('x'.repeat(100), { expire: Date.now() + 86_400_000 })
    if (i % 20 === 19) await store.settled({ disk: true })
  }
  await store.close()
  t.equal(place.disk.calls.rename, 1, 'only to create the file')
  t.end()
})

test('does not compact again and again when the source has more entries than its size says', async (t) => {
  const place = new Place({ limits })
  const journal = place.open()
  const live = new Map(Array.from({ length: 300 }, (_, i) => [`key ${i}`, 'value']))
  journal.source = { size: 100, entries: () => live.entries() }
  await write(journal, [...live])
  for (let i = 0; i < 250; i += 1) await write(journal, [['key 0', 'value']])
  t.equal(place.disk.calls.rename, 2, 'to create the file, and once to learn the number')
  for (let i = 0; i < 200; i += 1) await write(journal, [['key 0', 'value']])
  t.equal(place.disk.calls.rename, 3, 'and again when half is superseded')
  t.end()
})
