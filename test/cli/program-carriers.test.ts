/**
 * Tests the program over TLS, and with WebSocket sessions of pages at its HTTP port.
 */
import { execFileSync } from 'node:child_process'
import { appendFileSync } from 'node:fs'
import { createServer, request, type IncomingMessage } from 'node:http'
import { connect, type AddressInfo } from 'node:net'
import { join } from 'node:path'
import test from 'tape'
import { WebSocket } from 'ws'
import { once } from 'node:events'
import { createNode } from '../../addons/entries/node.js'
import { blockWith } from '../docs/pages.js'
import { hosted, holds, run, says } from '../support/built.js'
import { Authority, skip } from '../support/certificates.js'
import { freePorts } from '../support/fleet.js'
import { next, nodeOf } from '../support/nodes.js'
import { ask, served } from '../support/requests.js'

/** The flags for the certificate of a host. */
function flagsOf(authority: Authority, host: string, days = 365): string[] {
  authority.of(host, { days })
  const at = (file: string): string => join(authority.folder, file)
  return ['--tls-cert', at(`${host}.pem`), '--tls-key', at(`${host}.key`), '--tls-ca', at('ca.pem')]
}

test('counts together over TLS, and logs at both ends why a foreign certificate is refused', { skip }, async (t) => {
  const [ours, theirs] = [new Authority(), new Authority()]
  const alpha = await hosted(t, 'alpha', '--listen', 'tls://127.0.0.1:0', ...flagsOf(ours, 'alpha'))
  const [, uri = ''] = await alpha.says(/ listens at (tls:\S+)/)
  await hosted(t, 'beta', '--connect', uri, ...flagsOf(ours, 'beta'))
  await says(t, ['counter', 'incr', 'calls', '2', '--host', 'alpha'])
  await says(t, ['counter', 'incr', 'calls', '3', '--host', 'beta'])
  for (const host of ['alpha', 'beta']) await holds(t, host, '/counters/calls', 5)
  const mallory = await hosted(t, 'mallory', '--connect', uri, ...flagsOf(theirs, 'mallory'))
  await Promise.all([alpha.says(/refused .*certificate/), mallory.says(/certificate/)])
  t.pass('both say why')
})

test('reports the first certificate expiry in the metrics, and in the log two weeks before', { skip }, async (t) => {
  const authority = new Authority()
  const expiryOf = async (port: number): Promise<number> => {
    const { body } = await ask(port, '/metrics')
    return Number(/^pull_gossip_certificate_expires_seconds\{.*\} (\S+)$/m.exec(body)?.[1]) - Date.now() / 1_000
  }
  const daySeconds = 86_400
  const [late, early, odd] = [flagsOf(authority, 'late'), flagsOf(authority, 'early', 10), flagsOf(authority, 'odd')]
  const one = await served(t, 'late', ...late)
  t.ok(Math.abs(await expiryOf(one.port) - 365 * daySeconds) < daySeconds)
  const other = await served(t, 'early', ...early)
  t.ok(Math.abs(await expiryOf(other.port) - 10 * daySeconds) < daySeconds)
  await other.host.says(/the certificate in \S+early\.pem expires at 20\S+: put a new one in its place/)
  // OpenSSL skips an authority that it cannot read.
  appendFileSync(join(authority.folder, 'ca.pem'), '-----BEGIN CERTIFICATE-----\nbm9uZQ==\n-----END CERTIFICATE-----\n')
  t.ok(
    Math.abs(await expiryOf((await served(t, 'odd', ...odd)).port) - 365 * daySeconds) < daySeconds,
    'also with an unreadable authority'
  )
  t.notOk(one.host.out.includes('expires'), 'no warning for a certificate that is valid for a year')
  const { body } = await ask((await served(t, 'plain')).port, '/metrics')
  t.notOk(/^pull_gossip_certificate_expires_seconds/m.test(body), 'without a certificate there is no such figure')
})

test('refuses to start when certificates are missing', async (t) => {
  const cases: [string[], RegExp][] = [
    [['--connect', 'tls://ann:hunter2@127.0.0.1:1'], /tls:\/\/\*+@127\.0\.0\.1:1 needs/],
    [['--connect', 'tls://127.0.0.1:1'], /tls:\/\/127\.0\.0\.1:1 needs --tls-cert, --tls-key and --tls-ca/],
    [['--tls-cert', 'a.pem'], /cannot read the file of --tls-cert/],
    [['--tls-cert', '/dev/null'], /must be used together/]
  ]
  for (const [flags, message] of cases) {
    const { code, err } = await run(['host', '--host', 'a', ...flags])
    t.equal(code, 2, err)
    t.match(err, message)
  }
})

