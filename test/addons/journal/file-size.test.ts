/**
 * Tests that compactions bound the size of a journal file, and leave no other file behind.
 */
import test from 'tape'
import type { Entry } from '../../../lib/protocol/persistence/journal.js'
import type { FileJournal } from '../../../addons/journal/file/file.js'
import { all, close, held, Place, rejected, write } from './places.js'

test('stays within its size bound without needless compactions', async (t) => {
  const place = new Place({ limits: { journalBytesMin: 4_096, journalRatio: 2 } })
  const journal = place.open()
  const now = new Map<string, string>()
  journal.source = {
    get size() {
      return now.size
    },
    entries: () => now.entries()
  }
  let most = 0
  for (let i = 0; i < 4_000; i += 1) {
    const entry = [`key ${i % 50}`, `value ${i}`] as const
    now.set(...entry)
    await write(journal, [entry])
    most = Math.max(most, place.disk.read('journal')?.length ?? 0)
  }
  t.ok(most < 4_096 + 200, `${most} bytes at most, for 50 entries`)
  t.ok(place.disk.calls.rename < 120, `compacted ${place.disk.calls.rename} times in 4,000 writes`)
  place.disk.crash()
  t.deepEqual(held(place.open()), Object.fromEntries([...now].sort()))
  t.end()
})

test('compacts at journalRatio when each large entry comes with a small one', async (t) => {
  const place = new Place({ limits: { journalBytesMin: 4_096, journalRatio: 2 } })
  const journal = place.open()
  const now = new Map<string, string>()
  journal.source = {
    get size() {
      return now.size
    },
    entries: () => now.entries()
  }
  let [before, least] = [0, Infinity]
  for (let i = 0; i < 2_000; i += 1) {
    const entries: Entry[] = [[`key ${i % 50}`, `${i} ${'x'.repeat(1_000)}`], ['held', String(i)]]
    for (const [key, value] of entries) now.set(key, value as string)
    await write(journal, entries)
    const bytes = place.disk.read('journal')?.length ?? 0
    // At the first compaction the size of the live entries is still unknown.
    if (bytes < before && i > 200) least = Math.min(least, before / bytes)
    before = bytes
  }
  t.ok(least > 1.8 && least < 2.2, `at ${least.toFixed(2)} times the live entries`)
  t.end()
})

/** Returns a journal whose compaction has just started, and a function that writes keys to it. */
async function stale(): Promise<
  { place: Place; journal: FileJournal; now: Map<string, string>; put: (keys: string[]) => Promise<void> }
> {
  const place = new Place({ limits: { journalBytesMin: 4_096 } })
  const journal = place.open()
  all(journal)
  const now = new Map<string, string>()
  journal.source = {
    get size() {
      return now.size
    },
    entries: () => now.entries()
  }
  const put = (keys: string[]): Promise<void> => {
    const entries = keys.map((key): Entry => [key, `${now.size} ${'x'.repeat(80)}`])
    for (const [key, value] of entries) now.set(key, value as string)
    return write(journal, entries)
  }
  const keys = Array.from({ length: 2_000 }, (_, i) => `key ${i}`)
  for (let i = 0; i < 1_000 && place.disk.read('journal.new') === null; i += 1)
    await put(keys.slice((i % 10) * 200, (i % 10) * 200 + 200))
  return { place, journal, now, put }
}

test('finishes a compaction when a fast writer never stops', async (t) => {
  const { place, now, put } = await stale()
  let batches = 0
  for (; place.disk.read('journal.new') !== null && batches < 200; batches += 1)
    await put(Array.from({ length: 2_000 }, (_, i) => `new ${batches} ${i}`))
  t.ok(batches < 5, `${batches} batches`)
  const perEntry = (place.disk.read('journal')?.length ?? 0) / now.size
  t.ok(perEntry < 2 * 120, `${perEntry.toFixed(0)} bytes an entry`)
  place.disk.crash()
  t.deepEqual(held(place.open()), Object.fromEntries([...now].sort()))
  t.end()
})

test('removes the new file of a compaction when the journal is closed or the disk is full', async (t) => {
  const first = await stale()
  await close(first.journal)
  t.ok(first.place.disk.read('journal.new') === null, 'when it is closed')
  t.deepEqual(held(first.place.open()), Object.fromEntries([...first.now].sort()))

  const second = await stale()
  second.place.disk.faults.room = second.place.disk.size + 20_000
  t.equal(await rejected(second.put(Array.from({ length: 2_000 }, (_, i) => `more ${i}`))), 'ERR_DISK')
  for (let i = 0; i < 100; i += 1) await Promise.resolve()
  t.ok(second.place.disk.read('journal.new') === null, 'when the disk is full')
  t.end()
})
