/**
 * Serves `/alive` and `/ready`, which supervisors use for restarts and for routing.
 *
 * Both answer only yes or no. So they need neither a token nor a known host name.
 */
import { journalOf } from '../../../lib/host/core/inspect.js'
import type { GossipNode } from '../../../addons/node/node.js'
import type { Route } from '../answer.js'

/** Whether a path is a probe. */
export function isProbe(path: readonly string[]): boolean {
  return path.length === 1 && (path[0] === 'alive' || path[0] === 'ready')
}

/** Whether a path is one that monitors ask. Their answers have no values. */
export function isForMonitors(path: readonly string[]): boolean {
  return isProbe(path) || (path.length === 1 && ['health', 'metrics', 'stats'].includes(path[0] as string))
}

/**
 * `isSyncing` says whether a host that starts still waits for its peers' data. Peers that are out of reach
 * count only once a client has come, because they may start only when this host is ready.
 */
export function probeRoute(hasClosed: () => boolean, isUnwritable: () => boolean, isSyncing = () => false): Route {
  return ({ path }) => {
    if (!isProbe(path)) return null
    const [probe = ''] = path
    const why = hasClosed()
      ? 'the store is closed'
      : probe === 'ready' && isUnwritable()
      ? 'the journal cannot be written'
      : probe === 'ready' && isSyncing()
      ? 'the host is catching up with its peers'
      : null
    return { status: why === null ? 200 : 503, json: { [probe]: why === null, ...(why === null ? {} : { why }) } }
  }
}

/** Whether the store is closed. A closed store can be read, but no longer replicates. */
export function isClosed({ core }: GossipNode): boolean {
  try {
    core.checkOpen('nothing was asked')
    return false
  } catch {
    return true
  }
}

/**
 * Returns why the journal cannot be written, or null. All writes are refused during such a fault.
 */
export function journalFault({ core }: GossipNode): string | null {
  return journalOf(core)?.failure?.message ?? null
}
