/**
 * Tests what file journals keep when the process crashes or the power fails, and when they sync.
 */
import { copyFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import test from 'tape'
import { FileJournal } from '../../../addons/journal/file/file.js'
import { openJournal } from '../../../addons/entries/journal.js'
import { all, close, held, Place, write } from './places.js'
import { withLimits } from '../../../lib/base/limits.js'
import { Chance } from '../../../addons/sim/chance.js'
import { VirtualClock } from '../../../addons/sim/clock.js'
import { FaultyDisk } from '../../sim/disk.js'
import { firstBoot, folder, batches, history, fits } from './journal-files.js'
import { seed } from '../../support/seed.js'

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

test('keeps all acknowledged entries and a prefix of later ones when the process crashes at any moment', async (t) => {
  for (const durable of ['batch', 'sync'] as const) {
    let runs = 0
    await fc.assert(
      fc.property(batches, fc.nat(30), fc.nat(), fc.boolean(), async (ops, end, seed, source) => {
        runs += 1
        const place = new Place({ durable, seed, limits: { journalBytesMin: 300 } })
        const told = await history(place, ops, end % ops.length, { source })
        place.disk.crash()
        const journal = place.open()
        return fits(journal, told) && (journal.doubt === null || told.sure.length === 0)
      }),
      { seed, numRuns: 300 }
    )
    t.ok(runs >= 300, `${durable}, ${runs} histories`)
  }
})

test('keeps all acknowledged entries in sync mode, and invents none in batch mode, when power is lost', async (t) => {
  let doubts = 0
  await fc.assert(
    fc.property(batches, fc.nat(30), fc.nat(), fc.boolean(), async (ops, end, seed, source) => {
      const place = new Place({ durable: 'sync', seed, limits: { journalBytesMin: 300 } })
      const told = await history(place, ops, end % ops.length, { source })
      place.disk.blackout()
      place.boot = 'second boot'
      const journal = place.open()
      if (journal.doubt !== null) doubts += 1
      return fits(journal, told) || (told.sure.length === 0 && journal.doubt !== null)
    }),
    { seed, numRuns: 300 }
  )
  t.pass(`sync, ${doubts} of 300 begin a new life, because the last write is damaged`)
  await fc.assert(
    fc.property(batches, fc.nat(30), fc.nat(), fc.boolean(), async (ops, end, seed, lies) => {
      const place = new Place({ durable: lies ? 'sync' : 'batch', seed, limits: { journalBytesMin: 300 } })
      place.disk.faults.lies = lies
      const { sure, tried } = await history(place, ops, end % ops.length)
      place.disk.blackout()
      place.boot = 'second boot'
      const journal = place.open()
      const ever = new Set([...sure, ...tried].map((entry) => entry.join('\n')))
      return [...all(journal)].every((entry) => ever.has(entry.join('\n'))) && (lies || journal.doubt !== null)
    }),
    { seed, numRuns: 300 }
  )
  t.pass('batches, or a disk that lies')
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
