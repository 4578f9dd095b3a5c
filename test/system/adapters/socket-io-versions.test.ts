/**
 * Tests the adapter with other versions of Socket.IO, and beside the adapter of the last release.
 */
import test from 'tape'
import type * as Entry from '../../../addons/entries/socket.io.js'
import type * as Nodes from '../../../addons/entries/node.js'
import { setTimeout as wait } from 'node:timers/promises'
import { lack } from '../../support/lack.js'
import { loopback, nodeOf, until } from '../../support/nodes.js'
import { openRelease } from '../../support/released.js'
import { copyWith, node, skip } from './frameworks.js'
import { ackMs, appOf, appWith, counted, heardBy } from './socket-io-apps.js'

test('works with Socket.IO 4.5.0', { skip }, async (t) => {
  const program = copyWith('socket-io-pair.mjs', { 'socket.io': 'old-socket.io', 'socket.io-adapter': 'old-socket.io-adapter' })
  t.equal(await node(program), '1\nclient\nserver\n')
})

test('names the version that it needs when Socket.IO is older', { skip }, async (t) => {
  const program = copyWith('socket-io-pair.mjs', { 'socket.io-adapter': 'refused-socket.io-adapter' })
  t.match(await node(program), /ERR_OPTION.*Socket\.IO 4\.5 or later/)
})

const release = skip ? null : openRelease()

for (const isOldFirst of [true, false]) {
  const title = `works beside a server of the last release that started ${isOldFirst ? 'earlier' : 'later'}`
  test(title, { skip: skip || lack(release?.why ?? null) }, async (t) => {
    const project = release?.project
    if (!project) return t.fail('no release')
    const { createNode } = await project.load<typeof Nodes>('./node')
    const { createAdapter } = await project.load<typeof Entry>('./socket.io')
    const heartbeats = { heartbeatInterval: 100, heartbeatTimeout: 1_500 }
    const [oldNode, newNode] = [createNode({ host: 'old', listen: loopback }), nodeOf(t, 'new')]
    t.teardown(() => oldNode.close())
    await oldNode.ready()
    newNode.connect(oldNode.info() as string)
    await newNode.ready()
    const startOld = (): ReturnType<typeof appWith> => appWith(t, oldNode, createAdapter(oldNode, heartbeats))
    const first = isOldFirst ? await startOld() : null
    const today = await appOf(t, newNode, heartbeats)
    today.server.of('/early')
    const old = first ?? await startOld()
    const apps = [old, today]
    for (const app of apps) {
      for (const name of ['/', '/early', '/late']) app.server.of(name)
      app.client.on('who', (ack: (host: string) => void) => ack(app.node.host))
      app.io.on('who', (ack: (host: string) => void) => ack(app.node.host))
    }
    // Beyond the timeout, only heartbeats keep a server counted.
    if (isOldFirst) await wait(2_600)
    for (const [app, other] of [[old, today], [today, old]] as const) {
      for (const name of ['/', '/early', '/late']) await counted(app.server.of(name), 2)
      app.io.socketsJoin(app.node.host)
      t.equal((await app.io.to(app.node.host).fetchSockets()).length, 2)
      t.deepEqual(await app.io.timeout(ackMs).emitWithAck('who').then((hosts) => new Set(hosts)), new Set(['old', 'new']))
      t.deepEqual(await app.io.serverSideEmitWithAck('who'), [other.node.host])
      app.io.emit('news', [new Date(0), NaN, Buffer.from('a'), '~'])
      t.deepEqual(await heardBy(apps, app), apps.map(() => [['1970-01-01T00:00:00.000Z', null, Buffer.from('a'), '~']]))
      app.io.to(other.client.id).volatile.emit('news', 'volatile')
      await until('the volatile message has arrived', () => other.heard.pop() === 'volatile')
    }
    await today.server.close()
    await counted(old.io, 1)
    t.deepEqual([old.errors, today.errors], [[], []])
  })
}
