/**
 * Accepts WebSockets, on its own HTTP server or on the user's. Checks each client's origin first.
 */
import type { IncomingMessage, Server } from 'node:http'
import type { Server as HttpsServer } from 'node:https'
import { isIP } from 'node:net'
import { subprotocol } from '../client/messages.js'
import { maskedAddress, withoutUserAndQuery } from '../../lib/base/redact-address.js'
import { GossipError, messageOf, misuse } from '../../lib/base/errors.js'
import { failedAdmit, notAdmitted } from '../../lib/base/connection-failures.js'
import { limits } from '../../lib/base/limits.js'
import { warn } from '../../lib/base/warn.js'
import { http, https, tls } from './lazy-builtins.js'
import { clientAddressOf, type IsProxy } from './x-forwarded-for.js'
import { boundHandshakes, isLoopback, listenAt, withoutBrackets } from '../../lib/transport/ip.js'
import { adviceOn, pemOf } from './pem.js'
import type { Listener, Refuse, Transport } from '../../lib/transport/transport.js'
import { routeUpgrades } from './upgrade-router.js'
import { writeIp } from '../../lib/transport/uri.js'
import { duplexOf, refused, type WebSocketLike } from './websocket.js'
import { loadWs } from './ws-package.js'

/** Certificates in PEM or DER, for listening and for dialling. */
export type Certificates = {
  cert?: string | Uint8Array | undefined
  key?: string | Uint8Array | undefined
  ca?: string | Uint8Array | undefined
}

/** The server that receives handshakes, and the checks that admit them. */
type ListenOptions = {
  /** The user's HTTP server. Without it, the listener creates one. */
  given: Server | undefined
  /** As `WebSocketOptions.origins`. */
  origins: readonly string[]
  /** Whether a page of `https://NAME` may connect to that same name, although it is not listed. */
  allowsOwnSite: boolean
  /** As `WebSocketOptions.check`. */
  check: ((request: IncomingMessage) => void) | undefined
  /** As `WebSocketOptions.admit`. */
  admit: ((request: IncomingMessage) => unknown) | undefined
  /** As `WebSocketOptions.clients`. */
  clients: boolean | undefined
  /** As `WebSocketOptions.isProxy`. */
  isProxy: IsProxy | undefined
  secured: SecuredServers
}

const bareRefusal = 'this page may not connect'

/** Listens at `uri`. `url` is its parsed form. */
export async function listenForWebSockets(
  uri: string,
  url: URL,
  options: ListenOptions,
  accept: Parameters<Transport['listen']>[1],
  refuse: Refuse = () => {}
): Promise<Listener> {
  const { given, clients, isProxy = isLocalProxy, secured } = options
  const { protocol, hostname, port, pathname } = url
  if (given === undefined && protocol === 'wss:' && !secured.hasCertificate) {
    const remedy = 'pass ws({ cert, key }), or listen at ws:// behind a proxy that has one'
    throw misuse(`cannot listen at ${maskedAddress(uri)} without a certificate: ${remedy}`)
  }
  const { WebSocketServer } = await loadWs()
  const sockets = new WebSocketServer({ noServer: true, clientTracking: false, maxPayload: limits.frameBytesMax })
  const take = async (socket: WebSocketLike & { protocol: string }, request: IncomingMessage): Promise<void> => {
    const remoteAddress = clientAddressOf(request, isProxy)
    // The connection buffers incoming data while `admit` runs.
    const connection = duplexOf(socket)
    const timeout = setTimeout(() => connection.destroy(), limits.helloMs)
    const client = socket.protocol !== subprotocol ? undefined : clients === true ? 'keyless' : 'default'
    const verdict = await verdictOn(request, client !== undefined, options)
    clearTimeout(timeout)
    if ('error' in verdict) {
      // Unread data would delay the close, so it is discarded.
      connection.source(new Error(verdict.told), () => {})
      // A close reason may have at most 123 bytes.
      socket.close(refused, Buffer.byteLength(verdict.told) > 123 ? bareRefusal : verdict.told)
      return refuse(remoteAddress ?? null, verdict.error)
    }
    Object.assign(connection, { remoteAddress, client, isPublic: true, origin: request.headers.origin }, verdict)
    accept(connection, remoteAddress ?? null)
  }
  const route = (server: Server): () => void => routeUpgrades(server, pathname, (request, socket, head) => {
    sockets.handleUpgrade(request, socket, head, (opened) => {
      void take(opened, request)
    })
  })
  if (given !== undefined) return { uri: withoutUserAndQuery(uri), close: route(given) }
  const servers: Server[] = []
  const make = (): Server => {
    const server = protocol === 'wss:' ? secured.make() : http().createServer()
    servers.push(server)
    route(server)
    return server.on('request', (_, response) => {
      response.writeHead(426, { upgrade: 'websocket' }).end('This pull-gossip host accepts only WebSockets.\n')
    })
  }
  const wantedPort = Number(port || (protocol === 'wss:' ? 443 : 80))
  const { address, port: taken, close: stop } = await listenAt(withoutBrackets(hostname), wantedPort, make)
  const close = (): void => {
    stop()
    // A closed server no longer times out unfinished requests. WebSockets are not affected.
    for (const server of servers) server.closeAllConnections()
  }
  return { uri: writeIp(protocol.slice(0, -1), address, taken) + (pathname === '/' ? '' : pathname), close }
}

