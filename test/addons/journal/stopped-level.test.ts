/**
 * Tests what a store says when its LevelDB refuses all writes after a failed compaction.
 */
import { mock } from 'node:test'
import { MemoryLevel } from 'memory-level'
import test from 'tape'
import { createStore } from '../../../index.js'
import { openLevel } from '../../../addons/entries/level.js'
import { createRooms, journalsInLevel } from '../../../addons/entries/rooms.js'
import { warningsIn } from '../../support/warnings.js'

test('warns once, and rejects each write with ERR_DISK', async (t) => {
  const [db, warnings] = [new MemoryLevel(), warningsIn(t)]
  const store = createStore({ host: 'shop', journal: await openLevel(db) })
  const batch = mock.method(db, 'batch', () => Promise.reject(new Error('IO error: db/000005.ldb: No space left on device')))
  const order = async (): Promise<unknown> => {
    store.counter('orders').increment()
    return store.settled({ disk: true })
  }
  const texts = [await order().catch(String), await order().catch(String), ...warnings].map(String)
  t.deepEqual(texts.map((text) => text.includes('ERR_DISK')), [true, true, true])
  batch.mock.restore()
  await store.close()
})

test("has LevelDB's own error as the cause when a room cannot be renamed", async (t) => {
  const [db, full] = [new MemoryLevel(), new Error('IO error: db/000005.ldb: No space left on device')]
  const rooms = await createRooms({ host: 'shop', journal: journalsInLevel(db) })
  const room = await rooms.open('orders')
  room.counter('open').increment()
  await room.close()
  const batch = mock.method(db, 'batch', () => Promise.reject(full))
  const error = await rooms.rename('orders', 'archive').then(() => null, (failure: Error) => failure)
  t.equal(error?.cause, full)
  batch.mock.restore()
  await rooms.close()
})
