/**
 * Tests nodes over each transport, including a user's own, and the reread of certificate files.
 */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { WebSocket } from 'ws'
import { createNode, memory, type GossipNode, type Connection, type TlsOptions } from '../../../addons/entries/node.js'
import { scratchFolder } from '../../support/scratch.js'
import { Certificates } from '../../../cli/host/certificates.js'
import { authority, carriers } from '../../support/carriers.js'
import { skip } from '../../support/certificates.js'
import { closeAtEnd, next, nodeOf } from '../../support/nodes.js'
import { slow } from '../../support/slow.js'

for (const [scheme, { listen, of, skip = false }] of Object.entries(carriers)) {
  test(`counts together over ${scheme}:// across a restart of one host`, { ...slow, skip }, async (t) => {
    const left = nodeOf(t, 'left', { listen: listen(), transports: { [scheme]: of('left') } })
    const [uri] = await next(left, 'listening')
    const start = (): GossipNode =>
      createNode({ host: 'right', connect: uri, limits: { backoffMsMin: 1 }, transports: { [scheme]: of('right') } })
    let right = start()
    await right.ready()
    // More data than fits into one message or one socket write.
    for (let i = 0; i < 5_000; i += 1) left.store.counter(`Zähler für Seite № ${i}`).increment()
    left.store.counter('calls').increment(2)
    right.store.counter('calls').increment(3)
    await Promise.all([left.store.settled(), right.store.settled()])
    t.deepEqual([left, right].map(({ store }) => store.counter('calls').read()), [
      { coherent: true, value: 5 },
      { coherent: true, value: 5 }
    ])
    t.equal(right.store.names().length, 5_001)
    await right.close()
    right = start()
    t.teardown(() => closeAtEnd(right))
    await right.ready()
    t.deepEqual(right.store.counter('calls').read(), { coherent: true, value: 5 })
  })
}

test('rereads certificate files, and keeps the old ones while the new ones do not match', { skip }, (t) => {
  const folder = scratchFolder()
  const put = (pem: TlsOptions, ...names: ('cert' | 'key' | 'ca')[]): void => {
    for (const name of names) writeFileSync(join(folder, name), pem[name] as Buffer)
  }
  put(authority.of('alpha'), 'cert', 'key', 'ca')
  const [tlsCert, tlsKey, tlsCa] = ['cert', 'key', 'ca'].map((name) => join(folder, name)) as [string, string, string]
  const certificates = new Certificates({ listen: ['tls://127.0.0.1:0'], tlsCert, tlsKey, tlsCa })
  t.equal(certificates.renew(), false)
  const next = authority.of('alpha')
  put(next, 'cert')
  t.throws(() => certificates.renew(), /key must match cert/)
  put(next, 'key')
  t.deepEqual([certificates.renew(), certificates.renew()], [true, false])
  t.end()
})

test('reports what a custom transport lacks, without a crash', async (t) => {
  const bare = memory()
  const duplex = async (uri: string, signal: AbortSignal): Promise<Connection> => {
    const { source, sink } = await bare.connect(uri, signal)
    return { source, sink } as Connection
  }
  const hub = nodeOf(t, 'hub', {
    listen: 'own://hub',
    transports: {
      own: { ...bare, listen: (uri, accept) => bare.listen(uri, ({ source, sink }, from) => accept({ source, sink }, from)) }
    }
  })
  await hub.ready()
  const plain = nodeOf(t, 'plain', { connect: 'own://hub', transports: { own: { ...bare, connect: duplex } } })
  await plain.ready()
  await plain.close()
  const wrong = nodeOf(t, 'wrong', {
    connect: 'own://hub',
    transports: { own: { ...bare, connect: () => Promise.resolve({} as Connection) } }
  })
  t.match(String((await next(wrong, 'backoff'))[1].error), /ERR_OPTION: a connection of a transport has a source and a sink/)
  const deaf = nodeOf(t, 'deaf', { transports: { own: { ...bare, listen: () => Promise.resolve(undefined as never) } } })
  deaf.listen('own://deaf')
  t.match(
    String(await deaf.ready().catch((error: unknown) => error)),
    /ERR_OPTION: listen of a transport must give \{ uri, close \}/
  )
})

test('emits a process warning for the first refused page when refused has no listener', async (t) => {
  const node = nodeOf(t, 'node', { listen: 'ws://127.0.0.1:0' })
  const [uri] = await next(node, 'listening')
  const warned = once(process, 'warning') as Promise<[Error]>
  t.equal((await once(new WebSocket(uri, { origin: 'http://shop.lan' }), 'close'))[0], 4403)
  t.match(
    (await warned)[0].message,
    /^node refused 127\.0\.0\.1: ERR_RIGHT: pages of http:\/\/shop\.lan may not connect: add the site to origins/
  )
})
