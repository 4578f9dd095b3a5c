/**
 * Tests that a journal file is not compacted while most of its entries are live, and loses no write when it is.
 */
import test from 'tape'
import { createStore } from '../../../index.js'
import { all, Place, write } from './places.js'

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

test('keeps a synced write through a power loss, also if it was under way while the compacted file was synced', async (t) => {
  const place = new Place({ durable: 'sync' })
  const journal = place.open()
  const live = new Map([['old', 'value']])
  journal.source = { size: 1, entries: () => live.entries() }
  await write(journal, [...live])

  // The new file's first write ends after its second has begun. That one ends after the file's sync.
  const { disk } = place
  const [open, batchBegun, synced] = [disk.open.bind(disk), gate(), gate()]
  disk.open = (name, fresh) => {
    const file = open(name, fresh)
    const [writeNow, syncNow] = [file.write.bind(file), file.sync.bind(file)]
    return Object.assign(file, {
      async write(bytes: Uint8Array, at: number) {
        if (at > 0) batchBegun.open()
        await (at > 0 ? synced : batchBegun).opened
        await writeNow(bytes, at)
      },
      sync: () => syncNow().then(synced.open)
    })
  }
  const scrubbed = new Promise((resolve) => journal.scrub(resolve))
  await new Promise(setImmediate)
  live.set('new', 'x'.repeat(50_000))
  await write(journal, [...live].slice(1))
  t.equal(await scrubbed, null)

  disk.blackout()
  t.deepEqual([...all(place.open()).keys()], ['old', 'new'])
})

function gate(): { opened: Promise<void>; open: () => void } {
  let open = (): void => {}
  const opened = new Promise<void>((resolve) => (open = resolve))
  return { opened, open }
}