/** A visitor's user, or else what the visitor is `told`, and the `error` for the operator. */
type Verdict = { user?: string } | { told: string; error: GossipError }

/** Decides about a request. Never rejects. */
async function verdictOn(request: IncomingMessage, isClient: boolean, options: ListenOptions): Promise<Verdict> {
  const { origins, allowsOwnSite, check, admit = () => true, clients } = options
  const refusal = (told: string): Verdict => ({ told, error: notAdmitted({ why: told.replace(/\.$/, '') }) })
  if (isClient && clients === false) return refusal('this host takes no clients')
  try {
    // Such a page can use only wss://, so DNS rebinding fails at the certificate.
    if (!allowsOwnSite || request.headers.origin !== `https://${request.headers.host}`) checkOrigin(request, origins)
    check?.(request)
  } catch (cause) {
    return refusal(messageOf(cause))
  }
  try {
    const user = await admit(request)
    if (user === true) return {}
    if (typeof user === 'string' && user !== '') return { user }
    // A lookup that finds nobody gives undefined, null or `[]`.
    if (user === false || user === null || user === '') return refusal(bareRefusal)
    return refusal(`${bareRefusal}: admit has returned neither its user, as a string, nor true`)
  } catch (cause) {
    // This message may name the app's database, or quote a token.
    return { told: bareRefusal, error: failedAdmit({ why: messageOf(cause).replace(/\.$/, ''), cause }) }
  }
}

/** The open `wss://` servers and their current certificate. */
export class SecuredServers {
  private readonly open = new Set<HttpsServer>()

  constructor(public certificates: Certificates) {}

  get hasCertificate(): boolean {
    return this.certificates.cert !== undefined && this.certificates.key !== undefined
  }

  make(): HttpsServer {
    const server = boundHandshakes(https().createServer({ ...checked(this.certificates), handshakeTimeout: limits.helloMs }))
    this.open.add(server)
    return server.once('close', () => this.open.delete(server))
  }

  renew(certificates: Certificates): void {
    const context = checked(certificates)
    const dropped = (['cert', 'key', 'ca'] as const).filter((name) => this.certificates[name] && !(name in certificates))
    if (dropped.length > 0)
      warn(`renew has dropped the former ${dropped.join(' and ')}. Pass each option again, or as undefined to drop it.`)
    this.certificates = certificates
    for (const server of this.open) server.setSecureContext(context)
  }
}

/** Returns the TLS options of a server. Throws `ERR_OPTION` if TLS cannot use them. */
function checked({ cert, key }: Certificates): { cert: Buffer | undefined; key: Buffer | undefined } {
  try {
    const context = { cert: pem(cert), key: pem(key) }
    tls().createSecureContext(context)
    return context
  } catch (cause) {
    const why = (cause as Error).message + adviceOn(cert)
    const message = `ws takes cert and key in PEM or DER, and key must match cert: ${why}; nothing was changed.`
    throw new GossipError('ERR_OPTION', message, { cause })
  }
}

export function pem(given: string | Uint8Array | undefined): Buffer | undefined {
  return given === undefined ? undefined : pemOf(given)
}

/** Only a proxy on this machine is believed. Otherwise all its clients would share the limits of one address. */
function isLocalProxy(address: string, hops: number): boolean {
  return hops === 0 && isLoopback(address)
}

/**
 * Throws if a page's origin is not allowed.
 *
 * Browsers let any site open a WebSocket, and send its origin. Other clients send none, and pass. A
 * page from an IP address or from this machine may connect to that same host. A DNS name must be
 * listed, because an attacker can point a name at this machine (DNS rebinding).
 */
function checkOrigin({ headers: { origin, host } }: IncomingMessage, allowed: readonly string[]): void {
  if (origin === undefined || allowed.includes('*') || allowed.includes(origin)) return
  const [page = '', here = ''] = [origin, `http://${host}`]
    .map((url) => withoutBrackets(URL.parse(url)?.hostname ?? ''))
  if (isLoopback(page) ? isLoopback(here) : page === here && isIP(page) !== 0) return
  throw new Error(`pages of ${origin} may not connect: add the site to origins`)
}
