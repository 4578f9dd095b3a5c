/**
 * Connects nodes over WebSockets, for browsers and through proxies.
 *
 * Addresses are like `ws://alpha.lan:8080` or `wss://example.org/gossip`.
 */
import type { IncomingMessage, Server } from 'node:http'
import { isIP, type Socket } from 'node:net'
import type { TlsOptions } from 'node:tls'
import type { WebSocket } from 'ws'
import { misuse } from '../../lib/base/errors.js'
import { checkKeys, checkOptions, flag, guardCall, hasCalls, type Rules } from '../../lib/base/option-rules.js'
import { shownAddress } from '../../lib/base/redact-address.js'
import { unreached, type Connection } from '../../lib/transport/connection.js'
import { isOnLoopback, isProxied, type IsProxy } from './x-forwarded-for.js'
import { needsZone } from '../../lib/transport/network-interfaces.js'
import { isLoopback, leadsTo, reached, withoutBrackets } from '../../lib/transport/ip.js'
import { hasCertificate, noAuthority } from './pem.js'
import type { SecuredTransport } from '../../lib/transport/transport.js'
import { writeIp } from '../../lib/transport/uri.js'
import { opened } from './websocket.js'
import { dialOptions, loadWs } from './ws-package.js'
import { listenForWebSockets, pem, SecuredServers } from './ws-server.js'
import { explained } from '../../lib/transport/wrong-scheme.js'

/** The result of `admit`: a user, `true` for a guest, or a falsy value to refuse the visitor. */
export type AdmitResult = string | boolean | null | undefined

/** Options of `ws`. */
export type WebSocketOptions = {
  /** The certificate to listen at `wss://`. Not needed at `ws://` behind a TLS proxy. */
  cert?: string | Uint8Array | undefined
  /** The private key of `cert`. */
  key?: string | Uint8Array | undefined
  /** Your own authorities, to dial `wss://`. */
  ca?: string | Uint8Array | undefined
  /** Your listening HTTP server. It also accepts WebSockets at the path of the `listen` address. */
  server?: Server | undefined
  /**
   * Origins whose pages may connect, like `https://example.org`, or `*` for all. A page from
   * `localhost` or an IP address may always connect to that same host. With `admit` and without
   * this option, a page of `https://NAME` may also connect to that same name.
   */
  origins?: string | readonly string[] | undefined
  /**
   * Decides about a request that has passed `origins`. Return the user as a string, which `authorize`
   * gets as `id`, or `true` for a guest. Return the same string for a user each time, because a client
   * sends no write under another name. Any other result refuses the request, and so does an
   * exception, which only the server is told of. May be async. An explicit `undefined` throws.
   */
  admit?: ((request: IncomingMessage) => AdmitResult | PromiseLike<AdmitResult>) | undefined
  /**
   * Whether pages of `pull-gossip/client` may connect. A client cannot prove a `key`. So by default
   * clients are let in only if the node has none. With `true`, a key does not keep them out: only
   * `origins`, `admit` and `authorize` do.
   */
  clients?: boolean | undefined
  /** @internal Refuses a request before `admit`, by throwing an error whose message the visitor is told. */
  check?: ((request: IncomingMessage) => void) | undefined
  /** @internal Whose `X-Forwarded-For` is believed. By default, only that of a proxy on this machine. */
  isProxy?: IsProxy | undefined
}

const rules: Rules<WebSocketOptions> = {
  server: ['a server of node:http or node:https, such as the result of app.listen', (value) => hasCalls(value, ['address'])],
  origins: [
    "a site like 'https://example.org', an array of sites, or '*'",
    (value) => typeof value === 'string' || Array.isArray(value)
  ],
  admit: guardCall,
  clients: flag,
  cert: null,
  key: null,
  ca: null,
  check: null,
  isProxy: null
}

/**
 * Creates the transport.
 *
 * @throws GossipError `ERR_OPTION` for an unknown or invalid option.
 */
