/**
 * Tests how a journal file is read: its records and checksums, and what is kept of a damaged file.
 */
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { crc32 as zlibCrc32 } from 'node:zlib'
import * as fc from 'fast-check'
import test from 'tape'
import type { Entry } from '../../../lib/protocol/persistence/journal.js'
import { createStore } from '../../../index.js'
import { crc32 } from '../../../addons/journal/file/crc.js'
import type { DiskReader } from '../../../addons/journal/file/disk.js'
import type { FileJournal } from '../../../addons/journal/file/file.js'
import { openJournal } from '../../../addons/entries/journal.js'
import { scanFile } from '../../../addons/journal/file/read-records.js'
import { Records, RecordScan } from '../../../addons/journal/file/records.js'
import { all, close, held, Place, write } from './places.js'
import { Chance } from '../../../addons/sim/chance.js'
import { holds } from '../../support/property.js'
import { slow } from '../../support/slow.js'
import { firstBoot, folder } from './journal-files.js'

/** Returns the end offset of each record, and the live entries up to there. */
function recordsOf(bytes: Uint8Array): { end: number; entries: Map<string, string> }[] {
  const scan = new RecordScan(bytes)
  const entries = new Map<string, string>()
  const records: { end: number; entries: Map<string, string> }[] = []
  for (let mark = scan.next(); mark !== null; mark = scan.next()) {
    scan.readEntry(mark, (key, value) => (value === null ? entries.delete(key) : entries.set(key, value)))
    records.push({ end: scan.at, entries: new Map(entries) })
  }
  return records
}

/** Returns a function from an offset to the live entries of all records before it, as text. */
function wholes(bytes: Uint8Array): (end: number) => string {
  const records = recordsOf(bytes).map(({ end, entries }) => ({
    end,
    text: JSON.stringify(Object.fromEntries([...entries].sort()))
  }))
  return (end) => records.findLast((record) => record.end <= end)?.text ?? '{}'
}

/** A journal of four kilobytes. */
async function sample(): Promise<Uint8Array> {
  const place = await new Place().filled(...Array.from({ length: 40 }, (_, i): Entry[] => {
    return [
      [`cell ${i % 17}`, `["α", ${i}, "${'x'.repeat(i % 30)}"]`],
      i % 5 === 0 ? [`cell ${(i * 7) % 17}`, null] : [`name ${i}`, String(i)]
    ]
  }))
  return place.disk.read('journal') as Uint8Array
}

/** Returns a simulated disk whose journal file has these bytes. */
function found(bytes: Uint8Array, boot = firstBoot): Place {
  const place = new Place({ boot })
  place.disk.plant('journal', new Uint8Array(0))
  place.disk.plant('journal', bytes)
  return place
}

test('keeps all records before the cut, and accepts writes, when the file is truncated at any byte', slow, async (t) => {
  const bytes = await sample()
  const wholeBefore = wholes(bytes)
  const wrong: string[] = []
  for (let cut = 0; cut < bytes.length; cut += 1) {
    const place = found(bytes.slice(0, cut))
    const journal = place.open()
    if (JSON.stringify(held(journal)) !== wholeBefore(cut)) wrong.push(`cut at ${cut}`)
    await write(journal, [['after', 'the cut']])
    place.disk.crash()
    if (all(place.open()).get('after') !== 'the cut') wrong.push(`write after a cut at ${cut}`)
  }
  t.deepEqual(wrong, [], `${bytes.length} bytes`)
})

test('keeps exactly the records before the damage, and reports it, when any bit is flipped', slow, async (t) => {
  const bytes = await sample()
  const wholeBefore = wholes(bytes)
  const wrong: string[] = []
  for (let bit = 0; bit < 8 * bytes.length; bit += 1) {
    const flipped = bytes.slice()
    flipped[bit >> 3] = (flipped[bit >> 3] as number) ^ (1 << (bit & 7))
    const journal = found(flipped).open()
    if (JSON.stringify(held(journal)) !== wholeBefore(bit >> 3)) wrong.push(`bit ${bit}`)
    if (!journal.damaged || journal.doubt === null) wrong.push(`bit ${bit} is not reported`)
  }
  t.deepEqual(wrong, [], `${8 * bytes.length} bits`)
})

test('reads a large file in pieces, including records that span two pieces', slow, (t) => {
  const [records, chance] = [new Records().add('h', JSON.stringify({ version: 1, file: '1:1' })), new Chance(1)]
  const sizes = Array.from({ length: 400 }, (_, i) => (i === 200 ? 2_500_000 : chance.whole(0, 20_000)))
  for (const [i, size] of sizes.entries()) records.entry(`key ${i}`, 'é'.repeat(size >> 1))
  const bytes = records.take()
  let most = 0
  const source = {
    size: bytes.length,
    read: (into: Uint8Array, at: number): number => {
      most = Math.max(most, into.length)
      // The system may return fewer bytes than requested.
      const some = bytes.subarray(at, at + chance.whole(1, into.length))
      into.set(some)
      return some.length
    }
  }
  const told: [string, number][] = []
  scanFile(source, (key, value) => told.push([key, value?.length ?? -1]))
  t.deepEqual(told, sizes.map((size, i) => [`key ${i}`, size >> 1]))
  t.ok(bytes.length > 6_000_000 && most < 2_600_000, `${most} bytes in one read, of ${bytes.length}`)
  const blank = { size: 5_000_000, read: (into: Uint8Array) => into.fill(0).length }
  const scan = new RecordScan(blank)
  t.deepEqual([scan.next(), scan.ending], [null, 'torn'], 'trailing zeros count as a torn record')
  t.end()
})

