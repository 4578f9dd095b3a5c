/**
 * Connects nodes over mutual TLS, at addresses like `tls://10.0.0.7:4000`.
 *
 * Both ends present a certificate from the network's own authority. Its common name is the host's
 * name, and the session accepts no other. So the certificate need not contain the address. A peer
 * with an invalid certificate gets a bye, and this host reports the reason.
 */
import type { X509Certificate } from 'node:crypto'
import type { Server, TLSSocket } from 'node:tls'
import { checkKeys } from '../../lib/base/check-keys.js'
import { GossipError, misuse, shown } from '../../lib/base/errors.js'
import { badCertificate, otherTls } from '../../lib/base/connection-failures.js'
import { limits } from '../../lib/base/limits.js'
import { crypto, tls as tlsOf } from './lazy-builtins.js'
import { boundHandshakes, opened, overIp, type Lookup } from '../../lib/transport/ip.js'
import { type Connection } from '../../lib/transport/connection.js'
import { adviceOn, hasCertificate, noAuthority, pemOf } from './pem.js'
import { duplexOf } from '../../lib/transport/socket.js'
import type { SecuredTransport } from '../../lib/transport/transport.js'
import { turnAway } from './refuse-connection.js'

/** PEM text, or the bytes of a file in PEM or DER. */
export type Pem = string | Uint8Array

/** Options of `tls`. */
export type TlsOptions = {
  /** This host's certificate, then any intermediates. Its common name is the host's name. */
  cert: Pem
  /** The private key of `cert`. */
  key: Pem
  /** The trusted authorities. Must include the self-signed root. */
  ca: Pem | readonly Pem[]
  /** Replaces the system's DNS lookup. */
  lookup?: Lookup | undefined
}

const optionNames = ['cert', 'key', 'ca', 'lookup']

const foreign = 'is signed by another authority'
const bothUsages = 'its extendedKeyUsage must have both serverAuth and clientAuth'

/** Explanations of OpenSSL's most common verification errors. */
const faults: ReadonlyMap<string, string> = new Map([
  ['CERT_HAS_EXPIRED', 'has expired'],
  ['CERT_NOT_YET_VALID', 'is not valid yet, or the clock of this machine is behind'],
  ['UNABLE_TO_GET_ISSUER_CERT', 'is signed by an intermediate authority: add the root certificate to ca (--tls-ca) on this host'],
  ['INVALID_PURPOSE', `is not issued for this use: ${bothUsages}`],
  ['UNABLE_TO_VERIFY_LEAF_SIGNATURE', foreign],
  ['UNABLE_TO_GET_ISSUER_CERT_LOCALLY', foreign],
  ['DEPTH_ZERO_SELF_SIGNED_CERT', foreign],
  ['SELF_SIGNED_CERT_IN_CHAIN', foreign],
  ['CERT_SIGNATURE_FAILURE', foreign]
])

/** The object identifier of the extended key usage `clientAuth`. */
const clientAuth = '1.3.6.1.5.5.7.3.2'

/**
 * Creates the transport. Its certificate proves the name of the node that uses it.
 *
 * @throws GossipError `ERR_OPTION` if an option is unknown, a certificate or key is unreadable, or they do not match.
 */
