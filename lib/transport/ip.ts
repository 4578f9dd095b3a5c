/**
 * Shares code between the transports over IP: DNS lookup, `localhost`, listening and dialling.
 */
import dns, { type LookupAddress } from 'node:dns'
import { isIP, type AddressInfo, type ListenOptions, type LookupFunction, type Server, type Socket } from 'node:net'
import type { Server as TlsServer, TLSSocket } from 'node:tls'
import { GossipError } from '../base/errors.js'
import { cannotListen } from '../base/connection-failures.js'
import { interfaceAddresses, needsZone, withoutZone, zoneOf } from './network-interfaces.js'
import { race } from './happy-eyeballs.js'
import { unreached, type Connection } from './connection.js'
import { duplexOf } from './socket.js'
import type { Refuse, Transport } from './transport.js'
import { readIp, writeIp } from './uri.js'
import { explained } from './wrong-scheme.js'

/** Resolves host names, with the signature of `dns.lookup`. */
export type Lookup = LookupFunction

/** The parts in which transports over IP differ. */
export type OverIp = {
  scheme: string
  lookup?: Lookup | undefined
  /** Creates a server that does not listen yet. */
  serve: (accept: (connection: Connection) => void, refuse: Refuse) => Server
  /** Dials one IP address. Rejects on failure or abort, and then leaves nothing open. */
  dial: (host: string, port: number, signal: AbortSignal) => Promise<Connection>
}

/**
 * The addresses of `localhost`. Systems differ in which of them they resolve, and in what order.
 */
const loopbacks = ['127.0.0.1', '::1']

export function overIp({ scheme, lookup, serve, dial }: OverIp): Transport {
  const resolve = async (uri: string, signal: AbortSignal): Promise<string[]> => {
    const { host, port } = readIp(uri, scheme)
    if (isIP(host) !== 0 || (isLocalhost(host) && lookup === undefined)) return [uri]
    return (await addressesOf(host, lookup ?? dns.lookup, signal)).map((address) => writeIp(scheme, address, port))
  }
  return {
    places: resolve,
    async listen(uri, accept, refuse = () => {}) {
      const { host, port } = readIp(uri, scheme)
      const make = (): Server => serve((connection) => accept(connection, connection.remoteAddress ?? null), refuse)
      const { address, port: taken, close } = await listenAt(host, port, make)
      return { uri: writeIp(scheme, address, taken), close }
    },
    async connect(uri, signal) {
      const { host, port } = readIp(uri, scheme)
      if (signal.aborted) throw unreached(signal.reason)
      if (isIP(host) !== 0) return dial(host, port, signal)
      const isLoopbackName = isLocalhost(host) && lookup === undefined
      const found = isLoopbackName ? loopbacks.map((address) => writeIp(scheme, address, port)) : await resolve(uri, signal)
      return (await race(found, (resolved, attempt) => dial(readIp(resolved, scheme).host, port, attempt), signal)).connection
    },
    check: (uri) => {
      readIp(uri, scheme)
    },
    leadsTo: (resolved, listener) => leadsTo(readIp(resolved, scheme), readIp(listener, scheme)),
    reach(advertised, { remoteAddress }) {
      const { host, port } = readIp(advertised, scheme)
      return writeIp(scheme, reached(host, remoteAddress), port)
    }
  }
}

/**
 * Returns the address at which this machine can dial a peer. The peer listens at `advertised`, and
 * is connected from `remote`, if that is known.
 *
 * Throws if that address is not known. For example, another machine may advertise a loopback
 * address, as a host behind a proxy does. Here that address would lead to an unrelated process.
 */
export function reached(advertised: string, remote: string | undefined): string {
  if (remote === undefined) return advertised
  // A peer that listens on all interfaces cannot know which address this machine uses.
  if (advertised === '::') return remote
  if (advertised === '0.0.0.0') {
    if (isIP(remote) !== 6 || remote.startsWith('::ffff:')) return remote
    if (remote === '::1') return '127.0.0.1'
    throw new GossipError('ERR_OPTION', `the peer listens only on IPv4, but is connected from ${remote}. Set advertise there.`)
  }
  if (needsZone(advertised) && zoneOf(remote) !== '') return withoutZone(advertised) + zoneOf(remote)
  if (isLoopback(advertised) && !isOwnAddress(remote)) {
    throw new GossipError('ERR_OPTION', `${advertised} is a loopback address of another machine. Set advertise there.`)
  }
  return advertised
}

type Endpoint = { host: string; port: number }

/** Whether a dial of `host` and `port` goes straight to a listener of this process. Workers of a cluster share their ports. */
export function leadsTo({ host, port }: Endpoint, listener: Endpoint): boolean {
  if (isClusterWorker()) return false
  const isListenedAt = [host, '0.0.0.0', '::'].includes(listener.host) || (isLoopback(host) && isLoopback(listener.host))
  return port === listener.port && isListenedAt && isOwnAddress(host)
}

export function isClusterWorker(): boolean {
  return process.getBuiltinModule('node:cluster').isWorker
}

