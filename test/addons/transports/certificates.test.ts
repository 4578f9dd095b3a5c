/**
 * Tests how tls:// and wss:// refuse and renew certificates.
 */
import { X509Certificate } from 'node:crypto'
import { connect as connectTls } from 'node:tls'
import test from 'tape'
import { createNode, tls, ws, type NodeOptions, type TlsOptions } from '../../../addons/entries/node.js'
import { authority } from '../../support/carriers.js'
import { Authority, skip } from '../../support/certificates.js'
import { next, nodeOf } from '../../support/nodes.js'
import { codeOf } from '../../support/stores.js'
import { slow } from '../../support/slow.js'
import { warns } from '../../support/unheard.js'

/** The node options for `tls://`. */
function secured(options: TlsOptions): Partial<NodeOptions> {
  return { transports: { tls: tls(options) } }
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

test('presents a renewed certificate at tls://, unless it is of another host', { ...slow, skip }, async (t) => {
  const [first, fresh] = [authority.of('alpha'), authority.of('alpha')]
  const transport = tls(first)
  const listen = async (): Promise<string> => {
    const listener = await transport.listen('tls://127.0.0.1:0', (connection) => connection.destroy())
    t.teardown(() => listener.close())
    return listener.uri
  }
  const uri = await listen()
  transport.renew(fresh)
  t.throws(() => transport.renew(authority.of('beta')), /ERR_OPTION/)
  const { fingerprint256 } = new X509Certificate(fresh.cert)
  t.deepEqual([await shownAt(uri), await shownAt(await listen())], [fingerprint256, fingerprint256])
})

test('presents a renewed certificate at wss://', { ...slow, skip }, async (t) => {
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

test('refuses unusable certificates and keys immediately', { skip }, (t) => {
  const [alpha, beta] = [authority.of('alpha'), authority.of('beta')]
  t.throws(() => tls({ ...alpha, key: beta.key }), /ERR_OPTION.*key must match cert/)
  t.throws(() => tls({ ...alpha, cert: 'alpha.pem' }), /ERR_OPTION.*in PEM/)
  t.throws(() => createNode({ host: 'alpha', connect: 'tls://127.0.0.1:1' }), /tls:\/\/ needs certificates/)
  t.end()
})

warns('renew of ws leaves out the authority', /renew.*\bca\b/, () => {
  ws({ ca: 'former' }).renew({ ca: undefined })
  ws({ ca: 'former' }).renew({})
})

for (const name of ['cert', 'key'] as const) {
  warns(`renew of ws leaves out ${name} twice`, new RegExp(`renew.*${name}`), () => {
    const transport = ws({ cert: 'former', [name]: 'former', ca: 'former' })
    transport.renew({})
    transport.renew({})
  })
}
