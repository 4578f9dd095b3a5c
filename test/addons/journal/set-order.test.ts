/**
 * Tests that a set keeps its order of arrival in every sort of journal, also when that is rewritten.
 */
import { MemoryLevel } from 'memory-level'
import test, { type Test } from 'tape'
import { createStore, link, type Store } from '../../../index.js'
import { openJournal } from '../../../addons/entries/journal.js'
import { openLevel } from '../../../addons/entries/level.js'
import { PackedJournal } from '../../../addons/journal/tabs/packed-journal.js'
import { TabLock } from '../../../addons/journal/tabs/tab-lock.js'
import type { Journal } from '../../../lib/protocol/persistence/journal.js'
import { scratchFolder } from '../../support/scratch.js'
import { PageStorage } from './page-storage.js'

/** Each returns a function that opens one and the same journal. */
const storages: Record<string, (t: Test) => () => Promise<Journal>> = {
  'a file'() {
    const folder = scratchFolder()
    return () => openJournal(folder)
  },
  'a database'() {
    const db = new MemoryLevel()
    return () => openLevel(db)
  },
  'the packs of a page'(t) {
    void new PageStorage(t)
    return async () => {
      const lock = new TabLock('lists')
      await lock.request('steal')
      return PackedJournal.open(lock.name, lock, { onEnd: () => lock.release() })
    }
  }
}

const valuesOf = (store: Store): string[][] => ['short', 'long'].map((name) => store.set(name).values())

for (const [storage, prepare] of Object.entries(storages)) {
  test(`keeps the order of a set through restarts and compactions of ${storage}`, async (t) => {
    const open = prepare(t)
    const peer = createStore({ host: 'peer' })
    let expected: string[][] = [[], []]
    for (const [round, isCompacted] of [false, true, false, true, false].entries()) {
      const store = createStore({ host: 'host', journal: await open() })
      t.deepEqual(valuesOf(store), expected, `start ${round + 1}`)
      link(store, peer)
      for (const [i, writer] of [store, peer, store].entries()) {
        writer.set('short').add(`${9 - round} ${9 - i}`)
        for (let n = 20; n > 0; n -= 1) writer.set('long').add(`${n} ${round} ${i}`)
        await writer.settled()
      }
      // An element that is added again goes to the end.
      const [first = ''] = store.set('long').values()
      store.set('long').delete(first)
      store.set('long').add(first)
      await store.settled({ disk: true })
      if (isCompacted) await store.compact()
      expected = valuesOf(store)
      await store.close()
    }
    await peer.close()
  })
}
