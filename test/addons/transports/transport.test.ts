/**
 * Tests addresses, cancelled dials, DNS lookup and in-memory connections.
 */
import type { LookupAddress } from 'node:dns'
import { networkInterfaces } from 'node:os'
import { runInNewContext } from 'node:vm'
import test from 'tape'
import pull from 'pull-stream'
import { memory, tcp, unix, ws, type Connection, type Lookup } from '../../../addons/entries/node.js'
import type { Abort } from '../../../lib/base/pull.js'
import { duplexFaults, type DuplexSubject } from '../../../addons/entries/sim.js'
import { broken } from '../../../lib/transport/connection.js'
import { pageSocket } from '../../../addons/transports/browser-websocket.js'
import { joined } from '../../../addons/transports/memory-pipe.js'
import { race } from '../../../lib/transport/happy-eyeballs.js'
import { readAddress, readIp, writeIp } from '../../../lib/transport/uri.js'
import { hasIPv6, loopback, next, nodeOf } from '../../support/nodes.js'
import { codeOf } from '../../support/stores.js'
import { wideLoopback } from '../../support/platform.js'

test('parses and formats TCP addresses, with the default port 4000', (t) => {
  t.deepEqual(readIp('tcp://10.0.0.7:4001', 'tcp'), { host: '10.0.0.7', port: 4_001 })
  t.deepEqual(readIp('tcp://10.0.0.7', 'tcp'), { host: '10.0.0.7', port: 4_000 })
  t.deepEqual(readIp('tcp://a.example/', 'tcp'), { host: 'a.example', port: 4_000 })
  t.deepEqual(readIp('tcp://[::1]', 'tcp'), { host: '::1', port: 4_000 })
  t.deepEqual(readIp('tcp://[fe80::1%eth0]:5', 'tcp'), { host: 'fe80::1%eth0', port: 5 })
  for (const uri of ['tcp://10.0.0.7:4000', 'tcp://[::1]:1', 'tcp://a:65535']) {
    const { host, port } = readIp(uri, 'tcp')
    t.equal(writeIp('tcp', host, port), uri)
  }
  for (
    const uri of ['tcp://', 'tcp://:1', 'tcp://a:65536', 'tcp://::1', 'tcp://[a]:1', 'tcp://a:1/b', 'http://a', 'a:1', ' tcp://a']
  ) {
    t.throws(() => readIp(uri, 'tcp'), /ERR_OPTION/, uri)
  }
  t.end()
})

test('accepts every unambiguous short form of an address', (t) => {
  const dialled = {
    'tcp://a:1': 'tcp://a:1',
    ' TCP://a:1\n': 'tcp://a:1',
    'a.lan:4001': 'tcp://a.lan:4001',
    'localhost:4000': 'tcp://localhost:4000',
    '[::1]:4000': 'tcp://[::1]:4000',
    '[::1]': 'tcp://[::1]',
    '10.0.0.7': 'tcp://10.0.0.7',
    '10.0.0.7:1': 'tcp://10.0.0.7:1',
    '4000': 'tcp://localhost:4000',
    ':8080': 'tcp://localhost:8080',
    'memory://a': 'memory://a'
  }
  for (const [given, meant] of Object.entries(dialled)) t.equal(readAddress(given, 'dial'), meant, given)
  t.equal(readAddress('localhost:4000', 'listen'), 'tcp://localhost:4000')
  const refused: [unknown, 'dial' | 'listen', RegExp][] = [
    ['4000', 'listen', /tcp:\/\/127\.0\.0\.1:4000.*tcp:\/\/0\.0\.0\.0:4000/],
    [':8080', 'listen', /tcp:\/\/0\.0\.0\.0:8080/],
    ['beta', 'dial', /tcp:\/\/beta:4000/],
    ['::1', 'dial', /tcp:\/\/\[::1\]:4000/],
    ['', 'dial', /is not an address/],
    [4_000, 'dial', /is a string/],
    [undefined, 'listen', /is a string/],
    ['a b:1', 'dial', /is not an address/]
  ]
  for (const [given, use, why] of refused) {
    t.throws(
      () => readAddress(given, use),
      (error: unknown) => codeOf(error) === 'ERR_OPTION' && why.test(String(error)),
      String(given)
    )
  }
  t.end()
})

