/**
 * Tests nodes over real sockets and in memory: connecting, reconnecting, limits, options and
 * closing.
 */
import net from 'node:net'
import { join } from 'node:path'
import { setTimeout as ms } from 'node:timers/promises'
import test from 'tape'
import { createStore, isGossipError } from '../../../index.js'
import { memory } from '../../../addons/entries/node.js'
import { duplexOf, connect } from '../../../addons/entries/tcp.js'
import { doubleline } from '../../../lib/protocol/wire/codec.js'
import { frozen, hasIPv6, listening, loopback, memberOf, next, nodeOf, peerOf, told, until } from '../../support/nodes.js'
import { codeOf } from '../../support/stores.js'
import { scratchFolder } from '../../support/scratch.js'

test('links two nodes, replicates and becomes coherent when one has the address of the other', async (t) => {
  const left = nodeOf(t, 'left', { listen: loopback })
  t.equal(left.info(), null, 'not listening yet')
  const [uri] = await next(left, 'listening')
  t.match(uri, /^tcp:\/\/127\.0\.0\.1:\d+$/)
  t.equal(left.info(), uri)
  const right = nodeOf(t, 'right', { listen: loopback, connect: uri })
  t.notOk(right.store.coherent, 'not before a host has answered')
  t.deepEqual(right.store.doubts().map(({ host, why }) => [host, why]), [[uri, 'disconnected']])
  const [connected] = await Promise.all([next(left, 'connect'), right.ready()])
  t.deepEqual(connected, ['right', right.info()], 'with the address at which the other listens')
  t.ok(right.store.coherent)
  left.store.counter('x').increment(2)
  right.store.counter('x').increment(3)
  await until('both have all', () => left.store.counter('x').value === 5 && right.store.counter('x').value === 5)
  t.deepEqual(
    [
      peerOf(right, 'left')?.kept,
      peerOf(right, 'left')?.keptThere,
      peerOf(left, 'right')?.kept,
      peerOf(left, 'right')?.keptThere
    ],
    [true, false, false, true]
  )
  t.deepEqual([left.peers().length, right.peers().length, left.store.statistics().peers], [1, 1, 1])
})

test('becomes ready when listening succeeds after its port was taken', async (t) => {
  const before = nodeOf(t, 'before', { listen: loopback })
  const [uri] = await next(before, 'listening')
  const after = nodeOf(t, 'after', { listen: uri })
  t.match(String(await after.ready().catch((error: unknown) => error)), /EADDRINUSE/)
  await before.close()
  after.listen(uri)
  await after.ready()
  t.equal(after.info(), uri)
})

test('keeps a link while either end keeps it, and closes it when neither does', async (t) => {
  const [left, right] = [nodeOf(t, 'left', { listen: loopback }), nodeOf(t, 'right', { listen: loopback })]
  await listening(left, right)
  right.connect(left.info() ?? '')
  await next(left, 'connect')
  left.keep('right')
  right.keep('left', false)
  await until(
    'right has heard that it is kept',
    () => peerOf(right, 'left')?.keptThere === true && peerOf(left, 'right')?.keptThere === false
  )
  left.store.counter('x').increment()
  await until('the link still carries', () => right.store.counter('x').value === 1)
  t.deepEqual([right.store.doubts(), right.store.coherent], [[], true], 'right expects no host any more')
  const gone = Promise.all([next(left, 'disconnect'), next(right, 'disconnect')])
  left.keep('right', false)
  t.deepEqual(await gone, [['right', null], ['left', null]])
  await ms(50)
  t.deepEqual([left.peers(), right.peers()], [[], []])
})

test('stops keeping a host on disconnect; a host that keeps this node reconnects', async (t) => {
  const [left, right] = [nodeOf(t, 'left', { listen: loopback }), nodeOf(t, 'right', { listen: loopback })]
  const lines = told(left, 'connect', 'disconnect', 'reconnect')
  await listening(left, right)
  left.connect(right.info() ?? '')
  right.keep('left')
  await Promise.all([left.ready(), next(right, 'connect')])
  const again = [next(right, 'disconnect'), next(left, 'reconnect'), next(right, 'connect')]
  right.disconnect('left')
  await Promise.all(again)
  t.deepEqual(lines, [`connect right ${right.info()}`, `reconnect right ${right.info()}`])
  t.deepEqual([peerOf(right, 'left')?.kept, right.store.doubts()], [false, []])
})

