/**
 * Opens and closes the servers of any host: Unix sockets, and HTTP with the page.
 */
import { isIP } from 'node:net'
import { Failure, messageOf } from '../common/exit-codes.js'
import { socketMs } from '../common/limits.js'
import { markedSockets } from '../common/socket-folders.js'
import { isPipeFile } from '../common/windows-named-pipe.js'
import type { Route } from '../http/answer.js'
import { isAsset } from '../http/routes/assets.js'
import { HttpServer } from '../http/server.js'
import type { BaseLog } from './base-log.js'
import type { Endpoints } from './endpoint-flags.js'
import { HostPipe } from './named-pipe.js'
import { HostSocket, removeDeserted, UnusableSocketPath } from './unix-socket.js'

/** The routes of each kind of server. `takeSessions` gets an HTTP server that allows writes. */
export type Served = { socket: readonly Route[]; http: readonly Route[]; takeSessions?(server: HttpServer): Promise<void> }

export class Servers {
  /** The URL of the page, once HTTP is open. */
  url: string | null = null
  private readonly sockets: (HostSocket | HostPipe)[] = []
  private http: HttpServer | null = null
  private opening: Promise<void> = Promise.resolve()
  private closing = false
  private timer: NodeJS.Timeout | null = null

  /** @throws Failure if an endpoint cannot be opened. */
  open(endpoints: Endpoints, log: BaseLog | null, served: Served): Promise<void> {
    this.opening = this.openAll(endpoints, log, served)
    return this.opening
  }

  /** Closes the servers, including those that are still opening. `end` closes what they serve. */
  async close(end: () => Promise<void>): Promise<void> {
    this.closing = true
    if (this.timer !== null) clearInterval(this.timer)
    // The caller of `open` gets this error.
    await this.opening.catch(() => {})
    await Promise.all([...this.sockets.map((socket) => socket.acceptAll()), this.http?.acceptAll()])
    const ended = end()
    await Promise.all([...this.sockets.map((socket) => socket.close(ended)), this.http?.close(ended), ended])
  }

  private async openAll({ socket, http }: Endpoints, log: BaseLog | null, served: Served): Promise<void> {
    const more = log === null ? {} : { onError: (error: unknown, during: string) => log.fault(`${during} failed`, error) }
    await this.openSockets(socket ?? [], () => new HttpServer({ routes: served.socket, writer: true, guard: null, ...more }), log)
    if (http === null || this.closing) return
    const server = new HttpServer({ routes: served.http, writer: http.write, guard: http, open: isAsset, ...more })
    const port = await server.listen(http.address, http.port).catch((error: unknown) => {
      throw new Failure(`cannot serve HTTP at ${http.address}:${http.port}: ${messageOf(error)}.`)
    })
    this.http = server
    this.url = `http://${isIP(http.address) === 6 ? `[${http.address}]` : http.address}:${port}`
    if (http.write) await served.takeSessions?.(server)
    const note = http.readers === 'nobody' && http.token === undefined ? ' (it serves no values without --http-token)' : ''
    log?.announce('http', this.url, `its page is ${this.url}${note}`)
  }

  /**
   * Opens the sockets, and recreates removed ones. The first socket is required. The others serve
   * commands of other environments, and are optional.
   */
  private async openSockets(paths: readonly string[], makeServer: () => HttpServer, log: BaseLog | null): Promise<void> {
    for (const path of paths) {
      if (this.closing) return
      const socket = isPipeFile(path) ? new HostPipe(path, makeServer()) : new HostSocket(path, makeServer)
      try {
        await socket.open()
        this.sockets.push(socket)
      } catch (error) {
        if (path === paths[0] || !(error instanceof UnusableSocketPath)) throw error
        log?.fault(`no socket is made at ${path}`, error.why)
      }
    }
    const [first] = paths
    if (first === undefined || this.closing) return
    log?.announce('socket', first, `its socket is ${first}`)
    const restore = (): void => {
      for (const socket of this.sockets) {
        socket.restore().catch((error: unknown) => log?.fault(`the socket ${socket.path} cannot be made again`, error))
      }
    }
    this.timer = setInterval(restore, socketMs).unref()
    if (paths.length > 1) await removeDeserted(markedSockets())
  }
}
