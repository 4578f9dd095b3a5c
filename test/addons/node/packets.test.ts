/**
 * Tests packets between nodes: each one arrives once and in order, or is reported as lost.
 */
import test, { type Test } from 'tape'
import { createStore } from '../../../index.js'
import { memory, type GossipNode, type Transport } from '../../../addons/entries/node.js'
import { doubleline } from '../../../lib/protocol/wire/codec.js'
import { frozen, listening, loopback, memberOf, next, nodeOf, peerOf, told, until } from '../../support/nodes.js'
import { codeOf } from '../../support/stores.js'
import { slow } from '../../support/slow.js'

test('delivers packets to connected hosts in order, as they were when sent', async (t) => {
  const network = memory()
  const [a, b, c] = ['a', 'b', 'c'].map((host) => memberOf(t, network, host)) as [GossipNode, GossipNode, GossipNode]
  await listening(a, b, c)
  a.connect('memory://b')
  a.connect('memory://c')
  await a.ready()
  const heard: unknown[] = []
  b.on('message', function(host, packet) {
    heard.push([this === b, host, packet])
  })
  const packet = { n: [1, null, 'é'] }
  t.equal(a.send('b', packet), true)
  packet.n[0] = 2
  t.equal(a.send(['b', 'c', 'nobody', 'a'], 'both'), 2)
  t.deepEqual(await next(c, 'message'), ['a', 'both'])
  await until('both came', () => heard.length === 2)
  t.deepEqual(heard, [[true, 'a', { n: [1, null, 'é'] }], [true, 'a', 'both']])
  t.deepEqual([a.send('nobody', {}), a.send('a', {}), a.send([], {})], [false, false, 0])
  await until('all was confirmed', () => peerOf(a, 'b')?.packets === 0 && peerOf(a, 'c')?.packets === 0)
})

test('refuses a packet that is not JSON', (t) => {
  const node = nodeOf(t, 'a', { limits: { packetBytesMax: 10, depthMax: 2 } })
  for (const packet of [undefined, NaN, 1n, () => {}, [[[1]]], 'x'.repeat(9), new Date(0)]) {
    try {
      node.send('b', packet as never)
      t.fail(String(packet))
    } catch (error) {
      t.equal(codeOf(error), 'ERR_OPTION')
    }
  }
  t.throws(() => node.send(1 as never, 1), /ERR_OPTION/)
  t.end()
})

test('encodes a packet once for all of its receivers', async (t) => {
  const network = memory()
  const hosts = ['b', 'c', 'd', 'e', 'f']
  const nodes = hosts.map((host) => memberOf(t, network, host))
  const a = memberOf(t, network, 'a')
  await listening(...nodes)
  for (const host of hosts) a.connect(`memory://${host}`)
  await a.ready()
  const real = JSON.stringify
  let times = 0
  JSON.stringify = ((...args: Parameters<typeof real>) => {
    const text = real(...args)
    if (text?.includes('once only') && text.startsWith('{"m"')) times += 1
    return text
  }) as typeof real
  const all = nodes.map((node) => next(node, 'message'))
  t.equal(a.send(hosts, 'once only'), 5)
  await Promise.all(all)
  JSON.stringify = real
  t.equal(times, 1)
})

/** Creates a node that keeps the absent host `b`, with room for three packets. */
async function alone(t: Test): Promise<{ network: Transport; a: GossipNode }> {
  const network = memory()
  const [a, b] = [memberOf(t, network, 'a', { limits: { packetsMax: 3 } }), memberOf(t, network, 'b')]
  await listening(a, b)
  a.connect('memory://b')
  await a.ready()
  const away = next(a, 'backoff')
  await b.close()
  await away
  return { network, a }
}

test('queues packets for an absent kept host up to the limit, and delivers them when it is back', async (t) => {
  const { network, a } = await alone(t)
  t.deepEqual([1, 2, 3, 4].map((n) => a.send('b', n)), [true, true, true, false])
  const second = memberOf(t, network, 'b')
  const heard: unknown[] = []
  second.on('message', (_, packet) => heard.push(packet))
  await until('all came', () => heard.length === 3)
  t.deepEqual(heard, [1, 2, 3])
  await until('and there is room again', () => a.send('b', 4))
})

test('reports queued packets as lost when their host is disconnected', async (t) => {
  const { a } = await alone(t)
  const lines = told(a, 'lost', 'disconnect')
  a.send('b', { n: 1 })
  a.disconnect('b')
  await until('both were told', () => lines.length === 2)
  t.deepEqual(lines, ['disconnect b null', 'lost b {"n":1} false'])
  t.equal(a.send('b', 2), false)
})

test('reports queued packets as lost however their host stops being kept', async (t) => {
  const network = memory()
  const ends: Record<string, (node: GossipNode) => unknown> = {
    'disconnect': (node) => node.disconnect('ghost'),
    'keep with false': (node) => node.keep('ghost', false),
    'close': (node) => node.close(),
    'it left': async (node) => {
      // The host comes back as a peer that accepts no packets, and then leaves.
      const ghost = createStore({ host: 'ghost' })
      const [uri] = await next(node, 'listening')
      const connection = await network.connect(uri, new AbortController().signal)
      const stream = ghost.createStream()
      const connected = next(node, 'connect')
      stream.sink(doubleline.parse()(connection.source))
      connection.sink(doubleline.stringify()(stream.source))
      await connected
      await ghost.close({ leave: true })
    }
  }
  for (const [how, end] of Object.entries(ends)) {
    const node = memberOf(t, network, `a, ${how}`)
    const lines = told(node, 'lost')
    node.keep('ghost')
    t.ok(node.send('ghost', how))
    await end(node)
    await until('it was told', () => lines.length > 0)
    t.deepEqual(lines, [`lost ghost ${how} false`], how)
  }
})

