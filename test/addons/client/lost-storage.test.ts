/**
 * Tests the option `keep` when the browser closes its connection to IndexedDB.
 */
import test from 'tape'
import type { GossipError } from '../../../index.js'
import { lostError } from '../journal/page-storage.js'
import type { Storage } from './storage.js'
import { sceneOf } from './stories.js'

test('goes on keeping writes when the browser has closed the connection without an event', async (t) => {
  const { world, page } = await sceneOf({}, (one) => ({ storage: one.storage() }))
  page.options.storage?.disconnect()
  page.client.counter('x').increment()
  await world.run(500)
  t.deepEqual(page.events, [])
})

test("sends its writes when the site's data is cleared while it saves them", async (t) => {
  const { world, server, page } = await sceneOf({}, (one) => ({ storage: one.storage() }))
  page.isOffline = true
  page.dispatch('offline')
  page.client.counter('x').increment()
  await world.run(500)
  page.client.counter('x').increment()
  await world.run(0)
  page.options.storage?.clear()
  page.isOffline = false
  page.client.reconnect()
  await world.run(5_000)
  t.deepEqual([server.counter('x'), page.told('error')], [2, ['error ERR_DISK']])
})

test("sends a closed page's writes once its record can be read again, and reports the failure once", async (t) => {
  const { world, server, page } = await sceneOf({}, (one) => ({ storage: one.storage() }))
  page.isOffline = true
  page.dispatch('offline')
  page.client.counter('x').increment()
  await page.hide('gone')
  const storage = page.options.storage as Storage
  storage.readError = new DOMException('', 'UnknownError')
  const next = world.page(page.options)
  await world.run(5_000)
  t.equal(server.counter('x'), 0)
  storage.readError = null
  await world.run(30_000)
  t.deepEqual([server.counter('x'), next.events], [1, ['error ERR_DISK']])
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
