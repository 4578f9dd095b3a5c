/**
 * Tests that the TLS transport names the fault of an unusual certificate.
 */
import { connect } from 'node:tls'
import test, { type Test } from 'tape'
import { tls, type TlsOptions } from '../../../addons/entries/node.js'
import { authority } from '../../support/carriers.js'
import { skip } from '../../support/certificates.js'
import { deadlineMs } from '../../support/deadline.js'
import { deferred } from '../../support/loopback.js'
import { slow } from '../../support/slow.js'

/** Connects a plain TLS client. Returns the listener's error, or the host that it accepted. */
async function verdict(t: Test, own: TlsOptions, client: Partial<TlsOptions>): Promise<string> {
  const { promise, resolve } = deferred<string>()
  const listener = await tls(own).listen(
    'tls://127.0.0.1:0',
    ({ host = '' }) => resolve(host),
    (_, error) => resolve(error.message)
  )
  const { cert, key } = client as { cert?: Buffer; key?: Buffer }
  const socket = connect({ host: '127.0.0.1', port: Number(new URL(listener.uri).port), cert, key, rejectUnauthorized: false })
  socket.on('error', () => {})
  t.teardown(() => {
    socket.destroy()
    listener.close()
  })
  return promise
}

test('asks for the root certificate when ca has only an intermediate authority', { ...slow, skip }, async (t) => {
  const middle = authority.of('middle', { extension: 'basicConstraints=critical,CA:TRUE' })
  const [alpha, beta] = [authority.of('alpha', { signer: 'middle' }), authority.of('beta', { signer: 'middle' })]
  t.match(await verdict(t, alpha, beta), /intermediate authority: add the root certificate to ca/)
  t.equal(await verdict(t, { ...alpha, ca: [middle.cert, middle.ca] }, beta), 'beta')
  t.match(await verdict(t, alpha, {}), /is missing/, 'a client without a certificate')
})

test('names extendedKeyUsage at both ends when a certificate is for servers only', { ...slow, skip }, async (t) => {
  const server = authority.of('beta', { extension: 'extendedKeyUsage=serverAuth' })
  const both = authority.of('alpha', { extension: 'extendedKeyUsage=serverAuth,clientAuth' })
  t.match(await verdict(t, both, server), /both serverAuth and clientAuth/)
  const listener = await tls(both).listen('tls://127.0.0.1:0', (connection) => connection.sink((abort, cb) => cb(abort || true)))
  t.teardown(() => listener.close())
  const dial = (own: TlsOptions): Promise<unknown> =>
    tls(own).connect(listener.uri, AbortSignal.timeout(deadlineMs))
      .then((connection) => {
        connection.destroy()
        return connection.host
      }, String)
  t.match(String(await dial(server)), /ERR_CERTIFICATE: the certificate of this host cannot dial.*clientAuth/)
  t.equal(await dial(both), 'alpha')
})

test('refuses a certificate with an empty subject', { ...slow, skip }, async (t) => {
  const nameless = authority.of('nameless', { subject: '/', address: '127.0.0.1' })
  t.match(await verdict(t, authority.of('alpha'), nameless), /names no host/)
  t.throws(() => tls(nameless), /ERR_OPTION.*names no host/)
})