test('treats a plain store as a peer, but sends it no packets', async (t) => {
  const node = nodeOf(t, 'node', { listen: loopback })
  await listening(node)
  const store = createStore({ host: 'plain', expect: ['node'] })
  t.teardown(() => store.close())
  const tcp = connect(Number(node.info()?.split(':')[2]), '127.0.0.1')
  const stream = store.createStream()
  stream.sink(doubleline.parse()(tcp.source))
  tcp.sink(doubleline.stringify()(stream.source))
  t.deepEqual(await next(node, 'connect'), ['plain', null])
  store.counter('x').increment()
  await store.settled()
  t.equal(node.store.counter('x').value, 1)
  t.deepEqual([node.send('plain', 1), store.statistics().unknown], [false, 0])
})

test('has updated its state when the listeners of an event run', async (t) => {
  const [a, b] = [nodeOf(t, 'a', { listen: loopback }), nodeOf(t, 'b', { listen: loopback })]
  await listening(a, b)
  const seen: string[] = []
  const there = (): string => b.peers().map(({ host, connected }) => `${host} ${connected}`).join()
  b.store.on('connect', () => seen.push(`store connect: ${there()}`))
  b.on('connect', () => seen.push(`connect: ${there()}`))
  b.store.on('disconnect', () => seen.push(`store disconnect: ${there()}`))
  b.on('disconnect', () => seen.push(`disconnect: ${there()}`))
  a.connect(b.info() ?? '')
  await a.ready()
  const gone = next(b, 'disconnect')
  await a.close()
  await gone
  t.deepEqual(seen, ['store connect: a true', 'connect: a true', 'store disconnect: ', 'disconnect: '])
})

test('drops a silent peer that cannot be dialled, and reconnects when it can', async (t) => {
  const network = frozen()
  const limits = { timeoutMs: 300, closeMs: 100, backoffMsMax: 100 }
  const [a, b] = [memberOf(t, network, 'a', { pingMs: 100, limits }), memberOf(t, network, 'b', { pingMs: 100, limits })]
  await listening(a, b)
  a.connect('memory://b')
  await a.ready()
  const away = new Promise<unknown>((resolve) => a.store.once('disconnect', (_, error) => resolve(error)))
  network.freeze(true)
  t.equal((await next(a, 'backoff'))[0], 'b')
  t.equal(codeOf(await away), 'ERR_TIMEOUT')
  t.equal(a.send('b', 'later'), true, 'what is sent waits')
  const heard = next(b, 'message')
  const again = next(a, 'reconnect')
  network.thaw()
  await again
  t.deepEqual(await heard, ['a', 'later'])
})

test('replaces a half-open link without waiting for a timeout', async (t) => {
  const network = frozen()
  const probing = { limits: { probeMs: 100, closeMs: 100 } }
  const a = memberOf(t, network, 'a', probing)
  const b = memberOf(t, network, 'b', probing)
  await listening(a, b)
  b.connect('memory://a')
  await b.ready()
  a.store.counter('x').increment()
  const lines = told(a, 'connect', 'disconnect', 'reconnect')
  network.freeze()
  // The dialling host restarts, and the other end has not noticed yet.
  const anew = memberOf(t, network, 'b', { ...probing, listen: [], connect: 'memory://a' })
  await anew.ready()
  await until('the old link is gone', () => a.store.peers().length === 1 && a.store.peers()[0]?.connected === true)
  t.deepEqual(lines, [], 'the host was there all the time')
  await until('and all is replicated', () => anew.store.counter('x').value === 1)
})

test(
  'tries the addresses of a host in turn, including IPv6',
  { skip: hasIPv6 ? false : 'this machine has no IPv6' },
  async (t) => {
    const left = nodeOf(t, 'left', { listen: 'tcp://[::1]:0' })
    await listening(left)
    t.match(left.info() ?? '', /^tcp:\/\/\[::1\]:\d+$/)
    const closed = nodeOf(t, 'closed', { listen: loopback })
    await listening(closed)
    const nobody = closed.info() ?? ''
    await closed.close()
    const right = nodeOf(t, 'right', { connect: [[nobody, left.info() ?? '']] })
    const failures = told(right, 'backoff')
    await right.ready()
    t.equal(failures.length, 1)
    t.equal(peerOf(right, 'left')?.uri, left.info())
  }
)

