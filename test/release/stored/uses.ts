/**
 * A sample of counters and sets that have expired and started again, and of a compacted set.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Test } from 'tape'
import * as main from '../../../index.js'
import type * as files from '../../../addons/entries/journal.js'
import { exportOf, withHost } from '../../addons/journal/renew/folders.js'
import { load, writtenAt, type Opening, type Sample } from './sample.js'

const minute = 60_000

function checkUses(t: Test, store: main.Store, { isYearsLater }: Opening, what: string): void {
  const shown = [store.counter('calls').value, store.set('online').values().sort(), store.set('tags').values().sort()]
  t.deepEqual(shown, [isYearsLater ? 0 : 3, isYearsLater ? [] : ['ann', 'cat'], ['first', 'last']], what)
}

/** A journal and its export. Both still hold the ended uses, which must not show. */
export const uses: Sample = {
  name: 'uses',
  since: '0.20.0',
  async write(project, folder) {
    const old = await load<typeof main & typeof files>(project, '.', './journal')
    let now = writtenAt - 10 * minute
    const journal = await old.openJournal(join(folder, 'alpha'))
    const store = old.createStore({ host: 'alpha', journal, now: () => now })
    store.counter('calls').increment(100, { expire: now + 5 * minute })
    for (const name of ['ann', 'eve']) store.set('online').add(name, { expire: now + 5 * minute })

    now = writtenAt
    const expire = now + 60 * minute
    const [calls, online] = [store.counter('calls', { expire }), store.set('online', { expire })]
    calls.increment(20)
    calls.reset()
    calls.increment(3)
    for (const name of ['ann', 'bob', 'cat']) online.add(name)
    online.delete('bob')
    for (const tag of ['first', 'removed', 'last']) store.set('tags').add(tag)
    store.set('tags').delete('removed')
    await store.compact()
    writeFileSync(join(folder, 'export.ndjson'), await exportOf(store))
    await store.close()
    return null
  },
  async check(t, folder, _, opening) {
    await withHost(join(folder, 'alpha'), {}, (store) => checkUses(t, store, opening, 'the journal'))
    await using store = main.createStore({ host: 'beta' })
    t.deepEqual((await store.importFrom(readFileSync(join(folder, 'export.ndjson'), 'utf8'))).refused, {}, 'no line is refused')
    checkUses(t, store, opening, 'the export')
  }
}
