/**
 * Renews the journal of the released version. Its hosts, journals and exports must then be refused,
 * and it must refuse those of the renewed network.
 */
import test from 'tape'
import type * as Main from '../../index.js'
import type { Store } from '../../index.js'
import type * as Journals from '../../addons/entries/journal.js'
import { renew } from '../../addons/entries/journal.js'
import { close, exportOf, filesOf, placeOf, valuesOf, withHost } from '../addons/journal/renew/folders.js'
import { forEachRelease } from '../support/released.js'
import { join } from '../support/stores.js'

/** Joins two stores, and resolves with the errors that end their sessions. */
function meet(...stores: [Store, Store]): Promise<string[]> {
  const ends: ((error: Error | null) => void)[] = []
  const ended = stores.map(() => new Promise<string>((resolve) => ends.push((error) => resolve(String(error?.message)))))
  join(stores[0].createStream({ onEnd: ends[0] }), stores[1].createStream({ onEnd: ends[1] }))
  return Promise.all(ended)
}

forEachRelease('renews a journal', (project, version) => {
  for (const net of [undefined, 'shop', 'n'.repeat(64)]) {
    test(`keeps ${version} and the renewed network apart when the net has ${net?.length ?? 0} bytes`, async (t) => {
      const at = placeOf()
      const [old, { openJournal }] = await Promise.all([
        project.load<typeof Main>('.'),
        project.load<typeof Journals>('./journal')
      ])
      const writer = old.createStore({ host: 'alpha', net, journal: await openJournal(at('old')) })
      writer.counter('calls').increment(5)
      writer.register('mode').write('on')
      writer.set('tags').add('a')
      const [values, backup] = [valuesOf(writer), await exportOf(writer)]
      await writer.close()
      const { generation } = await renew({ from: at('old'), to: at('new') })
      await withHost(at('new'), { net, generation }, async (store) => {
        // An operator may copy the net from the old host's error.
        for (const its of net === 'shop' ? [net, `shop~generation ${generation}`] : [net]) {
          const stale = old.createStore({ host: 'beta', net: its })
          await stale.importFrom([backup])
          const [ours = '', theirs = ''] = await meet(store, stale)
          t.match(ours, /^ERR_NET/)
          t.match(theirs, new RegExp(`^ERR_NET.*generation ${generation}`))
          t.match(await stale.importFrom([await exportOf(store)]).then(String, String), /ERR_IMPORT/)
          t.deepEqual(valuesOf(stale), values)
          await stale.close()
        }
        t.match(await store.importFrom(backup).then(String, String), /ERR_IMPORT.*no generation/)
        t.deepEqual(valuesOf(store), values)
      })
      const before = [at('old'), at('new')].map(filesOf)
      t.match(await withHost(at('old'), { net, generation }, String).catch(String), /ERR_JOURNAL.*no generation/)
      const journal = await openJournal(at('new'))
      t.throws(() => old.createStore({ host: 'alpha', net, journal }), /ERR_JOURNAL/)
      await close(journal)
      t.deepEqual([at('old'), at('new')].map(filesOf), before, 'refused journals are untouched')
    })
  }
})
