/**
 * Tests what a node says when it dials a listener with another scheme.
 */
import test from 'tape'
import { tls, ws } from '../../../addons/entries/node.js'
import { Authority, skip } from '../../support/certificates.js'
import { next, nodeOf } from '../../support/nodes.js'
import { slow } from '../../support/slow.js'

const causes = [
  ['wss', 'ws', /without TLS.*ws:\/\//],
  ['wss', 'tcp', /without TLS/],
  ['wss', 'tls', /use tls:\/\//],
  ['tls', 'tcp', /without TLS.*tcp:\/\//],
  ['tls', 'ws', /without TLS/],
  ['tls', 'wss', /speaks HTTP/],
  ['ws', 'tcp', /use tcp:\/\//],
  ['ws', 'wss', /expects TLS/],
  ['ws', 'tls', /expects TLS/],
  ['tcp', 'ws', /speaks HTTP/],
  ['tcp', 'tls', /expects TLS/],
  ['tcp', 'wss', /expects TLS/]
] as const

test('names the cause when the scheme is not that of the listener', { ...slow, skip }, async (t) => {
  const authority = new Authority()
  const [alpha, beta] = [authority.of('alpha', { address: '127.0.0.1' }), authority.of('beta')]
  for (const [dialled, listening, why] of causes) {
    const listener = nodeOf(t, 'alpha', { listen: `${listening}://127.0.0.1:0`, transports: { tls: tls(alpha), wss: ws(alpha) } })
    const [uri] = await next(listener.on('refused', () => {}), 'listening')
    const node = nodeOf(t, 'beta', { connect: uri.replace(listening, dialled), transports: { tls: tls(beta), wss: ws(beta) } })
    await next(node.on('backoff', () => {}), 'backoff')
    t.match(String(await node.ready({ timeoutMs: 1 }).catch(String)), why, `${dialled} to ${listening}`)
    await Promise.all([node.close(), listener.close()])
  }
})
