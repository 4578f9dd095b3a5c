/**
 * Tests how the simulator's checks find the authors in a connection's messages.
 */
import test from 'tape'
import { MessageReader } from '../../addons/sim/checks/message-reader.js'

test("names the other direction's author when a key is negative", (t) => {
  const there = new MessageReader()
  const back = new MessageReader(there)
  there.changes({ a: { '7~ann~1': 1 } })
  back.changes({ w: { '7~bob~1': 1 } })
  t.deepEqual(['7', '-7', '-8', '-7~1'].map((key) => there.author(key)), ['ann~1', 'bob~1', '', '-7~1'])
  t.equal(back.author('-7'), 'ann~1')
  t.end()
})
