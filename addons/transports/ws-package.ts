/** Loads the package `ws` at its first use, and has the options with which it dials. */
import type { ClientOptions } from 'ws'
import { GossipError } from '../../lib/base/errors.js'
import { limits } from '../../lib/base/limits.js'
import { agentFor, proxyFor } from './proxy.js'

/** Time for each address of a name before Node tries the next. Node's default is too short. */
const attemptMsMax = 2_000

/** Defined only in code that webpack has bundled. */
declare const __webpack_require__: unknown

/**
 * Returns the options for a dial. They have an `agent` if the environment names a proxy, and `signal` aborts its tunnel.
 *
 * @throws GossipError `ERR_OPTION` if the proxy's address is invalid.
 */
export function dialOptions(url: URL, ca: Buffer | undefined, signal: AbortSignal): ClientOptions {
  const proxy = proxyFor(url)
  const options = {
    ca,
    // Firewalls such as AWS WAF refuse a request without this header, and `ws` sends none.
    headers: { 'user-agent': 'pull-gossip' },
    maxPayload: limits.frameBytesMax,
    perMessageDeflate: false,
    autoSelectFamilyAttemptTimeout: attemptMsMax,
    agent: proxy === null ? undefined : agentFor(proxy, url, ca, signal)
  }
  return options
}

/** Imports the package `ws`. Throws `ERR_OPTION` with a remedy if that fails. */
export async function loadWs(): Promise<typeof import('ws')> {
  // Next.js has webpack replace `bufferutil`, an optional addon of `ws`, with an empty module.
  // With this variable `ws` uses its own JavaScript instead.
  if (typeof __webpack_require__ === 'function') process.env.WS_NO_BUFFER_UTIL ??= '1'
  try {
    return checkWs(await import('ws'))
  } catch (cause) {
    const message = `WebSockets need the package ws: ${remedyOf(cause as Error)}; nothing was opened.`
    throw new GossipError('ERR_OPTION', message, { cause })
  }
}

/** Returns the package. Throws if a bundler has broken it. */
export function checkWs<Package extends object>(ws: Package): Package {
  const { Sender } = ws as { Sender?: { frame?: (data: Uint8Array, options: object) => unknown } }
  try {
    // `ws` calls `bufferutil` for masked frames of 48 bytes or more. Bun's `ws` has no `frame`.
    Sender?.frame?.(Buffer.alloc(64), { fin: true, opcode: 2, mask: true })
  } catch (cause) {
    const remedy = "exclude it from the bundle (Next.js: serverExternalPackages: ['ws'])"
    throw new Error(`it was bundled with an empty bufferutil; ${remedy}, or set WS_NO_BUFFER_UTIL=1`, { cause })
  }
  return ws
}

/**
 * Returns the remedy for a failed import of `ws`.
 *
 * A bundle may have been deployed without the package. A bundler may also have inlined it in a form
 * that cannot run, or put it into a file that was not deployed.
 */
export function remedyOf({ message }: Error): string {
  if (/^Cannot find (module|package) 'ws'/.test(message)) return 'npm install ws'
  return `it failed to load: ${message.replace(/\n[^]*/, '')}`
}
