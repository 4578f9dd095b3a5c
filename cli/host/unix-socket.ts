/**
 * Keeps the Unix socket of a running host at its path. Only the host's user can open it.
 *
 * A logout removes /run/user/UID, and cleaners remove old files from /tmp. The host then recreates
 * the socket. It never takes the path of a running host, and never removes the socket of one.
 */
import { rmSync, type Stats } from 'node:fs'
import { dirname } from 'node:path'
import { closeOwnSocket, isListening } from '../../addons/transports/unix.js'
import { Failure, messageOf } from '../common/exit-codes.js'
import { makeFolder, statOf } from '../common/socket-folders.js'
import type { HttpServer } from '../http/server.js'

/** The longest socket path that all systems accept, without the final zero byte. Windows has no bound. */
export const pathBytesMax = process.platform === 'win32' ? Infinity : 103

/** Removes sockets left by killed hosts. A starting host that loses its socket recreates it. */
export async function removeDeserted(paths: readonly string[]): Promise<void> {
  for (const path of paths) {
    if (await isListening(path)) continue
    try {
      rmSync(path, { force: true })
    } catch {
      // The disk is read-only: the socket stays.
    }
  }
}

/** The system cannot create a socket at a path, for example because the disk is full. */
export class UnusableSocketPath extends Failure {
  constructor(path: string, readonly why: Error) {
    super(`cannot listen at ${path}: ${messageOf(why)}.`)
  }
}

export function noSocketError(path: string): Failure {
  return new Failure(`${path} exists and is not a socket; it was left as it is.`)
}

export function takenError(path: string): Failure {
  return new Failure(`a host listens at ${path} already; give this one another --host, or another --socket.`)
}

export class HostSocket {
  private readonly servers: HttpServer[] = []
  private file: Stats | null = null

  constructor(
    readonly path: string,
    private readonly makeServer: () => HttpServer
  ) {}

  /**
   * Listens at the path. Removes the socket of a dead host first.
   *
   * @throws Failure if a host listens there, or if the socket cannot be created.
   */
  async open(): Promise<void> {
    const { path } = this
    if (Buffer.byteLength(path) > pathBytesMax) {
      throw new Failure(`a socket's path has ${pathBytesMax} bytes at most, not ${path}; use --socket PATH, or --no-socket.`)
    }
    const before = statOf(path)
    if (before !== null) {
      if (!before.isSocket()) throw noSocketError(path)
      const isTaken = await isListening(path)
      const now = statOf(path)
      // Another host may have removed or replaced the socket meanwhile.
      if (isTaken || (now !== null && !isSame(before, now))) throw takenError(path)
      rmSync(path, { force: true })
    }
    const server = this.makeServer()
    await new Promise<void>((resolve, reject) => {
      server.http.on('error', (error) => reject(new UnusableSocketPath(path, error)))
      // Node creates the socket synchronously. So the umask affects no other file, and the socket
      // is never open to other users.
      const mask = process.umask(0o177)
      try {
        server.http.listen({ path }, resolve)
      } finally {
        process.umask(mask)
      }
    })
    this.servers.push(server)
    this.file = statOf(path)
  }

  /** Recreates the socket if it was removed and its folder is usable. */
  async restore(): Promise<void> {
    // On Windows the path is that of a named pipe, which cannot be removed.
    if (process.platform === 'win32') return
    if (this.servers.length === 0 || statOf(this.path) !== null || makeFolder(dirname(this.path)) !== null) return
    // The open connections of the old server continue.
    this.servers.at(-1)?.http.close()
    await this.open().catch((error: unknown) => {
      // Another host was faster, or the next check will try again.
      if (!(error instanceof Failure)) throw error
    })
  }

  /** Accepts all pending connections. */
  async acceptAll(): Promise<void> {
    await Promise.all(this.servers.map((server) => server.acceptAll()))
  }

  /** Removes the socket and closes all connections, at the latest soon after `ended` resolves. */
  async close(ended?: Promise<unknown>): Promise<void> {
    await Promise.all(closeOwnSocket(this.path, this.file, () => this.servers.map((server) => server.close(ended))))
  }
}

function isSame(one: Stats, other: Stats): boolean {
  return one.ino === other.ino && one.dev === other.dev
}
