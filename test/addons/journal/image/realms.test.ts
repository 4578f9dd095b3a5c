/**
 * Holds that an image is a copy of one moment also under Jest, where typed arrays come from two realms.
 */
import { runInNewContext } from 'node:vm'
import test from 'tape'
import { createStore } from '../../../../index.js'
import { copyState } from '../../../../addons/journal/image/state-copy.js'
import { Machine } from './machine.js'

test('a state copy does not change with the host when a column is from another realm', async (t) => {
  const machine = new Machine()
  const store = createStore({ host: 'alpha', ...machine.open() })
  store.counter('n').increment()
  await machine.run()
  const { replica } = store.core
  const [block] = replica.log.names.cells.blocks
  if (block === undefined || replica.writer === null) throw new Error('the store has no cells, or no journal')
  const before = [...block.names]
  block.names = (runInNewContext('Int32Array') as Int32ArrayConstructor).from(before)
  const copy = copyState(replica, replica.writer, [])
  block.names.fill(-7)
  t.deepEqual([...copy.names.cells.blocks[0]?.names ?? []], before)
})
