/**
 * Tests the pull-net API over TCP: listening, dialling, errors, and a clean exit. PINNED tests
 * record faults of pull-net. Each runs in its own process, because pull-net crashes.
 */
import net from 'node:net'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import test from 'tape'
import pull from 'pull-stream'
import type { GossipError } from '../../../lib/base/errors.js'
import { connect, createServer, type Connection, type Server } from '../../../addons/entries/tcp.js'
import { unreached } from '../../../lib/transport/connection.js'
import { until } from '../../support/deadline.js'
import { ask, deferred, freePort, Manual, readAll, soon } from '../../support/loopback.js'
import { hasIPv6 } from '../../support/nodes.js'
import { codeOf, thrown } from '../../support/thrown.js'
import { slow } from '../../support/slow.js'
import { warningsIn } from '../../support/warnings.js'
import { createStore } from '../../../index.js'
import { doubleline } from '../../../lib/protocol/wire/codec.js'

const host = '127.0.0.1'
const root = new URL('../../..', import.meta.url)

/** Starts a server, and closes it when the test ends. */
async function listening(t: test.Test, onStream: (stream: Connection) => void): Promise<{ server: Server; port: number }> {
  const server = createServer(onStream)
  t.teardown(() => {
    server.close()
  })
  t.error(await listen(server, 0))
  return { server, port: server.address()?.port ?? 0 }
}

function listen(server: Server, port: number): Promise<GossipError | null> {
  return soon(new Promise((resolve) => {
    server.listen(port, host, resolve)
  }))
}

function close(server: Server): Promise<GossipError | null> {
  return soon(new Promise((resolve) => {
    server.close(resolve)
  }))
}

function echo(stream: Connection): void {
  pull(stream.source, stream.sink)
}

/** Returns a program's exit status and stderr. */
async function run(args: string[]): Promise<{ code: number | null; stderr: string }> {
  const child = spawn(process.execPath, args, { cwd: root, stdio: ['ignore', 'ignore', 'pipe'], timeout: 20_000 })
  let stderr = ''
  child.stderr.on('data', (data: Buffer) => {
    stderr += data.toString()
  })
  const [code] = await once(child, 'close') as [number | null]
  return { code, stderr }
}

test('receives the data and then the end from an echo server', async (t) => {
  const { port } = await listening(t, echo)
  const stream = connect(port, host)
  pull(pull.values(['hello ', 'there']), stream.sink)
  t.deepEqual(await readAll(stream.source), { end: true, bytes: 11, text: 'hello there' })
})

test('delays reads and writes until connected, and pulls nothing before', async (t) => {
  const { port } = await listening(t, echo)
  const upstream = new Manual()
  let asked = 0
  const opened = deferred<Connection | undefined>()
  const stream = connect(port, host, (error, stream) => {
    t.error(error)
    opened.resolve(stream)
  })
  stream.sink((abort, cb) => {
    asked += 1
    upstream.source(abort, cb)
  })
  const read = ask(stream.source)
  t.equal(asked, 0)
  t.equal(await soon(opened.promise), stream)
  upstream.open(null, 'x')
  t.equal((await read).text, 'x')
  upstream.open(true)
  t.equal((await ask(stream.source)).end, true)
})

for (const given of [undefined, '', 'localhost']) {
  test(`listens at both loopback addresses and no other when its host is ${JSON.stringify(given)}`, async (t) => {
    const server = createServer(echo).listen(0, given)
    const { address, port = 0 } = server.address() ?? {}
    const dial = (at: string): Promise<unknown> => new Promise((resolve) => {
      const stream = connect(port, at, (error) => (stream.destroy(), resolve(error?.code ?? 'in')))
    })
    const hosts = [host, 'localhost', ...hasIPv6 ? ['::1'] : []]
    t.deepEqual([address, await Promise.all(hosts.map(dial))], [host, hosts.map(() => 'in')])
    await close(server)
    t.deepEqual(await Promise.all(hosts.map(dial)), hosts.map(() => 'ERR_RESET'), 'and closes both')
  })
}

test('fails to listen without a host when the port is taken at ::1', { skip: !hasIPv6 }, async (t) => {
  const other = createServer(echo).listen(0, '::1')
  t.teardown(() => void other.close())
  const [server, listened] = [createServer(echo), deferred<GossipError | null>()]
  server.listen(other.address()?.port ?? 0, listened.resolve)
  t.match(String(await soon(listened.promise)), /EADDRINUSE/)
  t.equal(server.address(), null)
})

test('tells a dialler that a port alone means the loopback when another machine refuses it', async (t) => {
  const hint = /only a port.*loopback/
  t.match(unreached(new Error('connect ECONNREFUSED 192.0.2.1:4000')).message, hint)
  t.doesNotMatch(unreached(new Error('connect ECONNREFUSED /run/alpha.sock')).message, hint)
  t.doesNotMatch(unreached(new Error('getaddrinfo ENOTFOUND alpha.example')).message, hint)
  const connected = deferred<GossipError | null>()
  connect(await freePort(), 'localhost', connected.resolve)
  const message = String(await soon(connected.promise))
  t.match(message, /ECONNREFUSED/)
  t.doesNotMatch(message, hint)
})

