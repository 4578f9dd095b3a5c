/**
 * Connects nodes on one machine over Unix sockets, like `unix:///run/calls/alpha.sock`.
 *
 * Any process with write permission on the socket can connect.
 */
import { lstatSync, renameSync, rmSync, type Stats } from 'node:fs'
import net from 'node:net'
import { misuse } from '../../lib/base/errors.js'
import { shownAddress } from '../../lib/base/redact-address.js'
import { listen, opened, reached } from '../../lib/transport/ip.js'
import { duplexOf } from '../../lib/transport/socket.js'
import type { Transport } from '../../lib/transport/transport.js'

/** The longest socket path that all systems allow. A longer path would be truncated silently. */
const pathBytesMax = 103

/** Error codes that mean no process listens. Others, such as a full backlog, mean one does. */
const abandonedCodes: ReadonlySet<string> = new Set(['ECONNREFUSED', 'ENOENT', 'ENOTSOCK', 'EPROTOTYPE'])

const notOnWindows = 'Node has no Unix sockets on Windows: use tcp://127.0.0.1 with a key'

/** Creates the transport. */
export function unix(): Transport {
  return {
    async listen(uri, accept) {
      const path = pathOf(uri)
      // Node takes a path that begins with two slashes for a named pipe.
      if (process.platform === 'win32' && !path.startsWith('//')) throw misuse(notOnWindows)
      const found = statOf(path)
      // Another host may replace the abandoned socket during the check.
      if (found?.isSocket() === true && !await isListening(path) && isSame(found, statOf(path))) rmSync(path, { force: true })
      const server = net.createServer({ allowHalfOpen: true }, (socket) => accept(duplexOf(socket), null))
      await listen(server, { path })
      const own = statOf(path)
      return {
        uri,
        close: () => {
          closeOwnSocket(path, own, () => server.close())
        }
      }
    },
    connect: (uri, signal) => opened(net.connect({ path: pathOf(uri), allowHalfOpen: true }), 'connect', signal),
    check: (uri) => {
      pathOf(uri)
    },
    reach(advertised, { remoteAddress }) {
      reached('localhost', remoteAddress)
      return advertised
    }
  }
}

/** Whether a process listens at a path. */
export function isListening(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = net.connect({ path })
    socket.on('connect', () => {
      socket.destroy()
      resolve(true)
    })
    socket.on('error', ({ code = '' }: NodeJS.ErrnoException) => resolve(!abandonedCodes.has(code)))
  })
}

/**
 * Calls `close`, which closes the server that created the socket `own` at `path`.
 *
 * Node then removes whichever file is at that path. So the socket of a newer host is moved aside
 * during the call.
 */
export function closeOwnSocket<Result>(path: string, own: Stats | null, close: () => Result): Result {
  const aside = `${path}.${process.pid}~`
  const isAside = own !== null && !isSame(own, statOf(path)) && tryRename(path, aside)
  try {
    return close()
  } finally {
    if (isAside) tryRename(aside, path)
  }
}

/** Returns false if the file is gone or its folder is not writable. Node cannot remove it then. */
function tryRename(from: string, to: string): boolean {
  try {
    renameSync(from, to)
    return true
  } catch {
    return false
  }
}

/** Returns null if the path is missing or not accessible. */
function statOf(path: string): Stats | null {
  try {
    return lstatSync(path)
  } catch {
    return null
  }
}

function isSame(one: Stats, other: Stats | null): boolean {
  return one.ino === other?.ino && one.dev === other.dev
}

function pathOf(uri: string): string {
  const path = uri.replace(/^unix:\/\//, '')
  if (path.startsWith('/') && Buffer.byteLength(path) <= pathBytesMax) return path
  if (process.platform === 'win32') throw misuse(notOnWindows)
  const form = `unix:///run/alpha.sock, with a path of at most ${pathBytesMax} bytes`
  throw misuse(`a Unix socket address must be like ${form}, not ${shownAddress(uri)}`)
}
