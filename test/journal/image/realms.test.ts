/**
 * Holds that an image is a copy of one moment also under Jest, where typed arrays come from two realms.
 */
import { runInNewContext } from 'node:vm'
import test from 'tape'
import { createStore } from '../../../index.js'
import { stillOf } from '../../../lib/journal/image/still.js'
import { Machine } from './machine.js'

test('a still does not change with the host when a column is from another realm', async (t) => {
  const machine = new Machine()
  const store = createStore({ host: 'alpha', ...machine.open() })
  store.counter('n').increment()
  await machine.run()
  const { replica } = store.core
  const [block] = replica.log.names.cells.blocks
  if (block === undefined || replica.writer === null) throw new Error('the store has no cells, or no journal')
  const before = [...block.names]
  block.names = (runInNewContext('Int32Array') as Int32ArrayConstructor).from(before)
  const still = stillOf(replica, replica.writer, [])
  block.names.fill(-7)
  t.deepEqual([...still.names.cells.blocks[0]?.names ?? []], before)
})
