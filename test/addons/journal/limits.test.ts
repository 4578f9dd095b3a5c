/**
 * Tests each limit of a journal's file at its value and one above.
 */
import { write } from '../../../addons/journal/conformance.js'
import { FileJournal } from '../../../addons/journal/file/file.js'
import { withLimits, type Limits } from '../../../lib/base/limits.js'
import { Chance } from '../../../addons/sim/chance.js'
import { FaultyDisk } from '../../sim/disk.js'
import { Clock } from '../../support/clock.js'
import { edge } from '../../support/limits.js'

edge('syncMs', 'what was written in batches is put on the disk after so long, and no sooner', async (t) => {
  const clock = new Clock()
  const disk = new FaultyDisk(new Chance(1))
  const journal = new FileJournal(disk, {
    durable: 'batch',
    boot: null,
    limits: withLimits({ syncMs: 300 }),
    after: (ms, run) => clock.after(ms, run)
  })
  await write(journal, [['a', '1']])
  const before = disk.calls.sync
  clock.run(299)
  await write(journal, [])
  t.equal(disk.calls.sync, before)
  clock.run(1)
  await write(journal, [])
  t.equal(disk.calls.sync, before + 1)
  clock.run(1_000)
  await write(journal, [])
  t.equal(disk.calls.sync, before + 1, 'and not again, as nothing was written since')
})

/** How often a journal of entries of 24 bytes was written anew after each of some writes to one key. */
async function renewals(bounds: Partial<Limits>, writes: number): Promise<number[]> {
  const disk = new FaultyDisk(new Chance(1))
  const journal = new FileJournal(disk, { durable: 'batch', boot: null, limits: withLimits(bounds), after: () => () => {} })
  journal.source = { size: 1, entries: () => new Map([['key', '1234567']]).entries() }
  await write(journal, [['key', '1234567']])
  const counts: number[] = []
  for (let i = 0; i < writes; i += 1) {
    await write(journal, [['key', '1234567']])
    for (let turns = 0; turns < 50; turns += 1) await Promise.resolve()
    await write(journal, [])
    counts.push(disk.calls.rename - 1)
  }
  return counts
}

/** Bytes of a journal file of one entry: its head, and its start. */
const headBytes = 2 * 12 + '{"version":1,"file":"1:1"}h{"boot":null,"durable":"batch"}s'.length + 24

edge('journalBytesMin', 'a file of so many bytes is left as it is; one byte more, and it is written anew', async (t) => {
  t.deepEqual(await renewals({ journalBytesMin: headBytes + 2 * 24, journalRatio: 1 }, 3), [0, 0, 1])
  t.deepEqual(await renewals({ journalBytesMin: headBytes + 2 * 24 - 1, journalRatio: 1 }, 3), [0, 1, 1])
})

edge('journalRatio', 'a file that takes so many times what holds is left as it is; above, it is written anew', async (t) => {
  const times = Math.ceil(headBytes / 24)
  t.deepEqual(await renewals({ journalBytesMin: 1, journalRatio: times + 1 }, 2), [0, 1])
  t.deepEqual(await renewals({ journalBytesMin: 1, journalRatio: times + 2 }, 2), [0, 0])
})