export function tls(input: TlsOptions): SecuredTransport<Omit<TlsOptions, 'lookup'>> {
  checkKeys(input, optionNames, 'tls')
  const { lookup, ...given } = input
  let pem = checked(given)
  const host = hostOf(new (crypto().X509Certificate)(pem.cert))
  if (host === null) throw misuse('the certificate passed to tls names no host: it needs one common name (CN)')
  // `verifyPeer` checks certificates after the handshake, so that both ends can report the reason.
  const both = { rejectUnauthorized: false, noDelay: true }
  const servers = new Set<Server>()
  return {
    host,
    renew(next) {
      checkKeys(next, optionNames, 'renew')
      const fresh = checked(next)
      const name = hostOf(new (crypto().X509Certificate)(fresh.cert))
      if (name !== host) throw misuse(`the new certificate is for ${shown(name)}, but this host is ${shown(host)}`)
      pem = fresh
      for (const server of servers) server.setSecureContext(pem)
    },
    ...overIp({
      scheme: 'tls',
      lookup,
      serve(accept, refuse) {
        const options = { ...pem, ...both, requestCert: true, handshakeTimeout: limits.helloMs }
        const server = tlsOf().createServer(options, (socket) => {
          const connection = duplexOf(socket)
          const fault = verifyPeer(socket, connection, pem.ca)
          if (fault === null) return accept(connection)
          turnAway(connection, 'certificate')
          refuse(connection.remoteAddress ?? null, fault)
        })
        servers.add(server)
        server.once('close', () => servers.delete(server))
        server.on('tlsClientError', (cause: NodeJS.ErrnoException, { remoteAddress }) => {
          // A port check that sends nothing is not reported.
          if (cause.code?.startsWith('ERR_SSL') !== true) return
          refuse(remoteAddress ?? null, otherTls({ why: cause.message, cause }))
        })
        return boundHandshakes(server)
      },
      async dial(host, port, signal) {
        // Every peer would refuse this certificate, and its refusal does not carry the reason.
        if (!canDial(new (crypto().X509Certificate)(pem.cert))) {
          throw badCertificate({ whose: 'of this host', why: `cannot dial: ${bothUsages}` })
        }
        const socket = tlsOf().connect({ host, port, ...pem, ...both, checkServerIdentity: () => undefined })
        const connection = await opened(socket, 'secureConnect', signal)
        const fault = verifyPeer(socket, connection, pem.ca)
        if (fault === null) return connection
        turnAway(connection, 'certificate')
        throw fault
      }
    })
  }
}

/** Sets `connection.host` from the peer's certificate. Returns an error if that is not valid. */
function verifyPeer(socket: TLSSocket, connection: Connection, ca: readonly Buffer[]): GossipError | null {
  const { remoteAddress, remotePort } = connection
  const whose = `at ${remoteAddress}:${remotePort}`
  const refusal = (why: string, options?: ErrorOptions): GossipError => badCertificate({ whose, why, ...options })
  const certificate = socket.getPeerX509Certificate()
  if (!socket.authorized) {
    const cause = socket.authorizationError
    if (!ca.some(hasCertificate)) return refusal(`cannot be checked: ${noAuthority(ca[0])}`, { cause })
    // Node uses the same code for a missing certificate as for a missing root authority.
    const why = certificate === undefined ? 'is missing' : faults.get(String(cause))
    return refusal(why ?? `is refused (${String(cause)})`, { cause })
  }
  const host = hostOf(certificate)
  if (host === null) return refusal('names no host: it needs one common name (CN)')
  Object.assign(connection, { host })
  return null
}

/** Returns the common name of a certificate, or null unless it has exactly one. */
function hostOf(certificate: X509Certificate | undefined): string | null {
  const name: unknown = certificate?.toLegacyObject().subject.CN
  return typeof name === 'string' && name !== '' ? name : null
}

/** A certificate without an extended key usage may be used for everything. */
function canDial({ keyUsage }: { keyUsage: readonly string[] | undefined }): boolean {
  return keyUsage?.includes(clientAuth) ?? true
}

function checked({ cert, key, ca }: Omit<TlsOptions, 'lookup'>): { cert: Buffer; key: Buffer; ca: Buffer[] } {
  try {
    const authorities = Array.isArray(ca) ? ca as Pem[] : [ca as Pem]
    const pem = { cert: pemOf(cert), key: pemOf(key), ca: authorities.map(pemOf) }
    tlsOf().createSecureContext(pem)
    return pem
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause)
    const message = `tls takes cert, key and ca in PEM or DER, and key must match cert: ${why}${
      adviceOn(cert)
    }; nothing was changed.`
    throw new GossipError('ERR_OPTION', message, { cause })
  }
}