test('accepts pages as peers at the HTTP port, under the access rules of HTTP', async (t) => {
  const host = await hosted(t, 'web', '--http', '0', '--http-write', '--http-token', 'open-sesame')
  const [, url = ''] = await host.says(/page is (http:\S+)/)
  const uri = `${url.replace('http:', 'ws:')}/gossip`
  const page = nodeOf(t, 'page', { connect: `${uri}?token=open-sesame` })
  page.store.counter('calls').increment(4)
  await page.ready()
  await holds(t, 'web', '/counters/calls', 4)
  const stranger = createNode({ host: 'stranger', connect: uri })
  const [, { error }] = await next(stranger, 'backoff')
  t.match(String(error), /a bearer token is needed/)
  await stranger.close()
  const foreign = new WebSocket(`${uri}?token=open-sesame`, { origin: 'https://example.org' })
  const [code, reason] = await once(foreign, 'close') as [number, Buffer]
  t.deepEqual([code, String(reason)], [4403, 'pages of https://example.org have no access; --http-origin lets them in.'])
  const elsewhere = new WebSocket(uri.replace('/gossip', '/other'))
  const [failure] = await once(elsewhere, 'error') as [Error]
  t.match(failure.message, /404/)
})

test('counts a POST that offers an upgrade to HTTP/2, as Java and curl --http2 send it', async (t) => {
  const { port } = await served(t, 'web', '--http-write')
  const headers = {
    connection: 'Upgrade, HTTP2-Settings',
    upgrade: 'h2c',
    'http2-settings': '',
    'content-type': 'application/json'
  }
  const post = request({ host: '127.0.0.1', port, method: 'POST', path: '/counters/calls', headers, agent: false })
  const [response] = await once(post.end('{"increment":3}'), 'response') as [IncomingMessage]
  t.equal(response.resume().statusCode, 200)
  await holds(t, 'web', '/counters/calls', 3)
})

test('accepts pages of other origins only with --http-origin', async (t) => {
  const host = await hosted(
    t,
    'web',
    '--http',
    '0',
    '--http-write',
    '--http-origin',
    'http://localhost:5173/',
    '--http-origin',
    'https://App.example:443'
  )
  const [, url = ''] = await host.says(/page is (http:\S+)/)
  const uri = `${url.replace('http:', 'ws:')}/gossip`
  const isLetIn = async (headers: Record<string, string>): Promise<boolean> => {
    const socket = new WebSocket(uri, { headers })
    const isIn = await Promise.race([once(socket, 'message').then(() => true), once(socket, 'close').then(() => false)])
    socket.terminate()
    return isIn
  }
  t.ok(await isLetIn({ origin: 'http://localhost:5173', 'sec-fetch-site': 'same-site' }))
  t.ok(await isLetIn({ origin: 'https://app.example', 'sec-fetch-site': 'cross-site' }))
  for (const origin of [
    'http://localhost:5174',
    'https://localhost:5173',
    'http://localhost',
    'http://app.example',
    'https://app.example.org',
    'null'
  ]) t.notOk(await isLetIn({ origin }), origin)
  await host.says(/refused 127\.0\.0\.1: ERR_RIGHT: pages of http:\/\/localhost:5174 have no access; --http-origin lets them in/)
  t.notOk(await isLetIn({ origin: 'http://localhost:5173', host: 'evil.example' }), 'DNS rebinding is refused')
  t.equal(
    (await fetch(`${url}/stats`, { headers: { origin: 'http://localhost:5173' } })).status,
    403,
    'requests for values stay with the own page'
  )
})

test("accepts pages through a dev server's proxy, configured as in docs/addons/client.md", async (t) => {
  const host = await hosted(t, 'web', '--http', '0', '--http-write')
  const [, port = ''] = await host.says(/page is http:\S+:(\d+)/)
  const code = blockWith('docs/addons/client.md', 'proxy:')
  const { default: config } = await import(`data:text/javascript,${encodeURIComponent(code)}`) as {
    default: { server: { proxy: Record<string, { target: string; ws: boolean; changeOrigin?: boolean }> } }
  }
  // Mimics Vite: it forwards `Host` and `Origin` unchanged, unless `changeOrigin` replaces `Host`.
  const site = createServer().on('upgrade', ({ url = '', headers }, socket) => {
    const { target = '', ws = false, changeOrigin = false } = config.server.proxy[url] ?? {}
    if (!ws) return void socket.destroy()
    const passed = { ...headers, ...(changeOrigin ? { host: new URL(target).host } : {}) }
    const behind = connect(Number(port), '127.0.0.1')
    behind.write(
      `GET ${url} HTTP/1.1\r\n${Object.entries(passed).map(([name, value]) => `${name}: ${String(value)}\r\n`).join('')}\r\n`
    )
    socket.on('error', () => behind.destroy()).pipe(behind).on('error', () => socket.destroy()).pipe(socket)
  })
  await new Promise<void>((resolve) => {
    site.listen(0, '127.0.0.1', resolve)
  })
  t.teardown(() => site.close())
  const own = `localhost:${(site.address() as AddressInfo).port}`
  const page = new WebSocket(`ws://${own}/gossip`, { origin: `http://${own}` })
  const heard = await Promise.race([once(page, 'message'), once(page, 'close')])
  t.match(String(heard[0]), /"h":"web"/)
  page.terminate()
})

