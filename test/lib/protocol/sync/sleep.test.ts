/**
 * Tests which changes wake a session that holds changes back.
 */
import test from 'tape'
import { wakesWhileHolding } from '../../../sim/copy-stories.js'

test('does not wake for a held-back change when an acknowledgement is scheduled already', (t) => {
  t.deepEqual(wakesWhileHolding(), ['first', 'sent'])
  t.end()
})