/** Whether an address belongs to one of this machine's interfaces. */
function isOwnAddress(address: string): boolean {
  const plain = address.replace(/^::ffff:/, '')
  return isLoopback(plain) || interfaceAddresses().flat().includes(plain)
}

/** Whether a host is `localhost` or a loopback address. */
export function isLoopback(host: string): boolean {
  return isLocalhost(host) || host === '::1' || (isIP(host) !== 0 && /^(::ffff:)?127\./.test(host))
}

export function isLocalhost(host: string): boolean {
  return host.toLowerCase() === 'localhost'
}

/** Resolves a name to all its IP addresses. */
function addressesOf(name: string, lookup: Lookup, signal: AbortSignal): Promise<string[]> {
  return new Promise((resolve, reject) => {
    const stop = (): void => reject(unreached(signal.reason))
    if (signal.aborted) return stop()
    signal.addEventListener('abort', stop)
    lookup(name, { all: true }, (error, found) => {
      signal.removeEventListener('abort', stop)
      const entries = Array.isArray(found) ? found : [found]
      const addresses = entries.map((one: string | LookupAddress) => (typeof one === 'string' ? one : one?.address))
      const known = [...new Set(addresses)].filter((address) => isIP(address ?? '') !== 0)
      if (error == null && known.length > 0) resolve(known)
      else reject(unreached(error ?? new Error(`the name ${name} has no address`)))
    })
  })
}

/** Resolves with the connection of a dialling socket when the socket emits `event`. */
export function opened(socket: Socket, event: 'connect' | 'secureConnect', signal: AbortSignal): Promise<Connection> {
  return new Promise((resolve, reject) => {
    const connection = duplexOf(socket)
    let cause: unknown
    const stop = (): void => {
      socket.destroy(signal.reason as Error)
    }
    const closed = (): void => {
      signal.removeEventListener('abort', stop)
      reject(unreached(cause))
    }
    signal.addEventListener('abort', stop)
    socket.once('error', (error) => {
      cause = event === 'secureConnect' ? explained(error, 'tls') : error
    })
    socket.once('close', closed)
    socket.once(event, () => {
      signal.removeEventListener('abort', stop)
      socket.off('close', closed)
      resolve(connection)
    })
    if (signal.aborted) stop()
  })
}

/** Error codes for an address that this machine lacks, for example without IPv6. */
export const absentCodes: ReadonlySet<unknown> = new Set(['EADDRNOTAVAIL', 'EAFNOSUPPORT', 'EINVAL'])

/** Maximum attempts to find a port that is free on both loopback addresses. */
const portTriesMax = 10

/** A bound address, and a function that stops listening. */
export type Listening = { address: string; port: number; close: () => void }

/**
 * Listens with servers from `make`. `localhost` gets one server for each loopback address that this
 * machine has.
 *
 * Port 0 is exclusive. Otherwise all workers of Node's `cluster` would share one port.
 */
export async function listenAt(host: string, port: number, make: () => Server, tries = 1): Promise<Listening> {
  const hosts = isLocalhost(host) ? loopbacks : [host]
  const servers: Server[] = []
  const close = (): void => {
    for (const server of servers) server.close()
  }
  const first = (): AddressInfo | undefined => servers[0]?.address() as AddressInfo | undefined
  let absent: unknown
  for (const one of hosts) {
    const server = make()
    try {
      await listen(server, { host: one, port: port === 0 ? first()?.port ?? 0 : port, exclusive: port === 0 })
      servers.push(server)
    } catch (error) {
      const code = ((error as Error).cause as NodeJS.ErrnoException | undefined)?.code ?? ''
      absent ??= error
      if (hosts.length > 1 && absentCodes.has(code)) continue
      close()
      // The port was free on one address, but is in use on the other.
      if (code === 'EADDRINUSE' && port === 0 && tries < portTriesMax) return listenAt(host, port, make, tries + 1)
      throw error
    }
  }
  const at = first()
  if (at === undefined) throw absent
  return { address: at.address, port: at.port, close }
}

/**
 * Starts a server. Rejects with `ERR_OPTION` if it cannot listen.
 *
 * Later errors are ignored. Each concerns one connection that could not be accepted, and its client
 * sees the failure.
 */
export function listen(server: Server, where: ListenOptions): Promise<void> {
  return new Promise((resolve, reject) => {
    server.on('error', (cause) => {
      reject(cannotListen({ why: cause.message, cause }))
    })
    server.listen(where, resolve)
  })
}

/** Closes sockets whose TLS handshake failed. Unfinished handshakes keep no process alive. */
export function boundHandshakes<Secure extends TlsServer>(server: Secure): Secure {
  return server
    .on('connection', (socket: Socket) => socket.unref())
    .on('secureConnection', (socket: TLSSocket) => (server.listening ? socket.ref() : socket.destroy()))
    // Node reports a handshake timeout, but leaves the socket open.
    .on('tlsClientError', (_, socket: TLSSocket) => socket.destroy())
}

/** Removes the brackets of an IPv6 address, as `node:net` requires. */
export function withoutBrackets(hostname: string): string {
  return hostname.replace(/^\[(.*)\]$/, '$1')
}
