/**
 * Reads the option `connect` of a client.
 */
import { maskedAddress } from '../../../lib/base/redact-address.js'
import { wrongOption } from '../../../lib/base/errors.js'
import type { Scope } from './globals.js'

/** An address, or a function that returns the address for each dial. */
export type Connect = string | (() => string | PromiseLike<string>)

/** Whether an address needs a page, because it is a path. */
export function isPath(address: unknown): boolean {
  return typeof address === 'string' && /^[/.]/.test(address)
}

/**
 * Returns the WebSocket URL of an address.
 *
 * @throws GossipError `ERR_OPTION`, also for a path outside of a page.
 */
export function urlOf(address: string, { location }: Scope): string {
  try {
    // `location.href` begins with `blob:` in a worker that was created from a string.
    const { href } = new URL(address, location?.href.replace(/^blob:/, ''))
    // React Native's `URL` has no setters, and may append a slash to the query.
    const url = (isPath(address) ? href : address.trim()).replace(/^http/i, 'ws')
    if (/^wss?:\/\/[^#]*$/i.test(url)) return url
  } catch {} // Safari 16 has no `URL.canParse`.
  const wanted = 'an address like "wss://example.org/gossip", or in a page "/gossip"'
  throw wrongOption('connect', wanted, typeof address === 'string' ? maskedAddress(address) : address)
}
