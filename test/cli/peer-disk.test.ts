/**
 * Tests how long a host remembers that the disk of a peer is full.
 */
import test from 'tape'
import { Watch } from '../../lib/cli/server/watch.js'
import { createNode } from '../../lib/node/create.js'
import { until } from '../nodes.js'
import { FakePeer } from '../stores.js'

test('knows of the full disk of a peer until it is in sync, also when a duplicate link ends', async (t) => {
  const node = createNode({ host: 'beside' })
  t.teardown(() => node.close())
  const { journalless } = new Watch(node)
  const connect = (): FakePeer => new FakePeer(node.store.createStream()).hello('tight')
  connect().say({ b: 'disk' })
  const kept = connect()
  connect().say({ b: 'duplicate' })
  t.deepEqual([...journalless], ['tight'])
  kept.say({ a: {}, y: true })
  await until('the peer is in sync', () => node.store.peers().some(({ synced }) => synced))
  t.deepEqual([...journalless], [])
})