test('does not treat its own address as a peer', async (t) => {
  const node = nodeOf(t, 'a', { listen: loopback })
  await listening(node)
  node.connect(node.info() ?? '')
  t.notOk(node.store.coherent)
  await node.ready()
  t.deepEqual([node.peers(), node.store.doubts()], [[], []])
})

test('reports each attempt and never links when another host has the same name', async (t) => {
  const [one, two] = [nodeOf(t, 'a', { listen: loopback }), nodeOf(t, 'a')]
  await listening(one)
  two.connect(one.info() ?? '')
  const [, { error }] = await next(two, 'backoff')
  t.ok(['ERR_SELF', 'ERR_BYE'].includes(codeOf(error)), codeOf(error))
  t.equal(two.peers().length, 0)
})

test('is unharmed when a peer lies about links, choices and confirmations', async (t) => {
  const hub = nodeOf(t, 'hub', { listen: loopback })
  await listening(hub)
  const heard = told(hub, 'message', 'error')
  const liar = net.connect(Number(hub.info()?.split(':')[2]), '127.0.0.1')
  t.teardown(() => liar.destroy())
  liar.on('error', () => {})
  const say = (...frames: unknown[]): void => {
    liar.write(frames.map((frame) => `${JSON.stringify(frame)}\n\n`).join(''))
  }
  const most = Number.MAX_SAFE_INTEGER
  say(
    { v: 1, h: 'a liar', i: '1', x: 'nothing', f: ['node'] },
    { l: most, keep: true, uris: ['file:///etc', 'tcp://127.0.0.1:1', 'tcp://'] }
  )
  await next(hub, 'connect')
  say(
    { l: 0, keep: true },
    { l: most, keep: true, uris: ['file:///etc', 'tcp://127.0.0.1:1'] },
    { t: [most, most, 0] },
    { m: { __proto__: null, constructor: 1 } },
    [{ m: 1 }, { m: [] }]
  )
  await until('packets are heard', () => heard.length === 3)
  t.equal(hub.send('a liar', 'x'.repeat(1_000)), true)
  t.deepEqual(peerOf(hub, 'a liar')?.uri, 'tcp://127.0.0.1:1', 'addresses without a transport are left out')
  const honest = nodeOf(t, 'honest', { connect: hub.info() ?? '' })
  await honest.ready()
  const lost = next(hub, 'disconnect')
  say({ l: 0, uris: 'tcp://x' })
  t.equal(codeOf((await lost)[1]), 'ERR_FRAME')
  t.deepEqual([hub.peers().map(({ host }) => host), honest.store.coherent], [['honest'], true])
})

test('refuses connections beyond a limit, and reports that at both ends', async (t) => {
  for (const bound of ['inboundMax', 'inboundAddressMax', 'peersMax'] as const) {
    const hub = nodeOf(t, 'hub', { listen: loopback, limits: { [bound]: 1 } })
    await listening(hub)
    const first = nodeOf(t, 'first', { connect: hub.info() ?? '' })
    await first.ready()
    const refused = next(hub, 'refused')
    const second = nodeOf(t, 'second', { connect: hub.info() ?? '' })
    const [, { error }] = await next(second, 'backoff')
    t.deepEqual([await refused, codeOf(error)], [[bound, '127.0.0.1'], 'ERR_BYE'])
    t.equal((error as Error).cause, 'full')
    t.match((error as Error).message, /limits/)
    await Promise.all([hub, first, second].map((node) => node.close()))
  }
  const hub = nodeOf(t, 'hub', { listen: loopback, limits: { pendingMax: 1 } })
  await listening(hub)
  const silent = net.connect(Number(hub.info()?.split(':')[2]), '127.0.0.1')
  const other = net.connect(Number(hub.info()?.split(':')[2]), '127.0.0.1')
  t.teardown(() => {
    for (const socket of [silent, other]) socket.destroy()
  })
  t.deepEqual(await next(hub, 'refused'), ['pendingMax', '127.0.0.1'])
})

