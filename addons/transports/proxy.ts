/**
 * Dials WebSockets through the HTTP proxy that Node uses, which the package `ws` would bypass.
 */
import type { Agent, AgentOptions, IncomingMessage } from 'node:http'
import { BlockList, isIP } from 'node:net'
import { unescape } from 'node:querystring'
import type { Duplex } from 'node:stream'
import { misuse } from '../../lib/base/errors.js'
import { http, https, tls } from './lazy-builtins.js'
import { withoutBrackets } from '../../lib/transport/ip.js'

/**
 * Returns the proxy for a WebSocket address, or null for a direct connection.
 *
 * @throws GossipError `ERR_OPTION` if the variable does not hold the URL of an HTTP proxy.
 */
export function proxyFor(target: URL): URL | null {
  const { globalAgent } = target.protocol === 'wss:' ? https() : http()
  const env = (globalAgent as { options?: AgentOptions }).options?.proxyEnv ?? {}
  const read = (name: string): string => env[name.toLowerCase()] || env[name] || ''
  const name = target.protocol === 'wss:' ? 'HTTPS_PROXY' : 'HTTP_PROXY'
  const proxy = read(name)
  if (proxy === '' || read('NO_PROXY').toLowerCase().split(/[\s,]+/).some((rule) => matches(rule, target))) return null
  if (/^https?:\/\//i.test(proxy) && URL.canParse(proxy)) return new URL(proxy)
  // The message omits the value, which may contain a password.
  throw misuse(`${name} must be a URL like http://proxy.example.org:3128`)
}

/** Whether an entry of `NO_PROXY` covers the target. */
function matches(rule: string, target: URL): boolean {
  const host = withoutBrackets(target.hostname)
  const domain = rule.replace(/^\*?\./, '')
  if (rule === '*' || rule === host) return true
  if (isIP(host) !== 0 && isInRange(host, rule)) return true
  return [target.hostname, authorityOf(target)].some((name) => `.${name}`.endsWith(`.${domain}`) && domain !== '')
}

/**
 * Whether an IP address is within `10.0.0.1-10.0.0.9`, `10.0.0.0/8` or `fd00::/8`, or equals a
 * single address. IPv6 addresses may have brackets, and any of their spellings.
 */
function isInRange(address: string, rule: string): boolean {
  const [, first = '', last = first, prefix] = /^([\da-f.:]+)(?:-([\da-f.:]+)|\/(\d+))?$/.exec(rule.replace(/[[\]]/g, '')) ?? []
  const family = isIP(address) === 6 ? 'ipv6' : 'ipv4'
  // Without its brackets, `[::1]:80` would read as another address.
  if (isIP(first) !== isIP(address) || rule.includes(']:')) return false
  const range = new BlockList()
  try {
    if (prefix === undefined) range.addRange(first, last, family)
    else range.addSubnet(first, Number(prefix), family)
  } catch {
    return false
  }
  return range.check(address, family)
}

function authorityOf({ hostname, port, protocol }: URL): string {
  return `${hostname}:${port || (protocol === 'wss:' ? 443 : 80)}`
}

/** Returns a `createConnection` for `ws` that opens a tunnel with CONNECT. TLS runs end to end. */
function tunnel(proxy: URL, target: URL, ca: Buffer | undefined, signal: AbortSignal) {
  return (_: unknown, done: (error: Error | null, socket?: Duplex) => void): void => {
    const path = authorityOf(target)
    const login = Buffer.from(unescape(`${proxy.username}:${proxy.password}`)).toString('base64')
    const headers = { host: path, ...(proxy.username === '' ? {} : { 'proxy-authorization': `Basic ${login}` }) }
    const { request } = proxy.protocol === 'https:' ? https() : http()
    const fail = (why: string): void => done(new Error(`the proxy ${proxy.host} ${why}`))
    request({ ...peerOf(proxy), port: proxy.port, method: 'CONNECT', path, headers, agent: false, signal })
      .on('error', ({ message, code }: NodeJS.ErrnoException) => fail(`failed: ${message || code}`))
      .on('connect', ({ statusCode = 0 }: IncomingMessage, socket: Duplex) => {
        // Node has removed its own error listener. `ws` learns of errors by its own.
        socket.on('error', () => {})
        if (statusCode < 200 || statusCode > 299) {
          socket.destroy()
          return fail(`answered with status ${statusCode}`)
        }
        done(null, target.protocol === 'wss:' ? tls().connect({ ...peerOf(target), socket, ca }) : socket)
      })
      .end()
  }
}

/** The name that the peer's certificate must have. TLS forbids an IP address as server name. */
function peerOf({ hostname }: URL): { host: string; servername: string } {
  const host = withoutBrackets(hostname)
  return { host, servername: isIP(host) === 0 ? host : '' }
}

/** Returns an agent that connects to `target` through the proxy. */
export function agentFor(proxy: URL, target: URL, ca: Buffer | undefined, signal: AbortSignal): Agent {
  const agent = new (target.protocol === 'wss:' ? https() : http()).Agent()
  return Object.assign(agent, { createConnection: tunnel(proxy, target, ca, signal) })
}
