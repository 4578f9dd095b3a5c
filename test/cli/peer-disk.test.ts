/**
 * Tests how long `/health` tells that the disk of a peer is full.
 */
import test from 'tape'
import { routesOf } from '../../cli/http/routes/all.js'
import { HttpServer } from '../../cli/http/server.js'
import { HostStateWatch } from '../../cli/http/state/host-state.js'
import { nodeOf, until } from '../support/nodes.js'
import { read } from '../support/requests.js'
import { FakePeer } from '../support/stores.js'

test('tells of the full disk of a peer until it is in sync, also when a duplicate link ends', async (t) => {
  const node = nodeOf(t, 'beside', { expect: ['tight'] })
  const server = new HttpServer({ routes: routesOf(new HostStateWatch(node)), writer: false, guard: null })
  t.teardown(() => server.close())
  const port = await server.listen('127.0.0.1', 0)
  const causes = async (): Promise<unknown[]> =>
    (await read<{ doubts: { cause?: string }[] }>(port, '/health')).doubts.map(({ cause }) => cause)
  const connect = (): FakePeer => new FakePeer(node.store.createStream()).hello('tight')
  connect().say({ b: 'disk' })
  const kept = connect()
  connect().say({ b: 'duplicate' })
  t.deepEqual(await causes(), ['its journal cannot be written; see its own log'])
  kept.say({ a: {}, y: true })
  await until('the peer is in sync', () => node.store.peers().some(({ synced }) => synced))
  kept.say({ b: 'close' })
  connect()
  t.deepEqual(await causes(), [undefined], 'a later first sync has no such cause')
})
