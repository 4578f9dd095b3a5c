/**
 * Parses the values of `--http`, `--http-name` and `--http-origin`.
 */
import { isIP } from 'node:net'
import { maskedAddress } from '../../lib/base/redact-address.js'
import { exits, Failure } from '../common/exit-codes.js'

/** Parses `127.0.0.1:8080`, `[::1]:8080`, or the same as a URL. A port alone means the loopback. */
export function httpAddress(text: string): { address: string; port: number } {
  const typed = text.trim().replace(/^http:\/\/(.*?)\/?$/i, '$1')
  const [, six, four, digits] = /^(?:(?:\[([^\]]+)\]|([^:\s]+)):)?(\d{1,5})$/.exec(typed) ?? []
  const address = six ?? (four === undefined || four.toLowerCase() === 'localhost' ? '127.0.0.1' : four)
  if (digits !== undefined && Number(digits) <= 65_535 && isIP(address) !== 0) return { address, port: Number(digits) }
  const [, port] = /^:(\d{1,5})$/.exec(typed) ?? []
  const forms = port === undefined
    ? 'a port, or an address like 127.0.0.1:8080'
    : `127.0.0.1:${port} for this machine alone, or 0.0.0.0:${port} for all interfaces`
  throw new Failure(`--http takes ${forms}, not "${maskedAddress(text)}".`, exits.usage)
}

/**
 * Returns an origin as browsers send it: without the default port, and without a trailing slash.
 */
export function pageOrigin(text: string): string {
  const { protocol = '', host = '', pathname = '', href = '' } = URL.parse(text) ?? {}
  const origin = `${protocol}//${host}`
  if (host !== '' && (pathname === '' || pathname === '/') && href === `${origin}${pathname}`) return origin
  throw new Failure(
    `--http-origin takes the origin of a page, like http://localhost:5173, not "${maskedAddress(text)}".`,
    exits.usage
  )
}

/** Returns the name that a `Host` header has for `Example.org:8080` or `https://example.org/`. */
export function headerName(text: string): string {
  const url = text.includes('://') ? text : `http://${text}`
  return URL.parse(url)?.hostname ?? text
}
