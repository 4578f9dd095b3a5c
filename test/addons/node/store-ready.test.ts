/**
 * Tests `ready()` of a node's store.
 */
import test from 'tape'
import { freePort } from '../../support/loopback.js'
import { listening, loopback, next, nodeOf } from '../../support/nodes.js'
import { codeOf } from '../../support/stores.js'

for (const mesh of [false, true]) {
  test(`holds the writes of the hosts that its node dials when the store is ready, ${mesh ? 'in' : 'without'} a mesh`, async (t) => {
    const hubs = ['one', 'two'].map((host) => nodeOf(t, host, { listen: loopback, mesh }))
    await Promise.all(hubs.map((hub) => listening(hub)))
    for (const { store } of hubs) store.counter('calls').increment()
    const node = nodeOf(t, 'late', { listen: loopback, mesh })
    for (const hub of hubs) node.connect(hub.info() ?? '')
    await node.store.ready()
    t.equal(node.store.counter('calls').value, 2)
  })
}

test('waits for a first peer when its node only listens, although the node is ready', async (t) => {
  const hub = nodeOf(t, 'hub', { listen: loopback })
  const calls = hub.store.ready().then(() => hub.store.counter('calls').value)
  await hub.ready()
  nodeOf(t, 'visitor', { connect: hub.info() ?? '' }).store.counter('calls').increment()
  t.equal(await calls, 1)
})

test('rejects, and does not seem ready, when its node closes while one of two hosts is away', async (t) => {
  const hub = nodeOf(t, 'hub', { listen: loopback })
  await listening(hub)
  const node = nodeOf(t, 'late', { connect: hub.info() ?? '' })
  await node.ready()
  node.connect(`tcp://127.0.0.1:${await freePort()}`)
  const outcome = node.store.ready().then(() => 'ready', codeOf)
  await next(node, 'backoff')
  await node.close()
  t.equal(await outcome, 'ERR_CLOSED')
})
