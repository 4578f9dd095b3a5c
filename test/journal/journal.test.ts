/**
 * Tests what file journals keep when processes, disks and files fail, and what they refuse.
 */
import { spawn, spawnSync } from 'node:child_process'
import {
  chmodSync,
  chownSync,
  copyFileSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  statfsSync,
  writeFileSync
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { crc32 as zlibCrc32 } from 'node:zlib'
import fc from 'fast-check'
import test from 'tape'
import type { Entry, Journal } from '../../lib/protocol/persistence/journal.js'
import { createStore } from '../../index.js'
import { crc32 } from '../../lib/journal/file/crc.js'
import type { DiskReader } from '../../lib/journal/file/disk.js'
import { FileJournal } from '../../lib/journal/file/file.js'
import { check, journalFaults, openJournal } from '../../lib/journal/index.js'
import { scanFile } from '../../lib/journal/file/reading.js'
import { Records, Scan } from '../../lib/journal/file/records.js'
import { all, close, held, Place, rejected, write } from './places.js'
import { withLimits } from '../../lib/base/limits.js'
import { Chance } from '../../lib/sim/chance.js'
import { VirtualClock } from '../../lib/sim/clock.js'
import { FaultyDisk } from '../../lib/sim/disk.js'
import { holds } from '../support/property.js'
import { slow } from '../support/slow.js'
import { smallDisk } from '../support/small-disk.js'

const small = { journalBytesMin: 2_000 }
const firstBoot = 'first boot'

const root = mkdtempSync(join(tmpdir(), 'pull-gossip-journal-'))
test.onFinish(() => rmSync(root, { recursive: true, force: true }))

function folder(): string {
  return mkdtempSync(join(root, 'folder-'))
}

/** Returns the end offset of each record, and the live entries up to there. */
function recordsOf(bytes: Uint8Array): { end: number; entries: Map<string, string> }[] {
  const scan = new Scan(bytes)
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

test('passes the conformance suite on a real and a simulated disk, with frequent compactions', slow, async (t) => {
  for (const durable of ['batch', 'sync'] as const) {
    t.deepEqual(
      await journalFaults(() => {
        const place = new Place({ durable, limits: small })
        return { open: async () => place.open() }
      }),
      [],
      `on a simulated disk, ${durable}`
    )
    t.deepEqual(
      await journalFaults(() => {
        const path = folder()
        return { open: () => openJournal(path, { durable, limits: small }) }
      }),
      [],
      `in a folder, ${durable}`
    )
  }
})

test('the conformance suite reports journals that drop or reorder entries, skip rewrites, or call back early', async (t) => {
  const broken = async (harm: (journal: Journal) => void): Promise<number> => {
    const faults = await journalFaults(() => {
      const place = new Place()
      return {
        open: async () => {
          const journal = place.open()
          harm(journal)
          return journal
        }
      }
    })
    return faults.length
  }
  t.ok(
    await broken((journal) => {
      const real = journal.write.bind(journal)
      journal.write = (entries, done) => real(entries.slice(1), done)
    }) > 0,
    'entries are left out'
  )
  t.ok(
    await broken((journal) => {
      const real = journal.write.bind(journal)
      journal.write = (entries, done) => real([...entries].reverse(), done)
    }) > 0,
    'entries are in another order'
  )
  t.ok(
    await broken((journal) => {
      journal.rewrite = (done) => queueMicrotask(() => done(null))
    }) > 0,
    'rewrite does nothing'
  )
  t.ok(
    await broken((journal) => {
      journal.write = (_, done) => done(null)
    }) > 0,
    'it calls back synchronously'
  )
})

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

test('reads a large file in pieces, including records that span two pieces', (t) => {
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
  const scan = new Scan(blank)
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
  const scan = new Scan(bytes)
  for (let mark = scan.next(); mark !== null; mark = scan.next()) if (mark === 'p') ever.add(scan.text)
  const edit = fc.record({ at: fc.nat(bytes.length - 1), length: fc.nat(40), bytes: fc.uint8Array({ maxLength: 40 }) })
  holds(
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
  holds(t, 'a file of noise', fc.property(fc.uint8Array({ maxLength: 400 }), (noise) => all(found(noise).open()).size === 0), 200)
  t.end()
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

test('has a doubt only when the file is missing or a copy, or power may have been lost in batch mode', async (t) => {
  const doubt = async (
    durable: 'sync' | 'batch',
    ends: 'crash' | 'close',
    how: { boot?: string | null; copied?: boolean; next?: string | null }
  ): Promise<boolean> => {
    const place = new Place({ durable, boot: how.boot === undefined ? firstBoot : how.boot })
    const journal = place.open()
    await write(journal, [['a', '1']])
    if (ends === 'close') await close(journal)
    place.disk.crash()
    if (how.copied === true) place.disk.plant('journal', place.disk.read('journal') as Uint8Array, true)
    place.boot = how.next === undefined ? place.boot : how.next
    return place.open().doubt !== null
  }
  t.notOk(await doubt('batch', 'crash', {}), 'a crash of the process')
  t.notOk(await doubt('batch', 'close', { next: 'second boot' }), 'a close before the system went down')
  t.ok(await doubt('batch', 'crash', { next: 'second boot' }), 'a loss of power, in batches')
  t.notOk(await doubt('sync', 'crash', { next: 'second boot' }), 'a loss of power, where all was on the disk')
  t.ok(await doubt('batch', 'crash', { boot: null }), 'a crash on a system without a boot id')
  t.notOk(await doubt('batch', 'close', { boot: null }), 'a close there')
  t.ok(await doubt('sync', 'close', { copied: true }), 'a copy')
  t.ok(new Place().open().doubt !== null, 'nothing')
})

const batches = fc.array(
  fc.array(fc.tuple(fc.constantFrom('a', 'b', 'c', 'd', 'e'), fc.option(fc.string({ maxLength: 60 }))), {
    minLength: 1,
    maxLength: 6
  }),
  { minLength: 1, maxLength: 30 }
)

type Ops = readonly (readonly (readonly [string, string | null])[])[]

/** Returns the live entries after applying `entries`, as text. */
function model(entries: readonly (readonly [string, string | null])[]): string {
  const map = new Map<string, string>()
  for (const [key, value] of entries)
    if (value === null) map.delete(key)
    else map.set(key, value)
  return JSON.stringify([...map].sort())
}

/**
 * Writes batches to a faulty disk, and stops within batch `end`. Returns the acknowledged entries
 * in order, and the entries tried after them.
 */
async function history(
  place: Place,
  ops: Ops,
  end: number,
  odds: { write?: number; sync?: number; source?: boolean } = {}
): Promise<Outcome> {
  place.disk.faults.writeOdds = odds.write ?? 0
  place.disk.faults.syncOdds = odds.sync ?? 0
  const journal = place.open()
  all(journal)
  const now = new Map<string, string>()
  if (odds.source !== false)
    journal.source = {
      get size() {
        return now.size
      },
      entries: () => [...now].values()
    }
  const sure: Entry[] = []
  let tried: Entry[] = []
  for (const [i, batch] of ops.entries()) {
    for (const [key, value] of batch)
      if (value === null) now.delete(key)
      else now.set(key, value)
    tried.push(...batch)
    const written = rejected(write(journal, tried))
    if (i === end) {
      for (let turns = 0; turns < i % 7; turns += 1) await Promise.resolve()
      break
    }
    if ((await written) !== null) continue
    sure.push(...tried)
    tried = []
    place.later()
  }
  return { sure, tried, gaps: odds.source !== false }
}

type Outcome = { sure: Entry[]; tried: Entry[]; gaps: boolean }

/**
 * Whether the journal has all acknowledged entries, and a prefix of the tried ones. A source can
 * supply later values early; then each key may have any of its tried values.
 */
function fits(journal: Journal, { sure, tried, gaps }: Outcome): boolean {
  const held = all(journal)
  if (gaps) {
    const keys = new Set([...sure, ...tried].map(([key]) => key).concat([...held.keys()]))
    return [...keys].every((key) => {
      const before = sure.findLast((entry) => entry[0] === key)?.[1] ?? null
      return [before, ...tried.flatMap((entry) => (entry[0] === key ? [entry[1]] : []))].includes(held.get(key) ?? null)
    })
  }
  const now = JSON.stringify([...held].sort())
  return Array.from({ length: tried.length + 1 }, (_, i) => model([...sure, ...tried.slice(0, i)])).includes(now)
}

test('keeps all acknowledged entries and a prefix of later ones when the process crashes at any moment', async (t) => {
  for (const durable of ['batch', 'sync'] as const) {
    let runs = 0
    await fc.assert(
      fc.asyncProperty(batches, fc.nat(30), fc.nat(), fc.boolean(), async (ops, end, seed, source) => {
        runs += 1
        const place = new Place({ durable, seed, limits: { journalBytesMin: 300 } })
        const told = await history(place, ops, end % ops.length, { source })
        place.disk.crash()
        const journal = place.open()
        return fits(journal, told) && (journal.doubt === null || told.sure.length === 0)
      }),
      { numRuns: 300 }
    )
    t.ok(runs >= 300, `${durable}, ${runs} histories`)
  }
})

test('keeps all acknowledged entries in sync mode, and invents none in batch mode, when power is lost', async (t) => {
  let doubts = 0
  await fc.assert(
    fc.asyncProperty(batches, fc.nat(30), fc.nat(), fc.boolean(), async (ops, end, seed, source) => {
      const place = new Place({ durable: 'sync', seed, limits: { journalBytesMin: 300 } })
      const told = await history(place, ops, end % ops.length, { source })
      place.disk.blackout()
      place.boot = 'second boot'
      const journal = place.open()
      if (journal.doubt !== null) doubts += 1
      return fits(journal, told) || (told.sure.length === 0 && journal.doubt !== null)
    }),
    { numRuns: 300 }
  )
  t.pass(`sync, ${doubts} of 300 begin a new life, because the last write is damaged`)
  await fc.assert(
    fc.asyncProperty(batches, fc.nat(30), fc.nat(), fc.boolean(), async (ops, end, seed, lies) => {
      const place = new Place({ durable: lies ? 'sync' : 'batch', seed, limits: { journalBytesMin: 300 } })
      place.disk.faults.lies = lies
      const { sure, tried } = await history(place, ops, end % ops.length)
      place.disk.blackout()
      place.boot = 'second boot'
      const journal = place.open()
      const ever = new Set([...sure, ...tried].map((entry) => entry.join('\n')))
      return [...all(journal)].every((entry) => ever.has(entry.join('\n'))) && (lies || journal.doubt !== null)
    }),
    { numRuns: 300 }
  )
  t.pass('batches, or a disk that lies')
})

test('stores or refuses each write, and recovers, when the disk fails at random', async (t) => {
  await fc.assert(
    fc.asyncProperty(batches, fc.nat(30), fc.nat(), fc.constantFrom('batch', 'sync'), async (ops, end, seed, durable) => {
      const place = new Place({ durable, seed, limits: { journalBytesMin: 300 } })
      const told = await history(place, ops, end % ops.length, { write: 0.2, sync: durable === 'sync' ? 0.2 : 0 })
      place.disk.crash()
      return fits(place.open(), told)
    }),
    { numRuns: 500 }
  )
  t.pass('500 histories')
})

test('fails with ERR_DISK and keeps its entries when the disk is full or read-only, and recovers afterwards', async (t) => {
  const place = new Place()
  const journal = place.open()
  await write(journal, [['a', '1']])
  place.disk.faults.room = place.disk.size + 30
  t.equal(await rejected(write(journal, [['b', 'x'.repeat(100)]])), 'ERR_DISK')
  t.equal(await rejected(write(journal, [])), null, 'an empty write repairs the file')
  t.equal(await rejected(write(journal, [['b', 'x'.repeat(100)]])), 'ERR_DISK')
  place.disk.faults.room = Infinity
  await write(journal, [['b', '2']])
  place.disk.faults.readOnly = true
  t.equal(await rejected(write(journal, [['c', '3']])), 'ERR_DISK')
  t.equal(await rejected(write(journal, [['c', '3']])), 'ERR_DISK')
  place.disk.faults.readOnly = false
  await write(journal, [['d', '4']])
  place.disk.crash()
  t.deepEqual(held(place.open()), { a: '1', b: '2', d: '4' })
  t.end()
})

test('syncs within syncMs in batch mode, with one sync for many writes', async (t) => {
  const [disk, clock] = [new FaultyDisk(new Chance(1)), new VirtualClock()]
  const options = {
    durable: 'batch' as const,
    boot: firstBoot,
    limits: withLimits({ syncMs: 40 }),
    after: (ms: number, run: () => void) => clock.after(ms, run)
  }
  const journal = new FileJournal(disk, options)
  all(journal)
  const settle = async (): Promise<void> => {
    for (let i = 0; i < 50; i += 1) await Promise.resolve()
  }
  await write(journal, [['first', '0']])
  const before = disk.calls.sync
  for (let ms = 1; ms <= 1_000; ms += 1) {
    clock.run(1)
    await settle()
    await write(journal, [[`at ${ms}`, 'x']])
  }
  t.ok(
    disk.calls.sync - before >= 24 && disk.calls.sync - before <= 26,
    `${disk.calls.sync - before} syncs for 1,000 writes in a second`
  )
  clock.run(40)
  await settle()
  disk.blackout()
  t.equal(Object.keys(held(new FileJournal(disk, options))).length, 1_001, 'a loss of power after that takes nothing')
  t.end()
})

test('reports the error and rewrites the file when a background sync fails', async (t) => {
  const place = new Place()
  const journal = place.open()
  const told: string[] = []
  journal.onFault = (error) => told.push((error as { code?: string }).code ?? '')
  journal.source = { size: 1, entries: () => new Map([['a', '1']]).entries() }
  await write(journal, [['a', '1']])
  place.disk.faults.syncOdds = 1
  place.later()
  await write(journal, []).catch(() => {})
  t.deepEqual(told, ['ERR_DISK'])
  place.disk.faults.syncOdds = 0
  await write(journal, [])
  place.disk.blackout()
  t.deepEqual(held(place.open()), { a: '1' })
  t.end()
})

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

test('refuses a folder while its owner runs, and takes over the lock when the owner is dead', slow, async (t) => {
  const path = folder()
  const journal = await openJournal(path)
  t.match(
    await openJournal(path).then(String, String),
    /ERR_LOCKED.* is open in this process.* pass the same journal to the next store, or close the journal first/,
    'within a process'
  )
  const other = `import { openJournal } from './lib/journal/index.ts'
    openJournal(${
      JSON.stringify(path)
    }, { waitMs: 0 }).then(() => { console.log('open'); setInterval(() => {}, 1000) }, (error) => { console.log(error.code) })`
  const script = ['--import', 'tsx', '--input-type=module', '-e', other]
  t.equal(spawnSync(process.execPath, script, { encoding: 'utf8' }).stdout, 'ERR_LOCKED\n', 'of another process')
  await close(journal)
  t.deepEqual(readdirSync(path).filter((name) => name.startsWith('lock')), [])
  const child = spawn(process.execPath, script, { stdio: ['ignore', 'pipe', 'inherit'] })
  await new Promise((resolve) => child.stdout.once('data', resolve))
  t.equal(await rejected(openJournal(path, { waitMs: 0 })), 'ERR_LOCKED', 'of a living child')
  child.kill('SIGKILL')
  await new Promise((resolve) => child.once('exit', resolve))
  const again = await openJournal(path)
  t.pass('of a killed child')
  await close(again)
  for (const text of ['', 'nonsense', '0 - x\n', `${process.pid} 1 x\n`]) {
    writeFileSync(join(path, 'lock'), text)
    const taken = await rejected(openJournal(path).then(close))
    t.equal(
      taken,
      text.startsWith(String(process.pid)) && !existsSync('/proc/self/stat') ? 'ERR_LOCKED' : null,
      JSON.stringify(text)
    )
    rmSync(join(path, 'lock'), { force: true })
  }
})

test('check reports the state of a journal and changes nothing, also while the journal is in use', async (t) => {
  const path = folder()
  const { kinds, ...nothing } = await check(path)
  t.deepEqual(
    [nothing, kinds.size],
    [{
      state: 'none',
      bytes: 0,
      wholeBytes: 0,
      records: 0,
      entries: 0,
      host: null,
      life: null,
      generation: null,
      durable: null,
      closed: false,
      pid: null,
      aside: false
    }, 0]
  )
  t.deepEqual(readdirSync(path), [])
  const store = createStore({ host: 'alpha', journal: await openJournal(path) })
  for (let i = 0; i < 10; i += 1) store.counter(`n${i % 3}`).increment()
  store.register('r').write(1)
  await store.settled({ disk: true })
  store.counter('n1').increment()
  await store.settled({ disk: true })
  const used = await check(path)
  t.deepEqual(
    [used.state, used.host, used.pid, used.closed, used.bytes === used.wholeBytes],
    ['whole', 'alpha', process.pid, false, true]
  )
  t.deepEqual([[...used.kinds], used.records > used.entries], [[['counter', 3], ['register', 1]], true])
  await store.close()
  const closed = await check(path)
  t.deepEqual([closed.pid, closed.closed, closed.durable, closed.life], [null, true, 'batch', used.life])
  const bytes = readFileSync(join(path, 'journal'))
  writeFileSync(join(path, 'journal'), bytes.subarray(0, -3))
  t.deepEqual(await check(path).then(({ state, wholeBytes }) => [state, wholeBytes < bytes.length - 3]), ['torn', true])
  bytes.writeUInt8(bytes.readUInt8(200) ^ 1, 200)
  writeFileSync(join(path, 'journal'), bytes)
  t.deepEqual(await check(path).then(({ state, wholeBytes }) => [state, wholeBytes < 200]), ['damaged', true])
  t.deepEqual(new Uint8Array(readFileSync(join(path, 'journal'))), new Uint8Array(bytes), 'the file is unchanged')
  writeFileSync(join(path, 'journal'), new Records().add('h', JSON.stringify({ version: 9, file: 'x' })).take())
  t.deepEqual(
    [await rejected(check(path)), await rejected(check('')), await rejected(check(join(path, 'journal')))],
    ['ERR_JOURNAL', 'ERR_OPTION', 'ERR_DISK']
  )
})

test('rejects with a code and changes nothing when options, folder or format are wrong', async (t) => {
  const path = folder()
  t.equal(await rejected(openJournal('')), 'ERR_OPTION')
  t.equal(await rejected(openJournal(path, { durable: 'often' as 'sync' })), 'ERR_OPTION')
  t.equal(await rejected(openJournal(path, { sync: true } as object)), 'ERR_OPTION')
  writeFileSync(join(path, 'file'), '')
  t.equal(await rejected(openJournal(join(path, 'file', 'below'))), 'ERR_DISK')
  const newer = new Records().add('h', JSON.stringify({ version: 9, file: 'x' })).take()
  writeFileSync(join(path, 'journal'), newer)
  t.equal(await rejected(openJournal(path)), 'ERR_JOURNAL')
  t.deepEqual(new Uint8Array(readFileSync(join(path, 'journal'))), newer)
  t.deepEqual(readdirSync(path).sort(), ['file', 'journal'], 'no lock is left')
  t.end()
})

test('detects a file that was restored from a copy', async (t) => {
  const path = folder()
  const journal = await openJournal(path, { durable: 'sync' })
  await write(journal, [['a', '1']])
  await close(journal)
  copyFileSync(join(path, 'journal'), join(path, 'backup'))
  rmSync(join(path, 'journal'))
  copyFileSync(join(path, 'backup'), join(path, 'journal'))
  const again = await openJournal(path)
  t.match(String(again.doubt), /copy/)
  t.deepEqual(held(again), { a: '1' })
  await close(again)
})

/** The reason to skip tests that need an unprivileged user, or false. */
const unable = process.getuid?.() === undefined ? 'this system has no users' : false

/** Runs a test as an unprivileged user, in a folder of that user. */
async function asUnprivileged(run: (path: string) => Promise<void>): Promise<void> {
  const path = folder()
  chmodSync(root, 0o755)
  if (process.getuid?.() !== 0) return run(path)
  chownSync(path, 65_534, 65_534)
  process.seteuid?.(65_534)
  try {
    await run(path)
  } finally {
    process.seteuid?.(0)
  }
}

test('rejects with ERR_DISK when the folder is not writable', { skip: unable }, (t) => asUnprivileged(async (path) => {
  chmodSync(path, 0o500)
  t.equal(await rejected(openJournal(path)), 'ERR_DISK')
  chmodSync(path, 0o000)
  t.equal(await rejected(openJournal(path)), 'ERR_DISK')
  chmodSync(path, 0o700)
  await openJournal(path).then(close)
}))

test('closes without an error when its folder has become read-only', { skip: unable }, (t) => asUnprivileged(async (path) => {
  const journal = await openJournal(path)
  await write(journal, [['key', 'kept']])
  chmodSync(path, 0o500)
  t.equal(await close(journal).then(() => 'closed', String), 'closed')
  t.equal((await check(path)).closed, true)
  chmodSync(path, 0o700)
}))

test(
  'keeps appending and warns when the folder becomes read-only, and compacts when it is writable again',
  { skip: unable },
  (t) => asUnprivileged(async (path) => {
    const journal = await openJournal(path, { limits: { journalBytesMin: 1_000 } })
    const now = new Map<string, string>()
    journal.source = {
      get size() {
        return now.size
      },
      entries: () => now.entries()
    }
    const put = (i: number): Promise<void> => {
      now.set('key', `${i} ${'x'.repeat(50)}`)
      return write(journal, [['key', now.get('key') ?? '']])
    }
    await put(0)
    const warnings: string[] = []
    const hear = ({ message }: Error): void => {
      warnings.push(message)
    }
    process.on('warning', hear)
    t.teardown(() => {
      process.off('warning', hear)
    })
    chmodSync(path, 0o500)
    for (let i = 1; i < 100; i += 1) await put(i)
    t.match(warnings.join('\n'), /cannot be compacted, and grows: EACCES/)
    t.equal(
      await rejected(
        new Promise<void>((resolve, reject) => journal.rewrite((error) => (error === null ? resolve() : reject(error))))
      ),
      'ERR_DISK'
    )
    const grown = statSync(join(path, 'journal')).size
    chmodSync(path, 0o700)
    let last = 100
    // Compaction runs in the background, at the speed of the disk.
    for (const until = Date.now() + 10_000; Date.now() < until && statSync(join(path, 'journal')).size > 2_000; last += 1) {
      await put(last)
      await new Promise((resolve) => setTimeout(resolve, 2))
    }
    t.ok(
      grown > 6_000 && statSync(join(path, 'journal')).size < 2_000,
      `${grown} bytes, then ${statSync(join(path, 'journal')).size}`
    )
    await close(journal)
    const again = await openJournal(path)
    t.equal(all(again).get('key'), now.get('key'))
    await close(again)
  })
)

test('refuses writes but serves reads while a real file system is full, and recovers afterwards', async (t) => {
  const path = smallDisk(t, '256k')
  if (path === null) return
  // The retry timer does not keep the process alive.
  const awake = setInterval(() => {}, 1_000)
  try {
    const store = createStore({
      host: 'alpha',
      journal: await openJournal(path, { durable: 'sync' }),
      limits: { diskRetryMs: 20 }
    })
    const sure = new Map<string, string>()
    writeFileSync(join(path, 'filler'), new Uint8Array(150_000))
    let refused = ''
    for (let i = 0; refused === '' && i < 1_000; i += 1) {
      try {
        store.register(`r${i}`).write('x'.repeat(1_000))
        await store.settled({ disk: true })
        sure.set(`r${i}`, 'x')
      } catch (error) {
        refused = (error as { code: string }).code
      }
    }
    t.equal(refused, 'ERR_DISK')
    t.throws(() => store.counter('x').increment(), /ERR_DISK/)
    t.equal(store.register('r0').value, 'x'.repeat(1_000), 'reads still work')
    const back = new Promise((resolve) => store.once('writable', () => resolve(true)))
    rmSync(join(path, 'filler'))
    await back
    store.counter('x').increment()
    await store.settled({ disk: true })
    await store.close()
    const again = createStore({ host: 'alpha', journal: await openJournal(path) })
    const lost = [...sure.keys()].filter((name) => again.register(name).value === undefined)
    t.deepEqual([lost, again.counter('x').value, sure.size > 5], [[], 1, true])
    await again.close()
  } finally {
    clearInterval(awake)
  }
})

test('writes all data to a new file when its file is removed', { skip: process.platform === 'win32' }, async (t) => {
  const path = folder()
  const store = createStore({
    host: 'alpha',
    journal: await openJournal(path, { limits: { syncMs: 1 } }),
    limits: { diskRetryMs: 1 }
  })
  store.counter('calls').increment(5)
  await store.settled({ disk: true })
  rmSync(join(path, 'journal'))
  const told = new Promise<Error>((resolve) => store.once('unwritable', resolve))
  const back = new Promise<void>((resolve) => store.once('writable', resolve))
  // The retry timer does not keep the process alive.
  const awake = setInterval(() => {}, 1_000)
  store.counter('calls').increment()
  t.match((await told).message, /^ERR_DISK: .* the file "journal" was removed/)
  await back
  clearInterval(awake)
  await store.close()
  const quiet = createStore({ host: 'alpha', journal: await openJournal(path) })
  t.equal(quiet.counter('calls').value, 6)
  rmSync(join(path, 'journal'))
  await quiet.close()
  t.equal((await check(path)).closed, true, 'also if the host writes nothing more before it ends')
  const again = createStore({ host: 'alpha', journal: await openJournal(path, { limits: { syncMs: 1 } }) })
  t.equal(again.counter('calls').value, 6)
  again.counter('calls').increment()
  await again.settled({ disk: true })
  const lost = new Promise<Error>((resolve) => again.once('unwritable', resolve))
  rmSync(path, { recursive: true })
  again.counter('calls').increment()
  t.match((await lost).message, /^ERR_LOCKED: /, 'removing the folder removes the lock, which ends all writes')
  await again.close().catch(() => {})
})

test('writes a new file at close when its file was just removed', { skip: process.platform === 'win32' }, async (t) => {
  const path = folder()
  const store = createStore({ host: 'alpha', journal: await openJournal(path, { limits: { syncMs: 1 } }) })
  store.counter('calls').increment(5)
  await store.settled({ disk: true })
  rmSync(join(path, 'journal'))
  const told = new Promise<Error>((resolve) => store.once('unwritable', resolve))
  store.counter('calls').increment()
  // The retry timer does not keep the process alive.
  const awake = setInterval(() => {}, 1_000)
  await told
  await store.close()
  clearInterval(awake)
  const again = createStore({ host: 'alpha', journal: await openJournal(path) })
  t.equal(again.counter('calls').value, 6)
  await again.close()
  t.equal((await check(path)).closed, true)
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

test('does not refill the disk at each retry when a copied journal has no room, and recovers afterwards', async (t) => {
  const [from, to] = [folder(), smallDisk(t, '8m')]
  if (to === null) return
  const original = createStore({ host: 'alpha', journal: await openJournal(from) })
  for (let i = 0; i < 500; i += 1) original.register(`r${i}`).write('x'.repeat(10_000))
  await original.settled({ disk: true })
  await original.close()
  copyFileSync(join(from, 'journal'), join(to, 'journal'))
  const journal = await openJournal(to)
  const copy = createStore({ host: 'alpha', journal, limits: { diskRetryMs: 20 } })
  // A store does not keep the process alive.
  const going = setInterval(() => {}, 1_000)
  t.teardown(() => clearInterval(going))
  const unwritable = new Promise<Error>((resolve) => copy.once('unwritable', resolve))
  copy.counter('n').increment()
  t.match(String(await unwritable), /ENOSPC/)
  let begun = 0
  const retries: unknown[] = []
  const write = journal.write.bind(journal)
  journal.write = (...batch) => {
    retries.push(batch)
    write(...batch)
  }
  // A new file is started again only after sixty retries.
  while (retries.length < 10) {
    if (existsSync(join(to, 'journal.new'))) begun += 1
    await new Promise((resolve) => setTimeout(resolve, 1))
  }
  t.equal(begun, 0, 'no new file is started')
  const writable = new Promise<void>((resolve) => copy.once('writable', () => resolve()))
  spawnSync('mount', ['-o', 'remount,size=16m', to])
  await writable
  copy.counter('n').increment()
  await copy.settled({ disk: true })
  await copy.close()
  t.deepEqual([(await check(to)).state, (await check(to)).kinds.get('register')], ['whole', 500])
})

test('keeps accepting writes when the disk has no room for a compaction', async (t) => {
  const folder = smallDisk(t, '8m')
  if (folder === null) return
  // A store does not keep the process alive.
  const going = setInterval(() => {}, 1_000)
  t.teardown(() => clearInterval(going))
  const warned = new Promise<string>((resolve) =>
    process.on('warning', ({ message }) => {
      if (message.includes(folder)) resolve(message)
    })
  )
  const store = createStore({ host: 'alpha', journal: await openJournal(folder), limits: { diskRetryMs: 20 } })
  store.on(
    'unwritable',
    (error) =>
      t.fail(`it takes no writes with ${statfsSync(folder).bavail * statfsSync(folder).bsize} bytes free: ${error.message}`)
  )
  // The store holds 3.8 MB. When the file is large enough for compaction, a second file no longer
  // fits.
  for (let i = 0; i < 785; i += 1) {
    store.register(`r${i % 375}`).write(`${i}${'x'.repeat(10_000)}`)
    await store.settled({ disk: true })
  }
  t.match(await warned, /cannot be compacted, and grows: /)
  t.notOk(existsSync(join(folder, 'journal.new')), 'the partial new file is removed')
  await store.close()
  t.equal((await check(folder)).state, 'whole')
})
