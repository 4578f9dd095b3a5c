/**
 * Tests that an honest identity whose changes are costly to compare still arrives whole.
 */
import { PassThrough } from 'node:stream'
import test from 'tape'
import { createStore, link } from '../../../index.js'
import { createKeys, signed } from '../../../addons/entries/signed.js'
import { until } from '../../support/processes.js'
import { slow } from '../../support/slow.js'

test('gets all lives of an identity when more were delayed than a session lists', slow, async (t) => {
  const [lives, keys] = [400, await createKeys()]
  const home = createStore({ signed: await signed({ keys, follow: [] }), net: 'n' })
  const devices = await Promise.all(Array.from({ length: lives }, () => signed({ keys, follow: [] })))
  for (const device of devices) {
    const store = createStore({ signed: device, net: 'n' })
    store.counter('visits').increment()
    store.register('seen').write(true)
    store.set('tags').add('same')
    const lines = new PassThrough()
    await Promise.all([store.exportTo(lines), home.importFrom(lines)])
    await store.close()
  }
  const limits = { comparisonsMax: 3_000, refusalsMax: 10, askMs: 100 }
  const follower = createStore({ signed: await signed({ keys: await createKeys(), follow: [keys.id] }), net: 'n', limits })
  t.teardown(async () => void await Promise.all([home.close(), follower.close()]))
  for (const store of [home, follower]) store.on('refused', () => {})
  link(follower, home)
  await until('all lives have arrived', () => follower.statistics().cells === home.statistics().cells || null)
  t.equal(follower.counter('visits').value, lives)
})
