/**
 * Tests what a client sees of a set whose uses end, or are joined.
 */
import test from 'tape'
import { FakePeer } from '../../support/stores.js'
import { sceneOf } from './stories.js'

test('shows the elements of an ended use again when a late add joins it to the next', async (t) => {
  const { world, server: { node: { store } }, page } = await sceneOf()
  const [seen, start] = [page.watch(page.client.set('s')), store.now()]
  store.set('s').add('old', { expire: start + 2_000 })
  await world.run(3_000)
  store.set('s').add('new', { expire: start + 60_000 })
  await world.run(1_000)
  t.deepEqual(seen.value, ['new'])
  const late = { s: [1, 'away~1'], k: 'set', q: [1], n: ['s'], p: [`@${start}.1=late`], c: [[1, {}]], e: [start + 30_000] }
  new FakePeer(store.createStream({ onEnd() {} })).hello('away').say(late)
  await world.run(1_000)
  t.deepEqual(seen.value.toSorted(), ['late', 'new', 'old'])
})
