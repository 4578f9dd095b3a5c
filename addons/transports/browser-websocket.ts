/**
 * Dials with the browser's WebSocket. A page can dial, but cannot listen.
 */
import { shownAddress, withoutUserAndQuery } from '../../lib/base/redact-address.js'
import { misuse, type GossipError } from '../../lib/base/errors.js'
import { noWebSocket } from '../../lib/base/connection-failures.js'
import type { Connection } from '../../lib/transport/connection.js'
import type { Transport } from '../../lib/transport/transport.js'
import { opened } from './websocket.js'

/** `location.href` begins with `blob:` in a worker that was created from a string. */
declare const globalThis: { location?: { href: string } }

/** Dials a WebSocket. Rejects on failure or abort, and then leaves nothing open. */
export function dialSocket(uri: string, signal: AbortSignal): Promise<Connection> {
  const address = withoutUserAndQuery(uri)
  // Browsers hide the cause from pages.
  const unreached = (cause: unknown): GossipError => noWebSocket({ address, cause })
  const socket = new WebSocket(uri)
  return new Promise((resolve, reject) => {
    opened(socket, signal, unreached).then(resolve, reject)
    // Chromium emits no `close` if a Content Security Policy forbids the dial. A `close` has more detail.
    socket.addEventListener('error', (event) => setTimeout(() => reject(unreached(event))))
  })
}

/** Creates the transport for pages. */
export function pageSocket(): Transport {
  const refuse = (): never => {
    throw misuse('a page cannot listen: use connect')
  }
  // `reach` refuses too: behind a proxy, a peer's address would lead to the visitor's machine.
  return { listen: async () => refuse(), connect: dialSocket, reach: refuse }
}

/**
 * Returns an absolute WebSocket URL. Text that begins with `/` or `.` is resolved like a link in
 * the page.
 *
 * @throws GossipError `ERR_OPTION` if the value is not such an address.
 */
export function pageAddress(given: unknown): string {
  const base = globalThis.location?.href.replace(/^blob:/, '')
  try {
    // Without this check, a host name without a scheme would be read as a path.
    if (typeof given === 'string' && /^[/.]|:\/\//.test(given)) {
      const { href } = new URL(given, base)
      // React Native's `URL` has no setters, and may append a slash to a path or a query.
      const url = (href === `${given}/` && /:\/\/.*[/?]/.test(given) ? given : href).replace(/^http/, 'ws')
      if (/^wss?:\/\/[^#]*$/.test(url)) return url
    }
  } catch {} // Safari 16 has no `URL.canParse`.
  throw misuse(`connect takes an address like "wss://example.org/gossip", in pages "/gossip", not ${shownAddress(given)}`)
}