test('reads the file once when load comes first, and twice when damaged is read before load', async (t) => {
  const readings = async (ask: (journal: FileJournal) => void): Promise<number> => {
    const place = found(await sample())
    const reader = place.disk.reader('journal') as DiskReader
    let count = 0
    place.disk.reader = () => ({
      ...reader,
      read: (into, at) => {
        count += 1
        return reader.read(into, at)
      }
    })
    const journal = place.open()
    count = 0
    ask(journal)
    await write(journal, [['after', 'it']])
    place.disk.crash()
    t.equal(all(found(place.disk.read('journal') as Uint8Array).open()).get('after'), 'it')
    return count
  }
  t.equal(await readings((journal) => t.deepEqual([held(journal)['name 39'], journal.damaged], ['39', false])), 1, 'load first')
  t.equal(
    await readings((journal) => t.deepEqual([journal.damaged, held(journal)['name 39']], [false, '39'])),
    2,
    'damaged first, then load'
  )
  t.equal(await readings(() => {}), 1, 'a write without load')
})

test('throws ERR_DISK when a read of the file fails', async (t) => {
  const place = found(await sample())
  const reader = place.disk.reader('journal') as DiskReader
  let isBroken = false
  place.disk.reader = () => ({
    ...reader,
    read: (into, at) => {
      if (isBroken) throw new Error('EIO: i/o error, read')
      return reader.read(into, at)
    }
  })
  const journal = place.open()
  isBroken = true
  t.throws(() => createStore({ host: 'alpha', journal }), /ERR_DISK.*cannot be read: EIO/)
  t.end()
})

test('keeps a damaged file as journal.damaged, and writes an intact file at the first write', async (t) => {
  const bytes = await sample()
  const flipped = bytes.slice()
  flipped[2_000] = (flipped[2_000] as number) ^ 1
  const place = found(flipped)
  const journal = place.open()
  const kept = all(journal)
  journal.source = { size: kept.size, entries: () => kept.entries() }
  await write(journal, [['after', 'the damage']])
  place.disk.crash()
  t.deepEqual(place.disk.read('journal.damaged'), flipped)
  const again = place.open()
  t.deepEqual(held(again), Object.fromEntries([...kept, ['after', 'the damage']].sort()))
  t.notOk(again.damaged)
  t.end()
})

test('yields only entries that were written when the file is mutated or random', async (t) => {
  const bytes = await sample()
  const ever = new Set<string>()
  const scan = new RecordScan(bytes)
  for (let mark = scan.next(); mark !== null; mark = scan.next()) if (mark === 'p') ever.add(scan.text)
  const edit = fc.record({ at: fc.nat(bytes.length - 1), length: fc.nat(40), bytes: fc.uint8Array({ maxLength: 40 }) })
  await holds(
    t,
    'a mutated file',
    fc.property(fc.array(edit, { minLength: 1, maxLength: 4 }), (edits) => {
      let mutated = bytes
      for (const { at, length, bytes: put } of edits) {
        mutated = Uint8Array.from([...mutated.subarray(0, at), ...put, ...mutated.subarray(at + length)])
      }
      for (const [key, value] of all(found(mutated).open())) if (!ever.has(`${key}\n${value}`)) return false
      return true
    }),
    400
  )
  await holds(
    t,
    'a file of noise',
    fc.property(fc.uint8Array({ maxLength: 400 }), (noise) => all(found(noise).open()).size === 0),
    200
  )
})

test('reports damage when a record has a valid checksum but invalid content', (t) => {
  const head = JSON.stringify({ version: 1, file: '1:1' })
  const start = JSON.stringify({ boot: firstBoot, durable: 'batch' })
  for (const [mark, text] of [['p', 'no value'], ['h', head], ['s', '{}'], ['s', 'null'], ['x', '']] as ['p', string][]) {
    const records = new Records().add('h', head).add('s', start).entry('a', '1').add(mark, text).entry('b', '2')
    const journal = found(records.take()).open()
    t.deepEqual([held(journal), journal.damaged], [{ a: '1' }, true], `${mark} ${text}`)
  }
  t.throws(
    () => found(new Records().add('h', JSON.stringify({ version: 2, file: '1:1' })).take()).open(),
    /ERR_JOURNAL.*format 2/
  )
  t.end()
})

test('crc32 returns the standard values at any offset and length', (t) => {
  const bytes = new DataView(new TextEncoder().encode('..123456789..').buffer)
  t.equal(crc32(bytes, 2, 11), 0xcbf43926, 'the standard check value')
  t.deepEqual(
    [crc32(bytes, 2, 2), crc32(bytes, 2, 3), crc32(bytes, 2, 5), crc32(bytes, 2, 6)],
    [0, 0x83dcefb7, 0x884863d2, 0x9be3e0a3],
    'of 0, 1, 3 and 4 bytes'
  )
  const long = Uint8Array.from({ length: 600 }, (_, i) => i * i + 7 * i).subarray(5)
  const view = new DataView(long.buffer, long.byteOffset)
  const ends = Array.from({ length: 590 }, (_, i) => 3 + i)
  t.deepEqual(ends.filter((to) => crc32(view, 3, to) !== zlibCrc32(long.subarray(3, to))), [], 'as zlib')
  t.end()
})

test('uses 13 bytes for a record in addition to its key and value', async (t) => {
  const path = folder()
  const journal = await openJournal(path)
  await write(journal, [['key', 'value']])
  const before = statSync(join(path, 'journal')).size
  await write(journal, [['key', 'value']])
  t.equal(statSync(join(path, 'journal')).size - before, 12 + 1 + 'key\nvalue'.length)
  await close(journal)
})
