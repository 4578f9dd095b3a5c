/**
 * Tests file journals with the conformance suite, and that the suite finds faulty journals.
 */
import test from 'tape'
import type { Journal } from '../../../lib/protocol/persistence/journal.js'
import { journalFaults, openJournal } from '../../../addons/entries/journal.js'
import { Place } from './places.js'
import { slow } from '../../support/slow.js'
import { folder } from './journal-files.js'

const small = { journalBytesMin: 2_000 }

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

test('the conformance suite takes a subject whose `open` uses `this`', async (t) => {
  class Subject {
    readonly #place = new Place()

    async open(): Promise<Journal> {
      return this.#place.open()
    }
  }
  t.deepEqual(await journalFaults(() => new Subject()), [])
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
