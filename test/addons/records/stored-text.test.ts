/**
 * Tests that views can search what each kind of journal has loaded. The stories of PostgreSQL have its test.
 */
import { setImmediate as turn } from 'node:timers/promises'
import { MemoryLevel } from 'memory-level'
import test, { type Test } from 'tape'
import { createStore, type StoreOptions } from '../../../index.js'
import { openJournal, type Journal } from '../../../addons/entries/journal.js'
import { openLevel } from '../../../addons/entries/level.js'
import { openJournal as openInPage } from '../../../addons/journal/level/indexed-db.js'
import { Machine } from '../journal/image/machine.js'
import { PageStorage } from '../journal/page-storage.js'
import { modes } from '../../promises/world/modes.js'
import { scratchFolder } from '../../support/scratch.js'
import { slow } from '../../support/slow.js'
import { assertSearchable, insertOddRows } from './odd-rows.js'

/** Each makes an empty place, and returns the function that opens its journal. */
const places: Record<string, (t: Test) => () => Promise<Journal>> = {
  'a file': () => {
    const folder = scratchFolder()
    return () => openJournal(folder, { image: false })
  },
  'Level': () => {
    const db = new MemoryLevel()
    return () => openLevel(db)
  },
  'IndexedDB': (t) => {
    void new PageStorage(t)
    return () => turn().then(() => openInPage('app'))
  }
}

async function optionsOf(mode: keyof typeof modes): Promise<StoreOptions> {
  const [room = ''] = await modes[mode].rooms(1)
  const options = await modes[mode].optionsOf('ann', 'user', room)
  return (mode === 'signed' ? options : { ...options, host: 'ann' }) as StoreOptions
}

for (const mode of ['plain', 'signed', 'group'] as const) {
  for (const [name, place] of Object.entries(places)) {
    test(`finds rows with escaped text by a search when a ${mode} store has started from ${name}`, slow, async (t) => {
      const open = place(t)
      const earlier = createStore({ ...await optionsOf(mode), journal: await open() })
      insertOddRows(earlier)
      await earlier.close()
      const store = createStore({ ...await optionsOf(mode), journal: await open() })
      t.doesNotThrow(() => assertSearchable(store))
      await store.close()
    })
  }

  test(`finds rows with escaped text by a search when a ${mode} store has started from an image`, slow, async (t) => {
    const machine = new Machine()
    const earlier = createStore({ ...await optionsOf(mode), ...machine.open() })
    // Opening the list reads the odd rows. Among enough other text, that leaves their neighbours encoded.
    earlier.register('other').write('x'.repeat(16_000))
    insertOddRows(earlier)
    await machine.writeImage()
    await machine.finish(earlier.close())
    const store = createStore({ ...await optionsOf(mode), ...machine.open() })
    t.ok(machine.isImaged, machine.lastStart)
    t.doesNotThrow(() => assertSearchable(store))
    await machine.finish(store.close())
  })
}
