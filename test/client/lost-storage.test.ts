/**
 * Tests the option `keep` when Safari closes its connection to IndexedDB.
 */
import test from 'tape'
import type { GossipError } from '../../index.js'
import { lostError } from '../journal/page-storage.js'
import { sceneOf } from './stories.js'

test('goes on keeping writes when the browser has closed the connection without an event', async (t) => {
  const { world, page } = await sceneOf({}, (one) => ({ storage: one.storage() }))
  page.options.storage?.disconnect()
  page.client.counter('x').increment()
  await world.run(500)
  t.deepEqual(page.events, [])
})

test('advises a reload, and still sends its writes, when Safari has lost its storage', async (t) => {
  const { world, server, page } = await sceneOf({}, (one) => ({ storage: one.storage() }))
  const errors: GossipError[] = []
  page.client.on('error', (error) => errors.push(error as GossipError))
  Object.assign(page.options.storage ?? {}, { openError: lostError })
  page.options.storage?.disconnect()
  page.client.counter('x').increment()
  await world.run(500)
  t.deepEqual([errors.map(({ code, isStorageLost }) => [code, isStorageLost]), server.counter('x')], [[['ERR_DISK', true]], 1])
  t.match(String(errors[0]), /Reload the page/)
})