test('refuses to start with an invalid --http-origin', async (t) => {
  for (const origin of ['*', 'null', 'localhost:5173', 'http://localhost:5173/app', 'http://', 'file:///']) {
    const { code, err } = await run(['host', '--host', 'a', '--http', '0', '--http-write', '--http-origin', origin])
    t.equal(code, 2, err)
    t.match(err, /--http-origin takes the origin of a page, like http:\/\/localhost:5173, not "/)
  }
  const { code, err } = await run(['host', '--host', 'a', '--http', '0', '--http-origin', 'http://localhost:5173'])
  t.deepEqual([code, /--http-origin means nothing without --http and --http-write/.test(err)], [2, true], err)
})

test('refuses pages without --http-write', async (t) => {
  const host = await hosted(t, 'reader', '--http', '0')
  const [, url = ''] = await host.says(/page is (http:\S+)/)
  t.match(await (await fetch(`${url}/gossip`)).text(), /--http-write/)
  const socket = new WebSocket(`${url.replace('http:', 'ws:')}/gossip`)
  await once(socket, 'error')
  t.pass('it is refused')
})

test('logs a wrong authority for a name with several addresses, and tcp:// dialled at a TLS port', { skip }, async (t) => {
  const [ours, theirs] = [new Authority(), new Authority()]
  const alpha = await hosted(t, 'alpha', '--listen', 'tls://localhost:0', ...flagsOf(ours, 'alpha'))
  const [, port = ''] = await alpha.says(/ listens at tls:.*:(\d+)/)
  const other = await hosted(t, 'other', '--connect', `tls://localhost:${port}`, ...flagsOf(theirs, 'other'))
  await other.says(/no link to tls:\/\/localhost:\d+: ERR_CERTIFICATE: the certificate at \S+ is signed by another authority/)
  const plain = await hosted(t, 'plain', '--connect', `tcp://localhost:${port}`)
  await plain.says(
    /no link to tcp:\/\/localhost:\d+: whoever answers there closes the connection without a word; .*a host that listens at tls:\/\//
  )
  t.match((await run(['health', '--host', 'plain'])).out, /disconnected since \S+: whoever answers there closes/)
})

test('reports unusable certificates at the start', { skip }, async (t) => {
  const [ours, theirs] = [new Authority(), new Authority()]
  const flags = flagsOf(ours, 'alpha')
  theirs.of('beta')
  const foreign = join(theirs.folder, 'ca.pem')
  const odd = await hosted(t, 'odd', '--listen', 'tcp://127.0.0.1:0', ...flagsOf(ours, 'odd'))
  await odd.says(/the certificate in \S+odd.pem is not used, and nothing is encrypted/)
  const alpha = await hosted(t, 'alpha', '--listen', 'tls://127.0.0.1:0', ...flags.slice(0, 4), '--tls-ca', foreign)
  await alpha.says(/no authority in \S+ca.pem signed the certificate in \S+alpha.pem/)
  const locked = join(ours.folder, 'locked.key')
  execFileSync('openssl', ['pkey', '-in', join(ours.folder, 'alpha.key'), '-aes256', '-passout', 'pass:word', '-out', locked])
  const wrong: [string[], RegExp][] = [
    [
      ['--listen', 'wss://127.0.0.1:0', '--tls-cert', join(ours.folder, 'alpha.pem'), '--tls-key', locked],
      /locked.key has a passphrase; `openssl pkey -in/
    ],
    [
      ['--tls-cert', join(ours.folder, 'alpha.key'), '--tls-key', join(ours.folder, 'alpha.pem')],
      /there is no certificate in PEM in \S+alpha.key\./
    ],
    [['--tls-cert', join(ours.folder, 'alpha.pem'), '--tls-key', foreign], /there is no private key in PEM in \S+ca.pem\./],
    [['--listen', 'wss://127.0.0.1:0'], /wss:\/\/127.0.0.1:0 needs --tls-cert and --tls-key/]
  ]
  for (const [given, why] of wrong) {
    const { code, err } = await run(['host', '--host', 'wrong', ...given])
    t.deepEqual([code, why.test(err)], [2, true], err)
  }
})

test('never shows the token of a dialled address, connected or not', async (t) => {
  const hub = await hosted(t, 'hub', '--http', '127.0.0.1:0', '--http-write', '--http-token', 'open-sesame')
  const [, address = ''] = await hub.says(/its page is http:\/\/(\S+)/)
  const [port = 0] = await freePorts(1)
  const other = await hosted(
    t,
    'other',
    '--http',
    '127.0.0.1:0',
    '--connect',
    `ws://${address}/gossip?token=open-sesame`,
    '--connect',
    `ws://any:open-sesame@127.0.0.1:${port}/?x=1&access_token=open-sesame`
  )
  const [, url = ''] = await other.says(/its page is (http:\/\/\S+)/)
  await other.says(/connected to hub/)
  await other.says(/no link to ws:\/\/127\.0\.0\.1:\d+\/:/)
  const shown = await Promise.all(
    ['peers', 'health', 'metrics', 'state'].map(async (path) => (await fetch(`${url}/${path}`)).text())
  )
  t.match(shown.join(''), /\/gossip"/)
  t.doesNotMatch([...shown, other.out].join(''), /open-sesame/)
})