test('listens and dials without a host', async (t) => {
  const listened = deferred<GossipError | null>()
  const server = createServer(echo).listen(0, listened.resolve)
  t.teardown(() => {
    server.close()
  })
  t.error(await soon(listened.promise))
  const connected = deferred<GossipError | null>()
  const stream = connect(server.address()?.port ?? 0, connected.resolve)
  t.error(await soon(connected.promise))
  pull(pull.empty(), stream.sink)
  t.equal((await ask(stream.source)).end, true)
})

test("reports the peer's address at both ends", async (t) => {
  const accepted = deferred<Connection>()
  const { port } = await listening(t, accepted.resolve)
  const opened = deferred<Connection | undefined>()
  const stream = connect(port, host, (_error, stream) => opened.resolve(stream))
  t.equal(stream.remoteAddress, undefined)
  const other = await soon(accepted.promise)
  await soon(opened.promise)
  t.deepEqual([stream.remoteAddress, stream.remotePort, stream.remoteFamily], [host, port, 'IPv4'])
  t.equal(other.remoteAddress, host)
  t.ok(Number(other.remotePort) > 0)
  stream.destroy()
  t.ok((await ask(other.source)).end)
  other.destroy()
})

test('reports a refused dial once, by the callback or as the end of the stream', async (t) => {
  const port = await freePort()
  const errors: (GossipError | null)[] = []
  const told = deferred<void>()
  const stream = connect(port, host, (error) => {
    errors.push(error)
    told.resolve()
  })
  const { end } = await ask(stream.source)
  await soon(told.promise)
  t.deepEqual(errors.map(codeOf), ['ERR_RESET'])
  t.equal((errors[0]?.cause as NodeJS.ErrnoException).code, 'ECONNREFUSED')
  t.equal(((end as Error).cause as NodeJS.ErrnoException).code, 'ECONNREFUSED')
  t.equal(codeOf((await ask(connect(port, host).source)).end), 'ERR_RESET', 'and without a callback')
})

test('calls back when a dial is cancelled', async (t) => {
  const { port } = await listening(t, echo)
  const told = deferred<GossipError | null>()
  connect(port, host, told.resolve).destroy()
  t.equal(codeOf(await soon(told.promise)), 'ERR_RESET')
})

test('calls back with an error when the port is in use, and can then listen elsewhere', async (t) => {
  const { port } = await listening(t, echo)
  const server = createServer(echo)
  const error = await listen(server, port)
  t.equal(codeOf(error), 'ERR_OPTION')
  t.equal((error?.cause as NodeJS.ErrnoException).code, 'EADDRINUSE')
  t.equal(server.address(), null)
  t.error(await listen(server, 0))
  t.equal(codeOf(await listen(server, 0)), 'ERR_OPTION', 'but not twice')
  t.ok(server.address())
  t.error(await close(server))
})

test('throws, and does not call a callback without a parameter, when it cannot listen', async (t) => {
  const { server } = await listening(t, echo)
  t.equal(thrown(() => server.listen(0, host, () => t.fail('it cannot listen twice'))), 'ERR_OPTION')
  t.error(await close(createServer(echo).listen(0, 'localhost', () => t.fail('it was closed before it listened'))))
})

test('knows its address right after listen, and reports a taken port later', async (t) => {
  const [server, second] = [createServer(echo).listen(0, host), createServer(echo)]
  const { address, port = 0 } = server.address() ?? {}
  t.equal(address, host)
  const refused = deferred<GossipError | null>()
  let isReturned = false
  second.listen(port, host, (error) => refused.resolve(isReturned ? error : null))
  isReturned = true
  t.equal(codeOf(await soon(refused.promise)), 'ERR_OPTION')
  t.error(await close(server))
})

test('does not listen when closed before listening', async (t) => {
  for (const name of [host, 'localhost']) {
    const server = createServer(echo)
    const listened = deferred<GossipError | null>()
    server.listen(0, name, listened.resolve)
    t.error(await close(server))
    t.equal(codeOf(await soon(listened.promise)), 'ERR_CLOSED')
    t.equal(server.address(), null)
    t.error(await listen(server, 0), 'unless it is asked again')
    t.error(await close(server))
  }
})

test('calls back once for each listen when closed and asked again in one turn', async (t) => {
  for (const name of [host, 'localhost']) {
    const server = createServer(echo)
    const calls: unknown[] = []
    server.listen(0, host, (error) => calls.push(codeOf(error))).close().listen(
      0,
      name,
      (error) => calls.push(error ?? server.address() !== null)
    )
    await until('the server listened again', () => calls.length > 1)
    t.error(await close(server))
    t.deepEqual(calls, ['ERR_CLOSED', true], name)
  }
})

