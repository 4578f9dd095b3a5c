/**
 * Tests that a node hands the WebSockets of clients to its client server. test/addons/client tests the rest.
 */
import test from 'tape'
import { WebSocket } from 'ws'
import { createClient } from '../../../addons/entries/client.js'
import { deadlineMs } from '../../support/deadline.js'
import { next, nodeOf } from '../../support/nodes.js'

test('takes the writes of a client without making it a peer, and emits refused for one beyond clientsMax', async (t) => {
  t.timeoutAfter(deadlineMs)
  const node = nodeOf(t, 'site', { listen: 'ws://127.0.0.1:0', limits: { clientsMax: 1 } })
  const [connect] = await next(node, 'listening')
  const first = createClient({ connect, WebSocket })
  t.teardown(() => first.close())
  first.counter('votes').increment(2)
  await first.settled()
  t.deepEqual([node.store.counter('votes').value, node.peers()], [2, []])
  const second = createClient({ connect, WebSocket })
  second.on('backoff', () => {})
  second.counter('votes').subscribe(() => {})
  t.teardown(() => second.close())
  t.deepEqual((await next(node, 'refused')).slice(0, 2), ['clientsMax', '127.0.0.1'])
})