test('keeps no more hosts than outboundMax', (t) => {
  const node = nodeOf(t, 'a', { limits: { outboundMax: 1 }, connect: 'tcp://127.0.0.1:1' })
  for (const more of [() => node.connect('tcp://127.0.0.1:2'), () => node.keep('b')]) t.throws(more, /ERR_PEERS/)
  node.connect('tcp://127.0.0.1:1')
  node.disconnect('tcp://127.0.0.1:1')
  node.keep('b')
  t.deepEqual(node.store.doubts().map(({ host }) => host), ['b'])
  t.end()
})

test('leaves the journal unlocked when createNode refuses an option', async (t) => {
  const folder = scratchFolder()
  const tooMany = { limits: { outboundMax: 1 }, connect: ['memory://b', 'memory://c'], transports: { memory: memory() } }
  const cases = [[{ expireDefault: 0 }, 'ERR_OPTION'], [{ limits: null as never }, 'ERR_OPTION'], [tooMany, 'ERR_PEERS']] as const
  for (const [i, [options, code]] of cases.entries()) {
    const journal = join(folder, String(i))
    t.throws(() => nodeOf(t, 'a', { journal, ...options }), { code })
    await nodeOf(t, 'a', { journal }).close()
  }
})

test('refuses invalid options, addresses and host names', (t) => {
  const node = nodeOf(t, 'a')
  const wrong: (() => unknown)[] = [
    () => nodeOf(t, 'a', { port: 4_000 } as never),
    () => nodeOf(t, 'a', { listen: 'udp://x' }),
    () => nodeOf(t, 'a', { connect: ['tcp://'] }),
    () => nodeOf(t, 'a', { transports: { tcp: {} } as never }),
    () => nodeOf(t, 'a', { transports: 1 as never }),
    () => nodeOf(t, ''),
    () => node.connect('localhost'),
    () => node.connect([]),
    () => node.connect(4_000 as never),
    () => node.connect('tcp://x:70000'),
    () => node.connect('tcp://[x]:1'),
    () => node.keep('a'),
    () => node.keep('a~b'),
    () => node.connect('memory://b')
  ]
  for (const call of wrong) t.throws(call, /ERR_OPTION/, String(call))
  t.end()
})

