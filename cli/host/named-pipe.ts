/**
 * Serves a host's commands on Windows: at a named pipe, which a file at the socket's path describes.
 * common/windows-named-pipe.ts has the reasons, and the commands' end.
 */
import { once } from 'node:events'
import { rmSync, writeFileSync } from 'node:fs'
import net from 'node:net'
import { dirname } from 'node:path'
import { retryBusySync } from '../../addons/journal/file/busy-retry.js'
import { connectionsMax } from '../common/limits.js'
import { makeFolder, statOf } from '../common/socket-folders.js'
import { addressOf, createPipe, expectPassword, hasHost, readPipe, textOf } from '../common/windows-named-pipe.js'
import type { HttpServer } from '../http/server.js'
import { noSocketError, takenError, UnusableSocketPath } from './unix-socket.js'

export class HostPipe {
  readonly #pipe = createPipe()
  readonly #listener = net.createServer((socket) => this.#admit(socket))
  /** The connections that have not sent the password yet, oldest first. */
  readonly #strangers = new Set<net.Socket>()

  constructor(readonly path: string, private readonly server: HttpServer) {}

  /**
   * Listens, and writes the file. Removes the file of a dead host first.
   *
   * @throws Failure if a host listens there, or if the pipe or the file cannot be created.
   */
  async open(): Promise<void> {
    const { path } = this
    const [found, before] = [statOf(path), readPipe(path)]
    // A host that was killed at its start can leave an empty file.
    if (found !== null && before === null && (!found.isFile() || found.size > 0)) throw noSocketError(path)
    // Another host may replace the file during the check.
    if (await hasHost(path) || (readPipe(path) ?? before)?.id !== before?.id) throw takenError(path)
    try {
      if (found !== null) this.#removeFile()
      await once(this.#listener.listen({ path: addressOf(this.#pipe) }), 'listening')
      this.#writeFile()
    } catch (error) {
      this.#listener.close()
      throw (error as NodeJS.ErrnoException).code === 'EEXIST' ? takenError(path) : new UnusableSocketPath(path, error as Error)
    }
    // A later error concerns one connection that could not be accepted. Its command sees the failure.
    this.#listener.on('error', () => {})
    // At this event, Node begins to track the server's connections and their timeouts.
    this.server.http.emit('listening')
  }

  /** Writes the file again if it was removed and its folder is usable. */
  async restore(): Promise<void> {
    if (statOf(this.path) === null && makeFolder(dirname(this.path)) === null) this.#writeFile()
  }

  acceptAll(): Promise<void> {
    return this.server.acceptAll()
  }

  /** Removes the file and closes all connections, at the latest soon after `ended` resolves. */
  async close(ended?: Promise<unknown>): Promise<void> {
    try {
      if (readPipe(this.path)?.id === this.#pipe.id) this.#removeFile()
    } catch {
      // The next host of this name removes the file.
    }
    this.#listener.close()
    for (const socket of this.#strangers) socket.destroy()
    await this.server.close(ended)
  }

  #admit(socket: net.Socket): void {
    const [oldest] = this.#strangers
    if (oldest !== undefined && this.#strangers.size >= connectionsMax) this.#strangers.delete(oldest.destroy())
    this.#strangers.add(socket)
    expectPassword(socket, this.#pipe.ofCommand).then(() => {
      this.#strangers.delete(socket)
      this.server.http.emit('connection', socket)
      socket.write(this.#pipe.ofHost)
    }, () => this.#strangers.delete(socket))
  }

  #writeFile(): void {
    writeFileSync(this.path, textOf(this.#pipe), { flag: 'wx', mode: 0o600, flush: true })
  }

  #removeFile(): void {
    retryBusySync(() => rmSync(this.path, { force: true }))
  }
}
