/**
 * Serves a node at its endpoints: its routes, and WebSockets for pages.
 */
import { isGossipError } from '../../lib/base/errors.js'
import type { GossipNode } from '../../addons/node/node.js'
import { ws } from '../../addons/transports/ws.js'
import { meetMs } from '../common/limits.js'
import type { Endpoints } from './endpoint-flags.js'
import { messageOf } from '../common/exit-codes.js'
import type { HostLog } from './log.js'
import type { SignedPub } from './signed-pub.js'
import { kindPaths } from '../common/kinds.js'
import { unlessAborted, type Route } from '../http/answer.js'
import type { Operations } from '../http/api/operation.js'
import { table } from '../http/api/table.js'
import { routesOf } from '../http/routes/all.js'
import type { HttpServer } from '../http/server.js'
import { HostStateWatch } from '../http/state/host-state.js'
import { Servers } from './servers.js'

/** The path of the WebSocket for pages. */
const sessionPath = '/gossip'

/** First path segments of requests for values. */
const values: ReadonlySet<string> = new Set([...kindPaths, 'names'])

/** First path segments at which a POST writes. At all others it reads, as some monitors do. */
const written = new Set(Object.entries<Operations>(table).filter(([, { post }]) => post).map(([path]) => path.split('/')[1]))

/** A node with its endpoints. */
export class ServedNode {
  readonly watch: HostStateWatch
  private readonly servers = new Servers()

  constructor(
    readonly node: GossipNode,
    /** With a journal, a write is answered only after the journal has it. */
    private readonly hasJournal = false,
    pub: SignedPub | null = null
  ) {
    this.watch = new HostStateWatch(node, pub)
  }

  /** The URL of the page, once HTTP is open. */
  get url(): string | null {
    return this.servers.url
  }

  /**
   * Opens the endpoints.
   *
   * @throws Failure if one of them cannot be opened.
   */
  open(endpoints: Endpoints, log: HostLog | null): Promise<void> {
    const routes = this.hasJournal ? routesOf(this.watch).map((route) => this.keeping(route)) : routesOf(this.watch)
    return this.servers.open(endpoints, log, {
      http: routes,
      socket: this.waitForPeers(routes),
      takeSessions: (server) => this.takeSessions(server, endpoints.http?.clients)
    })
  }

  /** Closes the node and its endpoints, including those that are still opening. */
  close(leave = false): Promise<void> {
    return this.servers.close(() => this.node.close({ leave }))
  }

  /** Lets pages connect by a WebSocket on the HTTP server, as hosts or as clients. */
  private async takeSessions(server: HttpServer, clients: boolean | undefined): Promise<void> {
    const { accepted, refused } = this.node.listening
    // The server's guard checks the origin.
    const transport = ws({ server: server.http, origins: '*', check: (request) => server.admit(request), clients })
    await transport.listen(`ws://localhost${sessionPath}`, accepted, refused)
  }

  /**
   * Wraps a route so that it answers a write only after the journal has it.
   *
   * If the journal fails, the answer says that the write was applied. A client that repeated it
   * would count twice.
   */
  private keeping(route: Route): Route {
    return async (request) => {
      const answer = await route(request)
      const isWrite = request.method === 'DELETE' || (request.method === 'POST' && written.has(request.path[0]))
      if (answer === null || !isWrite || ('json' in answer && answer.refuses)) {
        return answer
      }
      try {
        await this.kept()
        return answer
      } catch (error) {
        const code = isGossipError(error) ? error.code : 'failed'
        // No peer has the write, and this process stops. A moved folder has the write. A folder
        // that another process took over does not.
        if (code === 'ERR_LOCKED') {
          const isGone = (error as Error).cause !== undefined
          const message = isGone
            ? `the write may be kept: ${messageOf(error)} Check it once the host runs again, before you repeat it.`
            : `the write is lost: ${messageOf(error)}`
          return { status: 503, json: { code, message, written: isGone ? null : false } }
        }
        const message = `the write was made, but the journal does not have it yet. It counts, unless this host stops before: ` +
          `do not repeat it, but check it later. ${messageOf(error)}`
        return { status: 503, json: { code, message, written: true } }
      }
    }
  }

  /** Resolves once the journal has all writes. A stopping host writes the rest while it closes. */
  private async kept(): Promise<void> {
    try {
      // `settled` would sync for each request, whatever `--durable` says.
      this.node.core.checkOpen('the write is saved by the close')
      await this.node.core.journalCloser.kept()
    } catch (error) {
      if (!isGossipError(error) || error.code !== 'ERR_CLOSED') throw error
      await this.node.close()
    }
  }

  /**
   * Delays requests for values until the host has met its peers. Otherwise a new host would first
   * answer from an empty store.
   */
  private waitForPeers(routes: readonly Route[]): Route[] {
    let isStarting = true
    const met = this.node.ready({ timeoutMs: meetMs }).catch(() => {}).then(() => {
      isStarting = false
    })
    return routes.map((route) => (request) => {
      if (!isStarting || !values.has(request.path[0] ?? '')) return route(request)
      return unlessAborted(request.signal, met).then(() => route(request))
    })
  }
}
