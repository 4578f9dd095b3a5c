/**
 * Finds a client's address behind proxies, from the header `X-Forwarded-For`.
 */
import type { IncomingMessage } from 'node:http'
import { isIP } from 'node:net'
import { isLoopback, withoutBrackets } from '../../lib/transport/ip.js'

/** Whether to believe what an address says of its peer. `hops` counts the proxies between it and this server. */
export type IsProxy = (address: string, hops: number) => boolean

/** Headers that proxies add. */
const proxyHeaders = ['forwarded', 'via', 'x-forwarded-for', 'x-forwarded-host', 'x-forwarded-proto', 'x-real-ip']

/**
 * Whether a request shows that a proxy has passed it on: by a header, a public name, or the HTTP/1.0 of an older nginx.
 * Many proxies show nothing. So this only notices that a host without any guard was published, and no guard may rest on it.
 */
export function isProxied({ headers, httpVersion }: IncomingMessage): boolean {
  return httpVersion === '1.0' || proxyHeaders.some((name) => name in headers) || !isOnLoopback(`http://${headers.host}`)
}

/** Whether a URL names this machine. Browsers also resolve each name under `localhost` to it. */
export function isOnLoopback(url: string): boolean {
  return isLoopback(withoutBrackets(URL.parse(url)?.hostname ?? '').replace(/^.*\.(?=localhost$)/, ''))
}

/** Returns the address of a request's client; undefined if its socket is closed. */
export function clientAddressOf({ socket, headers }: IncomingMessage, isProxy: IsProxy): string | undefined {
  const peer = socket.remoteAddress
  return peer && addressBehind(peer, String(headers['x-forwarded-for'] ?? ''), isProxy)
}

/**
 * Returns the address of the client behind a connection from `peer`.
 *
 * Each proxy appends its own peer to the header. Entries before the last untrusted one may be invented.
 */
export function addressBehind(peer: string, forwardedFor: string, isProxy: IsProxy): string {
  let address = peer
  for (const [hops, entry] of forwardedFor.split(',').reverse().entries()) {
    // Some balancers add the port.
    const forwarded = withoutBrackets(entry.trim().replace(/^([\d.]+|\[.*\]):\d+$/, '$1'))
    if (!isProxy(address, hops) || isIP(forwarded) === 0) break
    address = forwarded
  }
  return address
}
