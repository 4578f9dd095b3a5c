/** Loads the package `ws`, which users install themselves. */
import { GossipError } from '../base/errors.js'

/** Defined only in code that webpack has bundled. */
declare const __webpack_require__: unknown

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

/**
 * Returns the package. Throws if it is too old, or if a bundler has broken it.
 *
 * package.json names no version of `ws`. If it did, npm would ask a registry for `ws` at every
 * install, and wait a minute when offline. The signature avoids the types of `ws`, because users
 * compile this declaration without them.
 */
export function checkWs<Package extends object>(ws: Package): Package {
  if (!('WebSocketServer' in ws)) throw new Error('it is older than version 8')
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
 * The package may be installed and still fail: a bundler may have inlined it in a form that cannot
 * run, or put it into a file that was not deployed.
 */
export function remedyOf({ message }: Error): string {
  if (/^Cannot find (module|package) 'ws'/.test(message)) return 'npm install ws'
  return `it failed to load: ${message.replace(/\n[^]*/, '')}`
}