test('says what is expected when a call gets an invalid argument', (t) => {
  const node = nodeOf(t, 'a')
  const calls: [() => unknown, RegExp][] = [
    [() => nodeOf(t, 'a', { connect: 4_000 as never }), /connect must be an address like "tcp:/],
    [() => nodeOf(t, 'a', { listen: null as never }), /listen must be an address/],
    [() => nodeOf(t, 'a', { listen: '4000' }), /tcp:\/\/127\.0\.0\.1:4000/],
    [() => nodeOf(t, 'a', { connect: [null as never] }), /is a string/],
    [() => node.disconnect(undefined as never), /a host or an address/],
    [() => node.keep('b', 1 as never), /true or false/],
    [() => node.close({ leaf: true } as never), /"leaf"/],
    [() => node.send(['b', 1 as never], 1), /array of hosts/],
    [() => node.on('connect', undefined as never), /a listener must be a function/],
    [() => node.connect('tcp://a:0'), /port 0/]
  ]
  for (const [call, why] of calls)
    t.throws(call, (error: unknown) => codeOf(error) === 'ERR_OPTION' && why.test(String(error)), String(call))
  t.equal(node.send('b', 1), false, 'and nothing was changed: it is open')
  t.end()
})

test('accepts an address without a scheme, in connect and in disconnect', (t) => {
  const node = nodeOf(t, 'a', { connect: ['localhost:1', ['[::1]:2', '3']] })
  t.deepEqual(node.store.doubts().map(({ host }) => host), ['tcp://localhost:1', 'tcp://[::1]:2'])
  node.disconnect('localhost:1')
  node.disconnect(':3')
  t.deepEqual(node.store.doubts(), [])
  t.end()
})

test('goes on expecting a host that is named in expect, whether it is kept or not', async (t) => {
  const network = memory()
  const [a, b] = [memberOf(t, network, 'a', { expect: ['b'] }), memberOf(t, network, 'b')]
  await listening(a, b)
  a.connect('memory://b')
  await a.ready()
  a.disconnect('b')
  t.deepEqual(a.store.doubts().map(({ host, why }) => [host, why]), [['b', 'disconnected']])
})

test('aborts a dial after dialMs, and reports that', async (t) => {
  const nowhere = {
    listen: () => Promise.reject(new Error('no')),
    connect: (_: string, signal: AbortSignal) => new Promise<never>((_, reject) => {
      signal.addEventListener('abort', () => reject(new Error('aborted')))
    })
  }
  const node = nodeOf(t, 'a', { transports: { nowhere }, connect: 'nowhere://x', limits: { dialMs: 50 } })
  const [whom, { error, failures }] = await next(node, 'backoff')
  t.deepEqual([whom, codeOf(error), failures], ['nowhere://x', 'ERR_TIMEOUT', 1])
})

test('rejects ready when the node is closed before its kept hosts answer', async (t) => {
  for (const waitMs of [0, 30]) {
    const node = memberOf(t, memory(), 'a', { connect: 'memory://nobody' })
    const ready = node.ready().then(() => 'ready', codeOf)
    await new Promise((resolve) => setTimeout(resolve, waitMs))
    await node.close()
    t.equal(await ready, 'ERR_CLOSED')
  }
})

test('rejects ready after timeoutMs, and names the missing hosts', async (t) => {
  const node = nodeOf(t, 'patient', { connect: 'tcp://127.0.0.1:1', expect: ['beta'] })
  t.match(
    String(await node.ready({ timeoutMs: 20 }).catch((error: unknown) => error)),
    /ERR_TIMEOUT: .* within 20 ms.*"beta" is not connected/
  )
  t.match(String(await node.ready({ timeout: 20 } as object).catch((error: unknown) => error)), /ERR_OPTION/)
  const alone = nodeOf(t, 'alone')
  await alone.ready({ timeoutMs: 60_000 })
})

test('rejects ready or emits error when it cannot listen', async (t) => {
  const one = nodeOf(t, 'a', { listen: loopback })
  await listening(one)
  const two = nodeOf(t, 'b', { listen: one.info() ?? '' })
  t.equal(codeOf(await two.ready().catch((error: unknown) => error)), 'ERR_OPTION')
  const three = nodeOf(t, 'c', { listen: one.info() ?? '' })
  const [error] = await next(three, 'error')
  t.equal(codeOf(error), 'ERR_OPTION')
})

test('emits error and keeps its links when a listener throws', async (t) => {
  const network = memory()
  const [a, b] = [memberOf(t, network, 'a'), memberOf(t, network, 'b')]
  await listening(a, b)
  a.on('connect', () => {
    throw new Error('mine')
  })
  const failed = next(a, 'error')
  a.connect('memory://b')
  t.deepEqual((await failed).map(String), ['Error: mine'])
  await a.ready()
  t.equal(peerOf(a, 'b')?.connected, true)
})

test('does not expect a host that left, until that host is back at its address', async (t) => {
  const [a, b] = [nodeOf(t, 'a', { listen: loopback }), nodeOf(t, 'b', { listen: loopback })]
  await listening(a, b)
  const uri = b.info() ?? ''
  a.connect(uri)
  await a.ready()
  const gone = next(a, 'disconnect')
  await b.close({ leave: true })
  t.deepEqual(await gone, ['b', null])
  t.deepEqual([a.peers(), a.store.coherent], [[], true])
  const back = nodeOf(t, 'b', { listen: uri })
  back.store.counter('calls').increment(100)
  await until('a has the new count', () => a.store.counter('calls').value === 100)
  await back.close()
  await until('a misses b', () => !a.store.coherent)
})

test('ignores further calls of close, and settles all waits', async (t) => {
  const node = nodeOf(t, 'a', { listen: loopback, connect: 'tcp://127.0.0.1:1' })
  const waiting = node.ready().catch(codeOf)
  const called = new Promise<void>((resolve) => void node.close(resolve))
  t.equal(node.close(), node.close({ leave: true }), 'one promise for all calls')
  await called
  t.equal(await waiting, 'ERR_CLOSED')
  t.equal(await node.ready().catch(codeOf), 'ERR_CLOSED')
  t.equal(node.info(), null)
  for (const call of [() => node.connect('tcp://127.0.0.1:1'), () => node.keep('b')]) t.throws(call, /ERR_CLOSED/)
  t.equal(node.send('b', 1), false)
  node.disconnect('b')
})

test('closes within closeMs when peers are dead', async (t) => {
  const closeMs = 200
  const node = nodeOf(t, 'a', { listen: loopback, limits: { closeMs } })
  await listening(node)
  const port = Number(node.info()?.split(':')[2])
  const dead = Array.from({ length: 5 }, () => net.connect(port, '127.0.0.1'))
  await until('all are there', () => node.store.statistics().sent >= 5)
  for (const socket of dead) socket.pause()
  let late = false
  const timer = setTimeout(() => {
    late = true
  }, 20 * closeMs)
  await node.close()
  clearTimeout(timer)
  t.notOk(late)
  for (const socket of dead) socket.destroy()
})

test('carries links over a custom transport with only listen and connect', async (t) => {
  const sockets = {
    listen: async (uri: string, accept: (connection: ReturnType<typeof duplexOf>, from: string | null) => void) => {
      const server = net.createServer({ allowHalfOpen: true }, (socket) => accept(duplexOf(socket), null))
      await new Promise<void>((resolve) => server.listen(uri.slice('unix://'.length), resolve))
      return {
        uri,
        close: () => {
          server.close()
        }
      }
    },
    connect: (uri: string) => Promise.resolve(duplexOf(net.connect(uri.slice('unix://'.length))))
  }
  const path = process.platform === 'win32' ? '\\\\.\\pipe\\pull-gossip' : `/tmp/pull-gossip-${process.pid}.sock`
  const a = nodeOf(t, 'a', { transports: { unix: sockets }, listen: `unix://${path}` })
  await listening(a)
  const b = nodeOf(t, 'b', { transports: { unix: sockets }, connect: `unix://${path}` })
  await b.ready()
  t.ok(b.store.coherent)
  try {
    b.connect('quic://x')
    t.fail('there is no such transport')
  } catch (error) {
    t.ok(isGossipError(error))
  }
})

test('reports an absent kept host as undelivered on close only if it lacks changes', async (t) => {
  for (const lacks of [false, true]) {
    const [left, right] = [nodeOf(t, 'left', { listen: loopback }), nodeOf(t, 'right')]
    await listening(left)
    right.connect(left.info() ?? '')
    await right.ready()
    right.store.counter('x').increment()
    await right.store.settled()
    await left.close()
    if (lacks) right.store.counter('x').increment()
    const missed: string[] = []
    right.store.on('undelivered', (hosts) => missed.push(...hosts))
    await right.close()
    t.deepEqual(missed, lacks ? ['left'] : [])
  }
})

test('does not read the arguments of an event as options when close is a listener', async (t) => {
  for (const told of [['SIGTERM', 15], [new Error('over')]]) {
    const node = nodeOf(t, 'a')
    const errors: unknown[] = []
    node.on('error', (error) => errors.push(error))
    const close = node.close.bind(node) as (...args: unknown[]) => Promise<void>
    t.deepEqual([await close(...told), errors], [undefined, []])
  }
})

test('throws nothing besides the rejection of ready when two ports are taken', async (t) => {
  const owners = [nodeOf(t, 'a', { listen: loopback }), nodeOf(t, 'b', { listen: loopback })]
  await listening(...owners)
  const node = nodeOf(t, 'c', { listen: owners.map((one) => one.info() ?? '') })
  t.equal(await node.ready().catch(codeOf), 'ERR_OPTION')
  // An uncaught error would end this test.
  await new Promise(setImmediate)
  await node.close()
})

test('resolves close only when a listener that was still opening has closed', async (t) => {
  const steps: string[] = []
  const late = {
    ...memory(),
    listen: (uri: string) => ms(20).then(() => ({ uri, close: () => void steps.push('freed') }))
  }
  await nodeOf(t, 'a', { transports: { memory: late }, listen: 'memory://a' }).close()
  t.deepEqual(steps, ['freed'])
})
