/**
 * Names the right import if code for Node has been bundled into a page.
 *
 * Vite replaces Node's modules with empty ones. A `browser` export condition could say this earlier,
 * but would also hit tests under jsdom, which run in Node.
 */
import { misuse } from './errors.js'

/** Call it before a file uses one of Node's exports while it loads. Throws `ERR_OPTION` if that is missing. */
export function needsNode(builtin: unknown): void {
  if (builtin !== undefined) return
  throw misuse("this entry needs Node.js. In a page, use createNode of 'pull-gossip/browser', and not that of 'pull-gossip/node'")
}
