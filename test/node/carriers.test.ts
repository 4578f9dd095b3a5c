/**
 * Tests nodes over each transport: counting across a restart, and refusals by TLS and WebSockets.
 */
import { writeFileSync } from 'node:fs'
import { createServer, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { once } from 'node:events'
import { setTimeout as ms } from 'node:timers/promises'
import { connect as connectTls } from 'node:tls'
import pull from 'pull-stream'
import test from 'tape'
import { WebSocket } from 'ws'
import {
  createNode,
  memory,
  tls,
  unix,
  ws,
  type Connection,
  type GossipNode,
  type NodeOptions,
  type TlsOptions
} from '../../lib/node/index.js'
import { Certificates } from '../../program/host/certificates.js'
import { duplexFaults, type DuplexSubject } from '../../lib/sim/index.js'
import { unreached } from '../../lib/transport/connection.js'
import { duplexOf, opened } from '../../lib/transport/websocket.js'
import { authority, carriers, folderOf } from '../support/carriers.js'
import { Authority, skip } from '../support/certificates.js'
import { served } from '../support/chromium.js'
import { deadlineMs } from '../support/deadline.js'
import { deferred } from '../support/loopback.js'
import { next, nodeOf, until } from '../support/nodes.js'
import { codeOf } from '../support/stores.js'
import { slow } from '../support/slow.js'

/** The node options for `tls://`. */
function secured(options: TlsOptions): Partial<NodeOptions> {
  return { transports: { tls: tls(options) } }
}

for (const [scheme, { listen, of, skip = false }] of Object.entries(carriers)) {
  test(`counts together over ${scheme}:// across a restart of one host`, { ...slow, skip }, async (t) => {
    const left = nodeOf(t, 'left', { listen: listen(t), transports: { [scheme]: of('left') } })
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
    t.teardown(() => right.close())
    await right.ready()
    t.deepEqual(right.store.counter('calls').read(), { coherent: true, value: 5 })
  })
}

test(
  'refuses a TLS certificate that is expired, foreign or for another name, and reports why at both ends',
  { ...slow, skip },
  async (t) => {
    const expected = /expired|not valid/
    const cases: [string, string, TlsOptions, RegExp][] = [
      ['an expired one', 'beta', authority.of('beta', { days: -1 }), expected],
      [
        'one of another authority',
        'beta',
        { ...new Authority().of('beta'), ca: authority.of('alpha').ca },
        /signed by another authority/
      ]
    ]
    for (const [what, host, options, why] of cases) {
      // A node reports each reason once for each address, so each case needs its own listener.
      const alpha = nodeOf(t, 'alpha', { listen: 'tls://127.0.0.1:0', ...secured(authority.of('alpha')) })
      const [uri] = await next(alpha, 'listening')
      const refused = next(alpha, 'refused')
      const beta = createNode({ host, connect: uri, ...secured(options) })
      const [[reason, address, error], [, { error: there }]] = await Promise.all([refused, next(beta, 'backoff')])
      await beta.close()
      t.deepEqual(
        [reason, address, codeOf(error), codeOf(there)],
        ['certificate', '127.0.0.1', 'ERR_CERTIFICATE', 'ERR_CERTIFICATE'],
        what
      )
      t.match(String(error), why)
      t.deepEqual(alpha.peers(), [])
    }
    t.throws(() => nodeOf(t, 'gamma', secured(authority.of('beta'))), /is of the host "beta", not of "gamma"/, 'another name')
  }
)

test('sends no data when the dialled host has a certificate of another authority', { skip }, async (t) => {
  const alpha = nodeOf(t, 'alpha', {
    listen: 'tls://127.0.0.1:0',
    ...secured({ ...new Authority().of('alpha'), ca: authority.of('beta').ca })
  })
  const [uri] = await next(alpha, 'listening')
  const beta = nodeOf(t, 'beta', { connect: uri, ...secured(authority.of('beta')) })
  const [[reason, , error], [, { error: there }]] = await Promise.all([next(alpha, 'refused'), next(beta, 'backoff')])
  t.deepEqual([reason, codeOf(error), codeOf(there)], ['certificate', 'ERR_CERTIFICATE', 'ERR_CERTIFICATE'])
  t.match(String(there), /signed by another authority/)
})

test('distinguishes a client without TLS from one with a wrong certificate', { skip }, async (t) => {
  const alpha = nodeOf(t, 'alpha', { listen: 'tls://127.0.0.1:0', ...secured(authority.of('alpha')) })
  const [uri] = await next(alpha, 'listening')
  nodeOf(t, 'beta', { connect: uri.replace('tls:', 'tcp:') })
  const [reason, , error] = await next(alpha, 'refused')
  t.equal(reason, 'certificate')
  t.match(String(error), /speaks no TLS/)
})

/** Returns the fingerprint of the certificate at an address. */
function shownAt(uri: string): Promise<string | undefined> {
  return new Promise((resolve) => {
    const socket = connectTls({ host: '127.0.0.1', port: Number(/\d+$/.exec(uri)?.[0]), rejectUnauthorized: false }, () => {
      resolve(socket.getPeerX509Certificate()?.fingerprint256)
      socket.destroy()
    })
  })
}

test('presents a renewed TLS certificate, and keeps its links', { ...slow, skip }, async (t) => {
  const transport = tls(authority.of('alpha'))
  const alpha = nodeOf(t, 'alpha', { listen: 'tls://127.0.0.1:0', transports: { tls: transport } })
  const [uri] = await next(alpha, 'listening')
  const beta = nodeOf(t, 'beta', { connect: uri, ...secured(authority.of('beta')) })
  await beta.ready()
  const before = await shownAt(uri)
  transport.renew(authority.of('alpha'))
  t.notEqual(await shownAt(uri), before)
  await nodeOf(t, 'gamma', { connect: uri, ...secured(authority.of('gamma')) }).ready()
  t.ok(beta.peers().every(({ connected }) => connected))
  t.throws(() => transport.renew(authority.of('beta')), /ERR_OPTION: the new certificate is for "beta", but this host is "alpha"/)
})

test('presents a renewed certificate at wss://', { skip }, async (t) => {
  const { cert, key } = authority.of('alpha')
  const transport = ws({ cert, key })
  const [uri] = await next(nodeOf(t, 'alpha', { listen: 'wss://127.0.0.1:0', transports: { wss: transport } }), 'listening')
  const before = await shownAt(uri)
  const fresh = authority.of('alpha')
  t.throws(() => transport.renew({ cert: fresh.cert, key }), /ERR_OPTION.*key must match cert/)
  const [later] = await next(nodeOf(t, 'beta', { listen: 'wss://127.0.0.1:0', transports: { wss: transport } }), 'listening')
  t.deepEqual([await shownAt(uri), await shownAt(later)], [before, before], 'a refused certificate changes nothing')
  transport.renew({ cert: fresh.cert, key: fresh.key })
  t.notEqual(await shownAt(uri), before)
})

test('rereads certificate files, and keeps the old ones while the new ones do not match', { skip }, (t) => {
  const folder = folderOf(t)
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

test('refuses unusable certificates and keys immediately', { skip }, (t) => {
  const [alpha, beta] = [authority.of('alpha'), authority.of('beta')]
  t.throws(() => tls({ ...alpha, key: beta.key }), /ERR_OPTION.*key must match cert/)
  t.throws(() => tls({ ...alpha, cert: 'alpha.pem' }), /ERR_OPTION.*in PEM/)
  t.throws(() => createNode({ host: 'alpha', connect: 'tls://127.0.0.1:1' }), /tls:\/\/ needs certificates/)
  t.end()
})

test('replaces the Unix socket of a dead host, but neither a live socket nor another file', async (t) => {
  const folder = folderOf(t)
  const [path, file] = [join(folder, 'a.sock'), join(folder, 'file')]
  const { signal } = new AbortController()
  // Node removes a socket on close, so only a killed process leaves one.
  const script = `require('net').createServer().listen(${JSON.stringify(path)}, () => process.kill(process.pid, 'SIGKILL'))`
  const { spawnSync } = await import('node:child_process')
  t.equal(spawnSync(process.execPath, ['-e', script]).signal, 'SIGKILL')
  const listener = await unix().listen(`unix://${path}`, (connection) => connection.destroy())
  t.equal(codeOf(await unix().listen(`unix://${path}`, () => {}).catch((error: unknown) => error)), 'ERR_OPTION')
  ;(await unix().connect(`unix://${path}`, signal)).destroy()
  writeFileSync(file, 'mine')
  t.equal(codeOf(await unix().listen(`unix://${file}`, () => {}).catch((error: unknown) => error)), 'ERR_OPTION')
  listener.close()
  for (const uri of ['unix://a.sock', `unix:///${'a'.repeat(103)}`]) t.throws(() => unix().check?.(uri), /ERR_OPTION/, uri)
  unix().check?.(`unix:///${'a'.repeat(102)}`)
})

/** Connects as a page of this origin. Returns `let in`, or the close code and reason. */
async function pageFrom(uri: string, origin: string, host = ''): Promise<string> {
  const socket = new WebSocket(uri, { origin, ...(host === '' ? {} : { headers: { host } }) })
  const said = Promise.race([
    once(socket, 'message').then(() => 'let in'),
    once(socket, 'close').then(([code, reason]) => `${code} ${String(reason)}`)
  ])
  const how = await said
  socket.terminate()
  return how
}

test('accepts pages from the same address or a listed origin, and refuses all others', async (t) => {
  const node = nodeOf(t, 'node', { listen: 'ws://127.0.0.1:0', transports: { ws: ws({ origins: ['https://example.org'] }) } })
  const [uri] = await next(node, 'listening')
  t.equal(await pageFrom(uri, 'http://127.0.0.1:5173'), 'let in')
  t.equal(await pageFrom(uri, 'http://localhost:5173'), 'let in', 'from this machine by its other name')
  t.equal(await pageFrom(uri, 'https://example.org'), 'let in')
  const refused = next(node, 'refused')
  t.equal(
    await pageFrom(uri, 'https://example.com'),
    '4403 pages of https://example.com may not connect: add the site to origins'
  )
  const [why, , error] = await refused
  t.equal(why, 'right')
  t.match(String(error), /https:\/\/example\.com/)
  t.match(await pageFrom(uri, 'http://rebound.test', 'rebound.test'), /^4403/, 'DNS rebinding')
  t.match(await pageFrom(uri, 'http://127.rebound.test'), /^4403/, 'a name that looks like an address')
  t.match(await pageFrom(uri, 'null'), /^4403/)
})

test('sends a refused page the reason immediately', async (t) => {
  const node = nodeOf(t, 'node', {
    listen: 'ws://127.0.0.1:0',
    transports: {
      ws: ws({
        admit: () => {
          throw new Error('Log in first.')
        }
      })
    }
  })
  const [uri] = await next(node, 'listening')
  const connect = (to: string, signal: AbortSignal): Promise<Connection> => opened(new WebSocket(to), signal, unreached)
  const page = nodeOf(t, 'page', { connect: uri, transports: { ws: { ...ws(), connect } } })
  const [, { error }] = await next(page, 'backoff')
  t.equal(error?.message, 'ERR_RIGHT: Log in first; the session ended, nothing was told.')
})

test('emits a process warning for the first refused page when refused has no listener', async (t) => {
  const node = nodeOf(t, 'node', { listen: 'ws://127.0.0.1:0' })
  const [uri] = await next(node, 'listening')
  const warned = once(process, 'warning') as Promise<[Error]>
  t.match(await pageFrom(uri, 'http://shop.lan'), /^4403/)
  t.match(
    (await warned)[0].message,
    /^node refused 127\.0\.0\.1: ERR_RIGHT: pages of http:\/\/shop\.lan may not connect: add the site to origins/
  )
})

test('grants rights by the user from admit, whatever the host name is', async (t) => {
  const admit = ({ headers }: IncomingMessage): string => {
    const user = /user=(\w+)/.exec(headers.cookie ?? '')?.[1]
    if (user === undefined) throw new Error('log in first')
    return user
  }
  const site = nodeOf(t, 'site', {
    listen: 'ws://127.0.0.1:0',
    transports: { ws: ws({ admit }) },
    authorize: ({ id }) => ({ write: id === 'ann' })
  })
  const [uri] = await next(site, 'listening')
  const visit = (host: string, user: string): GossipNode => {
    const connect = (to: string, signal: AbortSignal): Promise<Connection> =>
      opened(new WebSocket(to, { headers: { cookie: `user=${user}` } }), signal, unreached)
    return nodeOf(t, host, { connect: uri, transports: { ws: { ...ws(), connect } } })
  }
  const [ann, bob] = [visit('page 1', 'ann'), visit('ann', 'bob')]
  await ann.ready()
  ann.store.counter('calls').increment(2)
  await ann.store.settled()
  const refused = new Promise((resolve) => bob.store.once('refused', ({ code }) => resolve(code)))
  bob.store.counter('calls').increment()
  t.equal(await refused, 'right')
  t.deepEqual(
    [site.store.counter('calls').value, site.store.peers().map(({ host, id }) => [host, id]).sort()],
    [2, [['ann', 'bob'], ['page 1', 'ann']]]
  )
})

test('waits for an asynchronous admit before it starts a session', async (t) => {
  const answers: Record<string, () => unknown> = {
    ann: () => 'ann',
    bob: () => false,
    eve: () => {
      throw new Error('log in first')
    }
  }
  const admit = async ({ headers }: IncomingMessage): Promise<unknown> => {
    await ms(20)
    return answers[headers.cookie ?? '']?.()
  }
  const site = nodeOf(t, 'site', { listen: 'ws://127.0.0.1:0', transports: { ws: ws({ admit }) } })
  const [uri] = await next(site, 'listening')
  const visit = async (cookie: string): Promise<string> => {
    const socket = new WebSocket(uri, { headers: { cookie } })
    t.teardown(() => {
      socket.terminate()
    })
    return Promise.race([
      once(socket, 'message').then(() => 'let in'),
      once(socket, 'close').then(([code, reason]) => `${code} ${reason}`)
    ])
  }
  t.deepEqual(await Promise.all(['ann', 'bob', 'eve'].map(visit)), [
    'let in',
    '4403 this page may not connect',
    '4403 log in first'
  ])
})

test('closes promptly when a refused client has already sent data', async (t) => {
  const admit = async (): Promise<never> => {
    await ms(50)
    throw new Error('nobody knows you')
  }
  const site = nodeOf(t, 'site', { listen: 'ws://127.0.0.1:0', transports: { ws: ws({ admit }) } })
  const [uri] = await next(site, 'listening')
  const guest = new WebSocket(uri)
  t.teardown(() => guest.terminate())
  guest.on('open', () => guest.send('a hello, for example'))
  t.deepEqual(
    await Promise.race([
      once(guest, 'close').then(([code, reason]) => [code, String(reason)]),
      ms(deadlineMs, 'never', { ref: false })
    ]),
    [4403, 'nobody knows you']
  )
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

test('limits each client of a local proxy by its own address', async (t) => {
  const node = nodeOf(t, 'node', { listen: 'ws://127.0.0.1:0', limits: { inboundAddressMax: 1 } })
  const [uri] = await next(node, 'listening')
  const join = async (client: string): Promise<unknown> => {
    const socket = new WebSocket(uri, { headers: { 'x-forwarded-for': client } })
    t.teardown(() => {
      socket.terminate()
    })
    const refused = new Promise((resolve) => node.once('refused', (...args) => resolve(args.slice(0, 2))))
    return Promise.race([refused, once(socket, 'message').then(() => 'let in')])
  }
  t.equal(await join('198.51.100.1'), 'let in')
  // Entries from the client come before the proxy's entry.
  t.equal(await join('198.51.100.1, 2001:db8::1'), 'let in')
  t.deepEqual(await join('198.51.100.9, 198.51.100.1'), ['inboundAddressMax', '198.51.100.1'])
  t.equal(await join('no address'), 'let in', 'as from the proxy itself')
  t.deepEqual(await join(''), ['inboundAddressMax', '127.0.0.1'])
})

test("accepts WebSockets at one path of the user's server, which still serves other requests", async (t) => {
  const server = createServer((_, response) => response.end('mine')).listen(0, '127.0.0.1')
  t.teardown(() => server.close())
  await once(server, 'listening')
  const uri = `ws://127.0.0.1:${(server.address() as AddressInfo).port}/gossip`
  const node = nodeOf(t, 'node', { listen: uri, transports: { ws: ws({ server }) } })
  await next(node, 'listening')
  const other = nodeOf(t, 'other', { connect: uri })
  await other.ready()
  t.deepEqual(node.peers().map(({ host }) => host), ['other'])
  t.equal(await (await fetch(uri.replace('ws:', 'http:'))).text(), 'mine')
  await Promise.all([other.close(), node.close()])
  t.equal(server.listenerCount('upgrade'), 0)
})

test('refuses an invalid WebSocket address, and wss:// without a certificate', async (t) => {
  t.throws(() => nodeOf(t, 'a', { connect: 'ws://' }), /ERR_OPTION.*wss:\/\/example\.org\/gossip/)
  t.match(
    String(await ws().listen('wss://127.0.0.1:0', () => {}).catch((error: unknown) => error)),
    /ERR_OPTION.*without a certificate/
  )
  const web = createServer().listen(0, '127.0.0.1')
  t.teardown(() => web.close())
  await once(web, 'listening')
  const error: unknown = await ws().connect(`ws://127.0.0.1:${(web.address() as AddressInfo).port}`, AbortSignal.timeout(1_000))
    .catch((error: unknown) => error)
  t.equal(codeOf(error), 'ERR_RESET')
})

for (const [scheme, { listen, of, skip = false }] of Object.entries(carriers)) {
  test(`follows the pull-stream protocol over ${scheme}://`, { ...slow, skip }, async (t) => {
    const bytes = new Uint8Array(1)
    let accept: (far: Connection) => void = () => {}
    const listener = await of('left').listen(listen(t), (far) => accept(far))
    t.teardown(() => listener.close())
    const transport = of('right')
    const make = async (): Promise<DuplexSubject> => {
      const accepted = new Promise<Connection>((resolve) => {
        accept = resolve
      })
      const near = await transport.connect(listener.uri, AbortSignal.timeout(deadlineMs))
      const far = await accepted
      // The peer sends nothing, and reads everything.
      far.sink((abort, cb) => {
        if (abort) cb(abort)
      })
      pull(far.source, pull.drain(() => {}, () => {}))
      return {
        duplex: near,
        settle: () =>
          new Promise((resolve) => {
            setImmediate(resolve)
          }),
        close: () => {
          for (const one of [near, far]) one.destroy()
        }
      }
    }
    t.deepEqual(await duplexFaults(make, { halfOpen: true, item: () => bytes, items: 100_000 }), [])
  })
}

test('applies backpressure when a WebSocket is not read', async (t) => {
  const accepted = deferred<WebSocket>()
  const near = duplexOf(new WebSocket(`ws://127.0.0.1:${await served(t, {}, accepted.resolve)}`))
  const far = duplexOf(await accepted.promise)
  let written = 0
  near.sink((abort, cb) => {
    if (abort) return cb(abort)
    written += 1
    setImmediate(() => cb(null, new Uint8Array(65_536)))
  })
  let before = -1
  await until('the writer waits', () => {
    const isStill = before === written && written > 0
    before = written
    return isStill
  })
  t.ok(written < 1_000, `${written} × 64 KiB were taken`)
  far.destroy()
})
