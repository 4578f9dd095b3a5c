/**
 * Tests certificates and keys in the forms in which people save them.
 */
import { execFileSync } from 'node:child_process'
import { createPrivateKey, X509Certificate } from 'node:crypto'
import test from 'tape'
import { tls, ws, type Pem } from '../../../addons/entries/node.js'
import { Authority, skip } from '../../support/certificates.js'
import { slow } from '../../support/slow.js'
import { next, nodeOf } from '../../support/nodes.js'

const authority = new Authority()

function derOf(pem: string): Buffer {
  return pem.includes('KEY') ? createPrivateKey(pem).export({ type: 'sec1', format: 'der' }) : new X509Certificate(pem).raw
}

const forms: Record<string, (pem: string) => Pem> = {
  'DER': derOf,
  'DER in Base64': (pem) => derOf(pem).toString('base64'),
  'UTF-16 with CRLF': (pem) => Buffer.from(`\ufeff${pem.replaceAll('\n', '\r\n')}`, 'utf16le'),
  'UTF-16, big-endian': (pem) => Buffer.from(`\ufeff${pem}`, 'utf16le').swap16(),
  'UTF-8 with a byte order mark': (pem) => `\ufeff${pem}`,
  'escaped line breaks': (pem) => pem.replaceAll('\n', '\\n'),
  'one line': (pem) => pem.replaceAll('\n', ' '),
  'indented': (pem) => pem.replace(/^/gm, '    ')
}

test('links over tls:// and wss:// when the files are in DER, UTF-16 or reflowed', { ...slow, skip }, async (t) => {
  const [alpha, beta] = [authority.of('alpha', { address: '127.0.0.1' }), authority.of('beta')]
  for (const [form, write] of Object.entries(forms)) {
    const transportsOf = ({ cert, key, ca }: typeof alpha) => {
      const files = { cert: write(String(cert)), key: write(String(key)), ca: write(String(ca)) }
      return { tls: tls(files), wss: ws(files) }
    }
    for (const scheme of ['tls', 'wss']) {
      const listener = nodeOf(t, 'alpha', { listen: `${scheme}://127.0.0.1:0`, transports: transportsOf(alpha) })
      const [connect] = await next(listener, 'listening')
      const [host] = await next(nodeOf(t, 'beta', { connect, transports: transportsOf(beta) }), 'connect')
      t.equal(host, 'alpha', `${scheme}: ${form}`)
    }
  }
})

test('names the format when a certificate or an authority is unreadable', { ...slow, skip }, async (t) => {
  const alpha = authority.of('alpha', { address: '127.0.0.1' })
  const openssl = (line: string): Buffer => execFileSync('openssl', line.split(' '), { cwd: authority.folder })
  const pkcs12 = openssl('pkcs12 -export -in alpha.pem -inkey alpha.key -passout pass:')
  t.throws(() => tls({ ...alpha, cert: pkcs12 }), /ERR_OPTION.*openssl pkcs12/)
  const unreadable = [
    ['ca.pem', /holds no certificate/],
    [openssl('crl2pkcs7 -nocrl -certfile ca.pem -outform der'), /pkcs7/]
  ] as const
  for (const [scheme, make] of [['tls', tls], ['wss', ws]] as const) {
    const listener = nodeOf(t, 'alpha', { listen: `${scheme}://127.0.0.1:0`, transports: { [scheme]: make(alpha) } })
    const [uri] = await next(listener.on('refused', () => {}), 'listening')
    for (const [ca, why] of unreadable) {
      t.match(String(await make({ ...alpha, ca }).connect(uri, new AbortController().signal).catch(String)), why)
    }
  }
})