export function ws(input: WebSocketOptions = {}): SecuredTransport<Pick<WebSocketOptions, 'cert' | 'key' | 'ca'>> {
  checkOptions(input, rules, 'ws')
  const { server: given, origins = [], admit, clients, check: givenCheck, isProxy, ...certificates } = input
  if (certificates.key !== undefined && certificates.cert === undefined)
    throw misuse("the key of ws is the private key of cert, which is missing: pass the network's key to createNode")
  const secured = new SecuredServers(certificates)
  return {
    hasLogin: input.admit !== undefined,
    renew(next) {
      checkKeys(next, Object.keys(rules), 'renew')
      secured.renew(next)
    },
    async listen(uri, accept, refuse, isLocalOnly) {
      const check = isLocalOnly === true && admit === undefined && !checksCertificates(given) ? checkLocal : givenCheck
      const allowsOwnSite = admit !== undefined && input.origins === undefined
      const options = { given, origins: [origins].flat(), allowsOwnSite, check, admit, clients, isProxy, secured }
      return listenForWebSockets(uri, read(uri), options, accept, refuse)
    },
    async connect(uri, signal) {
      const { WebSocket } = await loadWs()
      if (signal.aborted) throw unreached(signal.reason)
      const [url, ca] = [read(uri), pem(secured.certificates.ca)]
      const options = dialOptions(url, ca, signal)
      const socket = new WebSocket(uri, options)
      // With a proxy, or in Bun, the peer's IP address is unknown. The dialled name replaces it.
      let remoteAddress = withoutBrackets(url.hostname)
      socket.once('upgrade', (response: { socket: Socket | null }) => {
        if (options.agent === undefined) remoteAddress = response.socket?.remoteAddress ?? remoteAddress
      })
      return Object.assign(await dialled(socket, url, ca, signal), { remoteAddress, isPublic: true })
    },
    // `ws` or a proxy resolves the name. The address may still be a load balancer with several hosts.
    places: async (uri) => [uri],
    check: (uri) => {
      read(uri)
    },
    whenExposed(uri, cb) {
      if (input.admit !== undefined) return
      if (checksCertificates(given)) return
      // A public site is served by a proxy, or its pages reach this node from other machines. An app or extension is no site.
      const site = [origins].flat().find((origin) => /^https?:/.test(origin) && !isOnLoopback(origin))
      if (site !== undefined) cb(site)
      else if (given !== undefined) whenServerIsExposed(given, cb)
      else if (!isLoopback(withoutBrackets(read(uri).hostname))) cb(uri)
    },
    // On the user's own server, the `listen` address may be that of a load balancer.
    leadsTo: (resolved, listener) => given === undefined && leadsTo(endpointOf(read(resolved)), endpointOf(read(listener))),
    reach(advertised, { remoteAddress }) {
      const url = read(advertised)
      const host = reached(withoutBrackets(url.hostname), remoteAddress)
      if (needsZone(host)) throw misuse(`a WebSocket address cannot hold the zone that ${host} needs`)
      url.hostname = isIP(host) === 6 ? `[${host}]` : host
      return url.href.replace(/\/$/, '')
    }
  }
}

function endpointOf({ hostname, port }: URL): { host: string; port: number } {
  return { host: withoutBrackets(hostname), port: Number(port) }
}

function checkLocal(request: IncomingMessage): void {
  if (!isProxied(request)) return
  throw new Error(
    'a host without a guard takes nobody through a proxy: give it key, admit or authorize, or the CLI --allow-anyone'
  )
}

function checksCertificates(server?: Server & Pick<TlsOptions, 'requestCert' | 'rejectUnauthorized'>): boolean {
  return server?.requestCert === true && server.rejectUnauthorized === true
}

/** On the user's own server, the host in the `listen` address means nothing. */
function whenServerIsExposed(server: Server, cb: (address: string) => void): void {
  const bound = server.address()
  const closeAndCall = (address: string): void => {
    server.close()
    cb(address)
  }
  if (bound === null) server.once('listening', () => whenServerIsExposed(server, closeAndCall))
  else if (typeof bound !== 'string' && !isLoopback(bound.address)) cb(writeIp('ws', bound.address, bound.port))
}

/** Resolves when a dialling socket opens. Rejects with the error of `ws` as the cause. */
function dialled(socket: WebSocket, { protocol }: URL, ca: Buffer | undefined, signal: AbortSignal): Promise<Connection> {
  let cause: unknown
  socket.once('error', (error) => {
    cause = explained(error, protocol.slice(0, -1))
    if (ca !== undefined && !hasCertificate(ca) && /certificate/.test(error.message)) error.message += `: ${noAuthority(ca)}`
  })
  return opened(socket, signal, (closed) => unreached(signal.reason ?? cause ?? closed))
}

function read(uri: string): URL {
  const url = URL.parse(uri)
  if ((url?.protocol === 'ws:' || url?.protocol === 'wss:') && url.hash === '') return url
  throw misuse(`a WebSocket address must be like wss://example.org/gossip, not ${shownAddress(uri)}`)
}
