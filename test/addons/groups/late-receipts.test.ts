/**
 * Tests that an `erase` leaves no receipt of a tab that was frozen while it stored one.
 */
import test from 'tape'
import { play } from './world/world.js'

test('removes a receipt that a frozen tab stores after the erase of another tab', (t) => play(async (world) => {
  const { ann, id } = await world.family()
  const write = ann.writeReceipts.bind(ann)
  ann.writeReceipts = (texts) => {
    ann.writeReceipts = write
    ann.freeze()
    return write(texts)
  }
  void ann.add(id, 'tea').catch(() => {})
  await world.sleep(10_000)
  t.equal(ann.thread.state, 'frozen')
  await (await ann.profile.tab()).groups.erase({ discard: true })
  ann.wake()
  await world.sleep(5_000)
  t.deepEqual([...ann.profile.receipts.keys()], [])
}))