test('emits drain once each time that a full queue has room again', slow, async (t) => {
  const network = memory()
  const [a, b] = [memberOf(t, network, 'a', { limits: { packetsMax: 10 } }), memberOf(t, network, 'b')]
  await listening(a, b)
  a.connect('memory://b')
  await a.ready()
  const heard = told(b, 'message')
  let [sent, pauses] = [0, 0]
  const burst = (): void => {
    while (sent < 1_000 && a.send('b', sent)) sent += 1
  }
  a.on('drain', function(host) {
    t.equal(this === a && host, 'b')
    pauses += 1
    burst()
  })
  burst()
  t.equal(sent, 10)
  await until('all came', () => heard.length === 1_000)
  t.ok(pauses < 250, `after ${pauses} pauses`)
})

test('reports unconfirmed packets as lost when a link dies, and does not resend them', async (t) => {
  const network = frozen()
  const limits = { timeoutMs: 300, closeMs: 100 }
  const [a, b] = [memberOf(t, network, 'a', { pingMs: 100, limits }), memberOf(t, network, 'b', { pingMs: 100, limits })]
  await listening(a, b)
  a.connect('memory://b')
  await a.ready()
  const lines = told(a, 'lost')
  const heard = told(b, 'message')
  network.freeze()
  t.equal(a.send('b', 'under way'), true)
  await until('the lost was told', () => lines.length > 0)
  t.equal(a.send('b', 'after'), true, 'a silent peer was dialled again meanwhile')
  await until('the next came', () => heard.length > 0)
  t.deepEqual([lines, heard], [['lost b under way true'], ['message a after']])
})

test('delivers packets that are sent right before close, without reporting them as lost', async (t) => {
  const [a, b] = [nodeOf(t, 'a', { listen: loopback }), nodeOf(t, 'b', { listen: loopback })]
  await listening(a, b)
  a.connect(b.info() ?? '')
  await a.ready()
  const [lines, heard] = [told(a, 'lost'), told(b, 'message')]
  for (let n = 0; n < 500; n += 1) a.send('b', n)
  a.disconnect('b')
  await next(b, 'disconnect')
  t.deepEqual([lines, heard.length], [[], 500])
  a.connect(b.info() ?? '')
  await a.ready()
  for (let n = 0; n < 500; n += 1) a.send('b', n)
  await a.close()
  t.deepEqual([lines, heard.length], [[], 1_000])
})

test('delivers each packet once or reports it as lost, whenever either end closes the link', async (t) => {
  const [a, b] = [nodeOf(t, 'a', { listen: loopback }), nodeOf(t, 'b', { listen: loopback })]
  await listening(a, b)
  const heard = new Map<unknown, number>()
  const lost = new Set<unknown>()
  for (const node of [a, b]) {
    node.on('message', (_, packet) => heard.set(packet, (heard.get(packet) ?? 0) + 1))
    node.on('lost', (_, packet) => lost.add(packet))
  }
  let sent = 0
  const send = (from: GossipNode, to: string, count: number): void => {
    for (let i = 0; i < count; i += 1) if (from.send(to, sent)) sent += 1
  }
  for (let round = 0; round < 60; round += 1) {
    a.connect(b.info() ?? '')
    await until('a link', () => peerOf(a, 'b')?.connected === true && peerOf(b, 'a')?.connected === true)
    send(a, 'b', 20)
    send(b, 'a', 20)
    for (let turns = round % 4; turns > 0; turns -= 1) await new Promise((resolve) => setImmediate(resolve))
    // One end closes, or both at once, or the other first. Host a keeps b, and would dial again.
    if (round % 3 < 2) a.disconnect('b')
    send(b, 'a', 20)
    if (round % 3 > 0) b.disconnect('a')
    for (const whom of ['b', b.info() ?? '']) a.disconnect(whom)
    await until('no link', () => a.store.statistics().peers + b.store.statistics().peers === 0)
    await until('none is missing', () => Array.from({ length: sent }, (_, n) => n).every((n) => heard.has(n) || lost.has(n)))
  }
  t.ok(sent > 2_000, `${sent} packets`)
  t.equal(Math.max(...heard.values()), 1, 'none was heard twice')
  t.ok(heard.size > sent / 3, `${heard.size} arrived, ${lost.size} were reported as lost`)
})

test('names the limit when a packet, a register value or an event is too large', (t) => {
  const node = memberOf(t, memory(), 'alpha')
  const raised = /over 16384 bytes of JSON \(bodyBytesMax, which can be raised at every host\)/
  t.throws(() => node.send('beta', 'x'.repeat(1_000_000)), /packet is over 1000000 bytes of JSON \(packetBytesMax\)/)
  t.throws(() => node.store.register('r').write('x'.repeat(16_384)), raised)
  t.throws(() => node.bus.emit('e', 'x'.repeat(16_384)), raised)
  t.end()
})
