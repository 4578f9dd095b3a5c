/**
 * Keeps a node from listening for strangers by accident, like the protected mode of Redis.
 */
import { misuse } from '../../lib/base/errors.js'
import { unsetGuard } from '../../lib/base/option-rules.js'
import { shownAddress } from '../../lib/base/redact-address.js'
import type { Authorize } from '../../lib/host/core/authorize.js'
import type { Transport } from '../../lib/transport/transport.js'
import type { NodeOptions } from './options.js'

/** A WebSocket is never local, because it usually stands behind a proxy, or on the user's server. */
const localAddress = /^(unix:|memory:|tcp:\/\/(localhost|127(\.\d+){3}|\[::1\])(:\d+)?\/?$)/i

/** A key that was meant, but is missing, is not replaced by any other guard. */
export function refuseUnsetKey(uri: string, _: Transport, options: NodeOptions): void {
  if ('key' in options && options.key === undefined && !localAddress.test(uri))
    throw unsetGuard('key', ` of ${shownAddress(uri)}`)
}

/** Behind a proxy for `wss://`, a node listens at `ws://`. So it is easy to give `admit` to the wrong scheme. */
function refuseMisplacedLogin(uri: string, { transports = {} }: NodeOptions): void {
  const scheme = /^wss?(?=:)/.exec(uri)?.[0]
  const other = Object.keys(transports).find((name) => transports[name]?.hasLogin === true)
  if (scheme === undefined || scheme in transports || other === undefined) return
  const remedy = `pass transports: { ${scheme}: ws({ admit }) }, or { ${scheme}: ws() } if that address needs no login`
  throw misuse(`admit is given only for ${other}://, so it would not guard ${shownAddress(uri)}: ${remedy}`)
}

/** The functions `authorize` that only add rights, as the CLI's do, and so keep nobody out. */
export const withoutGuard = /* @__PURE__ */ new WeakSet<Authorize>()

/**
 * Returns whether the node has no guard, and so serves only this machine.
 *
 * @throws GossipError `ERR_OPTION` if other machines could connect, and nothing would check them.
 */
export function refuseUnguarded(uri: string, transport: Transport, options: NodeOptions): boolean {
  refuseUnsetKey(uri, transport, options)
  refuseMisplacedLogin(uri, options)
  const { key, signed, authorize } = options
  if ((key ?? signed) !== undefined || (authorize !== undefined && !withoutGuard.has(authorize))) return false
  transport.whenExposed?.(uri, (address) => {
    const guards = 'listen at 127.0.0.1, or guard the node with key, authorize, signed, ws({ admit }) or tls://'
    const onPurpose = 'To let everybody in on purpose, add the option authorize: () => true'
    throw misuse(`anybody who reaches ${shownAddress(address)} could read and write everything: ${guards}. ${onPurpose}`)
  })
  return true
}