test('dials a peer that listens on all interfaces at its remote address', (t) => {
  const { reach } = tcp()
  const from = (remoteAddress: string): Connection => ({ source: () => {}, sink: () => {}, destroy: () => {}, remoteAddress })
  t.equal(reach?.('tcp://0.0.0.0:5', from('10.0.0.7')), 'tcp://10.0.0.7:5')
  t.equal(reach?.('tcp://[::]:5', from('fe80::1')), 'tcp://[fe80::1]:5')
  t.equal(reach?.('tcp://a.example:5', from('10.0.0.7')), 'tcp://a.example:5')
  t.equal(reach?.('tcp://0.0.0.0:5', from('::1')), 'tcp://127.0.0.1:5')
  t.throws(() => reach?.('tcp://0.0.0.0:5', from('fd00::7')), /IPv4/)
  t.equal(reach?.('tcp://[fe80::1%theirs]:5', from('fe80::1%ours')), 'tcp://[fe80::1%ours]:5')
  t.throws(() => reach?.('tcp://', from('10.0.0.7')), /ERR_OPTION/)
  t.end()
})

test('refuses a loopback address that another machine advertises', (t) => {
  const from = (remoteAddress: string): Connection => ({ source: () => {}, sink: () => {}, destroy: () => {}, remoteAddress })
  const own = [
    [tcp(), 'tcp://127.0.0.1:5'],
    [tcp(), 'tcp://[::1]:5'],
    [tcp(), 'tcp://localhost:5'],
    [ws(), 'ws://127.0.0.1:8080/gossip'],
    [ws(), 'ws://[::1]:8080'],
    [unix(), 'unix:///run/a.sock']
  ] as const
  for (const [transport, told] of own) {
    t.throws(() => transport.reach?.(told, from('10.0.0.7')), /ERR_OPTION/, told)
    const ours = Object.values(networkInterfaces()).flatMap((all) => all?.map(({ address }) => address) ?? [])
    for (const here of ['127.0.0.1', '::1', '::ffff:127.0.0.1', ...ours]) t.equal(transport.reach?.(told, from(here)), told)
  }
  t.throws(
    () => pageSocket().reach?.('ws://10.0.0.7:8080', from('10.0.0.7')),
    /ERR_OPTION/,
    'a page dials only its configured address'
  )
  t.equal(ws().reach?.('ws://0.0.0.0:8080/gossip', from('10.0.0.7')), 'ws://10.0.0.7:8080/gossip')
  t.end()
})

test('resolves a name again at every dial', wideLoopback, async (t) => {
  const server = nodeOf(t, 'server', { listen: loopback })
  const [uri] = await next(server, 'listening')
  const asked: string[] = []
  const lookup: Lookup = (name, { all }, cb) => {
    asked.push(name)
    // At first the name resolves to a loopback address without a listener.
    const found: LookupAddress = { address: asked.length < 3 ? '127.0.0.99' : '127.0.0.1', family: 4 }
    if (all === true) cb(null, [found])
    else cb(null, found.address, found.family)
  }
  const client = nodeOf(t, 'client', {
    transports: { tcp: tcp({ lookup }) },
    connect: uri.replace('127.0.0.1', 'server.test'),
    limits: { backoffMsMin: 1 }
  })
  await client.ready()
  t.deepEqual(asked, ['server.test', 'server.test', 'server.test'])
})

test('reaches a slow address of a name among dead ones', async (t) => {
  const [left] = joined()
  const begun: string[] = []
  const given: string[] = []
  let arrive: (connection: Connection) => void = () => {}
  const connect = (place: string, signal: AbortSignal): Promise<Connection> => {
    begun.push(place)
    signal.addEventListener('abort', () => given.push(place))
    if (place === 'refused') return Promise.reject(new Error('refused'))
    // The slow address answers long after the next attempt has started.
    if (place === 'last') arrive(left)
    return new Promise((resolve) => {
      if (place === 'slow') arrive = resolve
    })
  }
  const won = await race(['dead', 'refused', 'slow', 'last'], connect, new AbortController().signal)
  t.deepEqual(
    [won, begun, given],
    [{ connection: left, resolved: 'slow' }, ['dead', 'refused', 'slow', 'last'], ['dead', 'last']]
  )
})

