/**
 * Converts certificates and keys, as people save them, to the PEM that Node's TLS reads.
 *
 * Windows exports DER, and its shell writes UTF-16. Environment variables often hold `\n` for a
 * line break, and text from YAML or source code may be indented.
 */
import { decodeText } from '../../lib/base/decode-text.js'
import { crypto } from './lazy-builtins.js'

/** Returns PEM. Returns the bytes unchanged if they hold no certificate or key in a known form. */
export function pemOf(given: string | Uint8Array): Buffer {
  const bytes = Buffer.from(given)
  const text = decodeText(bytes)
  if (text.includes('-----BEGIN ')) return Buffer.from(text.replace(/(\\r)?\\n/g, '\n').replace(blocks, relined))
  return fromDer(bytes) ?? fromDer(Buffer.from(text, 'base64')) ?? bytes
}

/** Whether PEM has a certificate. Node ignores authorities without one, and then trusts no peer. */
export function hasCertificate(pem: Buffer): boolean {
  return pem.includes('CERTIFICATE-----')
}

/** Says what is wrong with an option `ca` that has no certificate. */
export function noAuthority(ca: Buffer | undefined): string {
  return `ca (--tls-ca) of this host holds no certificate in PEM or DER${adviceOn(ca)}`
}

/** Returns how to convert a container of certificates, or an empty text for anything else. */
export function adviceOn(given: unknown): string {
  if (typeof given !== 'string' && !(given instanceof Uint8Array)) return ''
  const bytes = Buffer.from(given)
  const head = bytes.subarray(0, 32).toString('hex')
  // The version 3 and the object identifier of `data`; the object identifier of `signedData`.
  if (/^30.{2,8}02010330.{2,8}06092a864886f70d010701/.test(head)) {
    return ' (PKCS #12 must be converted: `openssl pkcs12 -nodes -in FILE -out NEW`)'
  }
  const form = head.includes('06092a864886f70d010702') ? ' -inform der' : bytes.includes('BEGIN PKCS7') ? '' : null
  return form === null ? '' : ` (PKCS #7 must be converted: \`openssl pkcs7 -print_certs${form} -in FILE -out NEW\`)`
}

/** Blocks with headers, which only keys with a passphrase have, do not match. */
const blocks = /(-----BEGIN [A-Z0-9 ]+-----)([A-Za-z0-9+/=\s]+)(-----END [A-Z0-9 ]+-----)/g

function relined(_: string, begin: string, body: string, end: string): string {
  return ['', begin, ...body.replace(/\s/g, '').match(/.{1,64}/g) ?? [], end, ''].join('\n')
}

function fromDer(der: Buffer): Buffer | null {
  // DER begins with the tag of a sequence.
  if (der[0] !== 0x30) return null
  const { X509Certificate, createPrivateKey } = crypto()
  const keyReaders = (['pkcs8', 'pkcs1', 'sec1'] as const).map((type) => () => {
    return createPrivateKey({ key: der, format: 'der', type }).export({ type: 'pkcs8', format: 'pem' })
  })
  for (const read of [() => new X509Certificate(der).toString(), ...keyReaders]) {
    try {
      return Buffer.from(read())
    } catch {
      // The next reader may know the form.
    }
  }
  return null
}
