/**
 * Tests that a journal which a store has refused can be given to another store.
 */
import { MemoryLevel } from 'memory-level'
import test from 'tape'
import { createStore } from '../../../index.js'
import type { Journal } from '../../../addons/entries/journal.js'
import { openLevel } from '../../../addons/entries/level.js'
import { Place } from './places.js'

const [place, db] = [new Place(), new MemoryLevel()]
const openers: Record<string, () => Promise<Journal>> = {
  'a file': () => Promise.resolve(place.open()),
  'a database': () => openLevel(db)
}

for (const [where, open] of Object.entries(openers)) {
  test(`restores all from ${where} when a store with the wrong host has tried the journal first`, async (t) => {
    const first = createStore({ host: 'a', journal: await open() })
    first.counter('calls').increment(5)
    await first.close()
    const journal = await open()
    t.throws(() => createStore({ host: 'b', journal }), /ERR_JOURNAL/)
    await new Promise(setImmediate)
    const second = createStore({ host: 'a', journal })
    t.equal(second.counter('calls').value, 5)
    await second.close()
    t.end()
  })
}