test('calls back when it is asked to listen again in the callback that reports the close', async (t) => {
  const server = createServer(echo)
  const listened = deferred<GossipError | null>()
  server.listen(0, host, (_error) => void server.listen(0, host, listened.resolve)).close()
  t.error(await soon(listened.promise))
  t.error(await close(server))
})

test('fails with ERR_OPTION for an invalid port', async (t) => {
  t.throws(() => connect(65_536, host), /ERR_OPTION/)
  t.throws(() => createServer(echo).listen(-1), /ERR_OPTION/)
  t.equal(codeOf(await listen(createServer(echo), -1)), 'ERR_OPTION')
})

test('stops listening on close, keeps connections, and calls back when all have closed', async (t) => {
  const { server, port } = await listening(t, echo)
  const stream = connect(port, host)
  const upstream = new Manual()
  const opened = ask(stream.source)
  await new Promise<void>((resolve) =>
    stream.sink((abort, cb) => {
      upstream.source(abort, cb)
      resolve()
    })
  )
  upstream.open(null, 'before')
  t.equal((await opened).text, 'before')
  let gone = false
  const closing = close(server).then(() => {
    gone = true
  })
  t.equal(server.address(), null)
  t.equal(codeOf((await ask(connect(port, host).source)).end), 'ERR_RESET', 'nobody new')
  upstream.open(null, 'after')
  t.equal((await ask(stream.source)).text, 'after')
  t.notOk(gone)
  upstream.open(true)
  t.equal((await ask(stream.source)).end, true)
  await closing
  t.error(await close(server), 'a second close succeeds')
})

test('lets the process exit after closing, even if the peer never closes', slow, async (t) => {
  const peer = net.createServer({ allowHalfOpen: true }, (socket) => socket.on('error', () => {}).resume())
  peer.listen(0, host)
  await once(peer, 'listening')
  const { port } = peer.address() as net.AddressInfo
  const program = `
    import { connect, createServer } from './addons/entries/tcp.ts'
    const server = createServer(() => {}).listen(0, '${host}', () => server.close())
    const stream = connect(${port}, '${host}', () => {
      stream.sink((abort, cb) => cb(true))
      stream.source(true, () => {})
    })
    connect(${await freePort()}, '${host}')`
  t.deepEqual(await run(['--import', 'tsx', '--input-type=module', '-e', program]), { code: 0, stderr: '' })
  peer.close()
})

test('PINNED: pull-net has no main file', async (t) => {
  const { code, stderr } = await run(['-e', "require('pull-net')"])
  t.notEqual(code, 0, 'fails once that package is fixed')
  t.match(stderr, /MODULE_NOT_FOUND|Cannot find module/)
})

test('PINNED: pull-net/server crashes at the first byte', async (t) => {
  const { code, stderr } = await run([
    '--no-deprecation',
    '-e',
    `
    const net = require('net')
    const server = require('pull-net/server')((stream) => stream.sink(stream.source))
    server.listen(0, '127.0.0.1', () => {})
    net.connect(server.address().port, '127.0.0.1').on('error', () => {}).on('data', () => process.exit(0)).write('x')`
  ])
  // By an internal assertion, which leaves no exit code.
  t.notEqual(code, 0, 'fails once that package is fixed')
  t.match(stderr, /pull-net.handle\.js/)
})

test('keeps a server running when a connection gets no stream', async (t) => {
  const store = createStore({ host: 'α' })
  await store.close()
  const server = createServer((tcp) => {
    tcp.sink(doubleline.stringify()(store.createStream().source))
  })
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve))
  const port = server.address()?.port ?? 0
  for (let i = 0; i < 2; i += 1) {
    const socket = net.connect({ port, host: '127.0.0.1' })
    await once(socket, 'close')
  }
  t.pass('both were dropped')
  await new Promise((resolve) => server.close(resolve))
})

test('turns a visitor away when an async handler finds the store full or closed', async (t) => {
  const warnings = warningsIn(t)
  const store = createStore({ host: 'hub', limits: { peersMax: 1, closeMs: 1 } })
  store.createStream({ onEnd() {} })
  const onStream: () => unknown = async () => store.createStream(await Promise.resolve('ann'))
  const { port } = await listening(t, onStream)
  t.ok((await ask(connect(port, host).source)).end, 'full')
  t.match(warnings.join(), /handler of a TCP server threw.*peersMax/)
  await store.close()
  t.ok((await ask(connect(port, host).source)).end, 'closed')
})

test('turns a visitor away when the callback of a read finds the store full', async (t) => {
  const warnings = warningsIn(t)
  const store = createStore({ host: 'hub', limits: { peersMax: 1, closeMs: 1 } })
  store.createStream({ onEnd() {} })
  const { port } = await listening(t, (tcp) => tcp.source(null, () => store.createStream()))
  const visitor = connect(port, host)
  visitor.sink(pull.values(['login']))
  t.ok((await ask(visitor.source)).end)
  t.match(warnings.join(), /handler of a TCP server threw.*peersMax/)
  await store.close()
})
