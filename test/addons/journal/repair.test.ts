/**
 * Tests that each call which needs the journal repairs it, after a write was torn or has failed.
 */
import { cpSync, mkdtempSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { createStore, type Store } from '../../../index.js'
import { openJournal } from '../../../addons/entries/journal.js'
import { Place, rejected } from './places.js'
import { scratchFolder } from '../../support/scratch.js'

const root = scratchFolder()

/** Each harms the folder of a stopped host, and returns the folder to start from. */
const harms: Record<string, (folder: string, file: string) => string> = {
  'its last write is torn': (folder, file) => {
    truncateSync(file, statSync(file).size - 20)
    return folder
  },
  'it is a copy': (folder) => {
    cpSync(folder, `${folder}-copy`, { recursive: true })
    return `${folder}-copy`
  },
  'it is damaged': (folder, file) => {
    writeFileSync(file, readFileSync(file, 'latin1').replace('"last"', '"lost"'), 'latin1')
    return folder
  }
}

for (const [when, harm] of Object.entries(harms)) {
  test(`compacts a file right after the start when ${when}`, async (t) => {
    const folder = mkdtempSync(join(root, 'host-'))
    const first = createStore({ host: 'a', journal: await openJournal(folder) })
    first.counter('kept').increment()
    for (const value of ['a secret', 'next']) {
      first.register('r').write(value)
      await first.settled({ disk: true })
    }
    first.counter('last').increment()
    await first.close()
    const harmed = harm(folder, join(folder, 'journal'))
    const second = createStore({ host: 'a', journal: await openJournal(harmed), restored: when === 'it is damaged' })
    await second.compact()
    t.notOk(readFileSync(join(harmed, 'journal'), 'latin1').includes('a secret'))
    await second.close()
    const third = createStore({ host: 'a', journal: await openJournal(harmed) })
    t.deepEqual([third.counter('kept').value, third.register('r').value], [1, 'next'])
    await third.close()
  })
}

const calls: Record<string, (store: Store) => Promise<unknown>> = {
  compact: (store) => store.compact(),
  settled: (store) => store.settled({ disk: true }),
  exportTo: (store) => store.exportTo({ write: (_: string, done: () => void) => done(), end: (done) => done() }),
  close: (store) => store.close()
}

for (const [name, call] of Object.entries(calls)) {
  test(`stores a failed write at ${name}, without waiting for the retry, when the disk has room again`, async (t) => {
    const place = new Place()
    const store = createStore({ host: 'a', journal: place.open('sync'), limits: { diskRetryMs: 3_600_000 } })
    store.counter('n').increment()
    await store.settled({ disk: true })
    place.disk.faults.room = place.disk.size + 10
    store.counter('n').increment()
    for (const time of ['first', 'second']) t.equal(await rejected(store.settled({ disk: true })), 'ERR_DISK', `the ${time} time`)
    place.disk.faults.room = Infinity
    t.equal(await rejected(call(store)), null)
    place.disk.crash()
    t.equal(createStore({ host: 'a', journal: place.open() }).counter('n').value, 2)
  })
}