test('names each reason when no address of a name answers', wideLoopback, async (t) => {
  const lookup: Lookup = (_name, _options, cb) =>
    cb(null, [{ address: '127.0.0.98', family: 4 }, { address: '127.0.0.99', family: 4 }])
  const error: unknown = await tcp({ lookup }).connect('tcp://server.test:1', new AbortController().signal).catch((
    error: unknown
  ) => error)
  t.equal(codeOf(error), 'ERR_RESET')
  t.match(String(error), /127\.0\.0\.98:1.*127\.0\.0\.99:1/)
})

test('resolves a name to all its addresses, and an IP address to itself', async (t) => {
  const { signal } = new AbortController()
  const lookup: Lookup = (_name, _options, cb) =>
    cb(null, [{ address: '10.0.0.1', family: 4 }, { address: '::2', family: 6 }, { address: '10.0.0.1', family: 4 }])
  t.deepEqual(await tcp({ lookup }).places?.('tcp://server.test:7', signal), ['tcp://10.0.0.1:7', 'tcp://[::2]:7'])
  t.deepEqual(await tcp({ lookup }).places?.('tcp://10.0.0.9:7', signal), ['tcp://10.0.0.9:7'])
  t.deepEqual(await tcp().places?.('tcp://localhost:7', signal), ['tcp://localhost:7'])
})

test('listens on both loopback addresses for localhost', { skip: hasIPv6 ? false : 'this machine has no IPv6' }, async (t) => {
  const { signal } = new AbortController()
  const from: (string | null)[] = []
  const listener = await tcp().listen('tcp://localhost:0', (connection, address) => {
    from.push(address)
    connection.destroy()
  })
  t.match(listener.uri, /^tcp:\/\/127\.0\.0\.1:\d+$/)
  const { port } = readIp(listener.uri, 'tcp')
  for (const host of ['127.0.0.1', '[::1]', 'localhost']) (await tcp().connect(`tcp://${host}:${port}`, signal)).destroy()
  t.equal(
    codeOf(await tcp().listen(`tcp://localhost:${port}`, () => {}).catch((error: unknown) => error)),
    'ERR_OPTION',
    'a port in use is refused'
  )
  listener.close()
  for (const host of ['127.0.0.1', '[::1]']) {
    t.equal(
      codeOf(await tcp().connect(`tcp://${host}:${port}`, signal).catch((error: unknown) => error)),
      'ERR_RESET',
      `${host} is closed again`
    )
  }
})

test(
  'reaches either loopback address when dialling localhost',
  { skip: hasIPv6 ? false : 'this machine has no IPv6' },
  async (t) => {
    for (const host of ['127.0.0.1', '[::1]']) {
      const listener = await tcp().listen(`tcp://${host}:0`, (connection) => connection.destroy())
      const connection = await tcp().connect(`tcp://localhost:${readIp(listener.uri, 'tcp').port}`, new AbortController().signal)
      t.equal(connection.remoteAddress, host.replace(/[[\]]/g, ''))
      connection.destroy()
      listener.close()
    }
  }
)

test('cancels a dial by its signal, before or during the dial, and leaves no socket', async (t) => {
  const sockets = (): number => process.getActiveResourcesInfo().filter((kind) => /TCP/.test(kind)).length
  const before = sockets()
  const dead = new AbortController()
  dead.abort()
  t.equal(codeOf(await tcp().connect('tcp://127.0.0.1:1', dead.signal).catch((error: unknown) => error)), 'ERR_RESET')
  const live = new AbortController()
  // The lookup never answers.
  const dial = tcp({ lookup: () => {} }).connect('tcp://nowhere.test:1', live.signal)
  live.abort(new Error('enough'))
  const error: unknown = await dial.catch((error: unknown) => error)
  t.deepEqual([codeOf(error), String((error as Error).cause)], ['ERR_RESET', 'Error: enough'])
  t.equal(sockets(), before)
})

