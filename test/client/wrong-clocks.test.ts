/**
 * Tests a client's writes to a register that a wrong clock has dated.
 */
import test from 'tape'
import { World } from './world.js'

test('replaces and deletes a register that it has not read when that is dated ten hours ahead', async (t) => {
  const world = new World()
  const { store } = world.server('a', { authorize: () => ({ delete: true }) }).node
  world.skippedMs = 10 * 3_600_000
  for (const name of ['status', 'note']) store.register(name).write('ahead')
  world.skippedMs = 0
  const { client } = world.page()
  client.register('status').write('open')
  client.delete({ kind: 'register', name: 'note' })
  await world.run(1_000)
  t.deepEqual([store.register('status').value, store.register('note').value], ['open', undefined])
})
