/**
 * Reads and checks the certificate files for `tls://` and `wss://`.
 */
import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { adviceOn, hasCertificate, pemOf } from '../../addons/transports/pem.js'
import { maskedAddress } from '../../lib/base/redact-address.js'
import { tls } from '../../addons/transports/tls.js'
import type { SecuredTransport } from '../../lib/transport/transport.js'
import { ws, type WebSocketOptions } from '../../addons/transports/ws.js'
import { exits, Failure, unreadable } from '../common/exit-codes.js'

export type CertificateFlags = { listen?: string[]; connect?: string[]; tlsCert?: string; tlsKey?: string; tlsCa?: string }

/** The contents of the files. */
type Pems = { cert: Buffer | undefined; key: Buffer | undefined; ca: Buffer | undefined }

type Admitted = Pick<WebSocketOptions, 'origins' | 'clients' | 'isProxy'>

type Secured = Record<string, SecuredTransport<{ cert: Buffer; key: Buffer; ca: Buffer }>>

/** A host's certificates. The running host rereads their files, so a renewal needs no restart. */
export class Certificates {
  /** The transports for which the flags provide certificates. */
  readonly transports: Secured
  private pems: Pems

  /**
   * @param admitted says who may connect at `wss://`
   * @throws Failure if a file is missing or unreadable.
   */
  constructor(private readonly flags: CertificateFlags, admitted: Admitted = {}) {
    this.pems = readAll(flags)
    this.transports = securedBy(flags, this.pems, admitted)
  }

  /** Reads when the first certificate expires. */
  expiry(): Expiry | null {
    return firstExpiry(this.flags)
  }

  /**
   * Rereads the files, and uses them for new connections. Returns whether a file has changed.
   *
   * @throws if the new certificates are unusable. The previous ones then stay in use.
   */
  renew(): boolean {
    const pems = readAll(this.flags)
    if (Object.entries(pems).every(([name, pem]) => String(pem) === String(this.pems[name as keyof Pems]))) return false
    securedBy(this.flags, pems)
    for (const transport of Object.values(this.transports)) transport.renew(pems as { cert: Buffer; key: Buffer; ca: Buffer })
    this.pems = pems
    return true
  }
}

function usage(message: string): Failure {
  return new Failure(message, exits.usage)
}

function readAll({ tlsCert, tlsKey, tlsCa }: CertificateFlags): Pems {
  return { cert: read('--tls-cert', tlsCert), key: read('--tls-key', tlsKey), ca: read('--tls-ca', tlsCa) }
}

function securedBy(
  { listen = [], connect = [], tlsCert, tlsKey }: CertificateFlags,
  { cert, key, ca }: Pems,
  admitted: Admitted = {}
): Secured {
  if ((cert === undefined) !== (key === undefined)) throw usage('--tls-cert and --tls-key must be used together.')
  if (key?.includes('ENCRYPTED') === true) {
    throw usage(`the key in ${tlsKey} has a passphrase; \`openssl pkey -in ${tlsKey} -out NEW\` writes it without one.`)
  }
  for (const [file, pem, what] of [[tlsCert, cert, 'CERTIFICATE'], [tlsKey, key, 'PRIVATE KEY']] as const) {
    if (pem?.includes(`${what}-----`) === false)
      throw usage(`there is no ${what.toLowerCase()} in PEM in ${file}${adviceOn(pem)}.`)
  }
  const wssAddress = listen.find((address) => /^\s*wss:/i.test(address))
  if (wssAddress !== undefined && cert === undefined) {
    throw usage(`${maskedAddress(wssAddress)} needs --tls-cert and --tls-key; or listen at ws:// behind a proxy that has them.`)
  }
  if (cert !== undefined && key !== undefined && ca !== undefined) {
    return { tls: tls({ cert, key, ca }), wss: ws({ ...admitted, cert, key, ca }) }
  }
  const tlsAddress = [...listen, ...connect].find((address) => /(^|\|)\s*tls:/i.test(address))
  if (tlsAddress !== undefined) throw usage(`${maskedAddress(tlsAddress)} needs --tls-cert, --tls-key and --tls-ca.`)
  return cert === undefined && ca === undefined ? {} : { wss: ws({ ...admitted, cert, key, ca }) }
}

/** A certificate's file, and its expiry in milliseconds since 1970. */
export type Expiry = { file: string; at: number }

/** Returns warnings about probable mistakes in the certificates. The host starts anyway. */
export function mistakesIn({ listen = [], connect = [], tlsCert, tlsCa }: CertificateFlags): string[] {
  const uses = (scheme: RegExp): boolean => [...listen, ...connect].some((address) => scheme.test(address))
  const ca = read('--tls-ca', tlsCa)
  if (ca !== undefined && !hasCertificate(ca))
    return [`there is no certificate in PEM or DER in ${tlsCa}${adviceOn(ca)}: no peer is trusted`]
  if (tlsCert === undefined) return []
  if (!uses(/(^|\|)\s*(tls|wss):/i)) {
    return [`the certificate in ${tlsCert} is not used, and nothing is encrypted: no address begins with tls:// or wss://`]
  }
  // The authority signs the last certificate of the chain.
  const last = certificatesIn(read('--tls-cert', tlsCert)).at(-1)
  const isSigned = last === undefined || certificatesIn(ca)
    .some((one) => one.raw.equals(last.raw) || (last.checkIssued(one) && last.verify(one.publicKey)))
  if (isSigned || !uses(/(^|\|)\s*tls:/i)) return []
  return [`no authority in ${tlsCa} signed the certificate in ${tlsCert}: hosts with the same authorities refuse this host`]
}

/**
 * Returns the earlier expiry of the host's certificate and the authority's, or null if none exists.
 */
export function firstExpiry({ tlsCert, tlsCa }: CertificateFlags): Expiry | null {
  const expiries = [
    { file: tlsCert, at: Math.min(...certificatesIn(read('--tls-cert', tlsCert)).map(expiryOf)) },
    // During a rotation the file has two authorities. The later expiry applies.
    { file: tlsCa, at: Math.max(...certificatesIn(read('--tls-ca', tlsCa)).map(expiryOf)) }
  ]
  const [first = null] = expiries
    .filter((one): one is Expiry => one.file !== undefined && Number.isFinite(one.at))
    .sort((a, b) => a.at - b.at)
  return first
}

function expiryOf({ validTo }: X509Certificate): number {
  return Date.parse(validTo)
}

function certificatesIn(pem: Buffer | undefined): X509Certificate[] {
  const certificates = String(pem ?? '').match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []
  return certificates.flatMap((one) => {
    try {
      return new X509Certificate(one)
    } catch {
      // TLS ignores an authority that it cannot read.
      return []
    }
  })
}

function read(flag: string, path: string | undefined): Buffer | undefined {
  if (path === undefined) return undefined
  try {
    return pemOf(readFileSync(path))
  } catch (error) {
    throw usage(`cannot read the file of ${flag}: ${unreadable(path, error)}`)
  }
}