test('names the reason when no process listens at an address', async (t) => {
  const { signal } = new AbortController()
  const server = nodeOf(t, 'server', { listen: loopback })
  const [uri] = await next(server, 'listening')
  await server.close()
  for (const dial of [() => tcp().connect(uri, signal), () => memory().connect('memory://a', signal)]) {
    t.match(
      String(await dial().catch((error: unknown) => error)),
      /ERR_RESET.*\((connect ECONNREFUSED .*|no node listens at memory:\/\/a)\).*running/
    )
  }
})

test('names the cause of a broken connection, also for a plain object or an error of another realm', (t) => {
  const foreign = runInNewContext("new AggregateError([new Error('refused'), new Error('refused'), new TypeError()])") as Error
  for (const [cause, why] of [
    [foreign, 'refused, TypeError'],
    [{ name: 'Error', message: 'mine' }, 'mine'],
    [undefined, 'it was closed']
  ]) {
    t.match(broken(cause).message, new RegExp(`^ERR_RESET.*\\(${String(why)}\\)`))
  }
  t.end()
})

test('allows one listener for each in-memory address, and frees the address on close', async (t) => {
  const network = memory()
  const listener = await network.listen('memory://a', () => {})
  t.equal(listener.uri, 'memory://a')
  t.equal(codeOf(await network.listen('memory://a', () => {}).catch((error: unknown) => error)), 'ERR_OPTION')
  listener.close()
  ;(await network.listen('memory://a', () => {})).close()
})

test('carries bytes both ways in memory, ends each direction separately, and reports why it was destroyed', (t) => {
  const [left, right] = joined()
  const heard: string[] = []
  const ends: Abort[] = []
  const hear = (connection: Connection): void => {
    pull(
      connection.source,
      pull.drain((bytes: Uint8Array) => {
        heard.push(new TextDecoder().decode(bytes))
      }, (end) => {
        ends.push(end)
      })
    )
  }
  hear(left)
  pull(pull.values(['a', 'é']), right.sink)
  t.deepEqual([heard, ends], [['a', 'é'], [null]])
  let aborted: Abort = null
  left.sink((abort, cb) => {
    aborted = abort
    if (abort) cb(abort)
  })
  hear(right)
  right.destroy(new Error('enough'))
  t.deepEqual([codeOf(aborted), codeOf(ends[1]), ends.length], ['ERR_RESET', 'ERR_RESET', 2])
  t.equal(codeOf(ends[1]), 'ERR_RESET')
  t.end()
})

test('refuses a second read or source of an in-memory connection, and keeps the first', (t) => {
  const [left, right] = joined()
  const answers: string[] = []
  left.source(null, (end) => answers.push(`first ${codeOf(end)}`))
  left.source(null, (end) => answers.push(`second ${codeOf(end)}`))
  t.deepEqual(answers, ['second ERR_BUSY'])
  right.sink((abort, cb) => {
    if (abort) cb(abort)
  })
  right.sink((abort, cb) => {
    answers.push(`third ${codeOf(abort)}`)
    cb(abort)
  })
  t.equal(answers[1], 'third ERR_BUSY')
  left.source(true, (end) => answers.push(`abort ${String(end)}`))
  t.deepEqual(answers.slice(2), ['first true', 'abort true'])
  t.end()
})

test('follows the pull-stream protocol in memory', async (t) => {
  const bytes = new Uint8Array(1)
  const make = (): DuplexSubject => {
    const [left, right] = joined()
    // The peer sends nothing, and reads everything.
    right.sink((abort, cb) => {
      if (abort) cb(abort)
    })
    pull(right.source, pull.drain(() => {}, () => {}))
    return {
      duplex: left,
      settle: () =>
        new Promise((resolve) => {
          setImmediate(resolve)
        })
    }
  }
  t.deepEqual(await duplexFaults(make, { halfOpen: true, item: () => bytes, items: 100_000 }), [])
})
