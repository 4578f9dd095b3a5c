/**
 * Connects nodes within one process, at addresses like `memory://name`. Used mostly in tests.
 *
 * Each call of `memory()` creates a separate network. Nodes that should connect must share one.
 */
import { cannotListen } from '../../lib/base/connection-failures.js'
import { joined } from './memory-pipe.js'
import { unreached, type Connection } from '../../lib/transport/connection.js'
import type { Transport } from '../../lib/transport/transport.js'

type Accept = (connection: Connection, from: string | null) => void

/** Creates an in-memory network. */
export function memory(): Transport {
  const listeners = new Map<string, Accept>()
  return {
    async listen(uri, accept) {
      if (listeners.has(uri)) throw cannotListen({ why: `${uri} is in use` })
      listeners.set(uri, accept)
      return {
        uri,
        close: () => {
          listeners.delete(uri)
        }
      }
    },
    async connect(uri, signal) {
      // The caller must return from `connect` before the listener gets the connection.
      await Promise.resolve()
      const accept = listeners.get(uri)
      if (accept === undefined) throw unreached(new Error(`no node listens at ${uri}`))
      if (signal.aborted) throw unreached(signal.reason)
      const [left, right] = joined()
      accept(right, null)
      return left
    }
  }
}
