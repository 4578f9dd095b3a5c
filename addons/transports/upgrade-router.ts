/**
 * Routes the WebSocket handshakes of an HTTP server by path. Other requests are not affected.
 */
import type { IncomingMessage, Server } from 'node:http'
import type { Duplex } from 'node:stream'

type Route = { path: string; handle: (request: IncomingMessage, socket: Duplex, head: Buffer) => void }

/** Node's types have `shouldUpgradeCallback` only as an option. It is also a property of the server. */
type UpgradingServer = Server & { shouldUpgradeCallback: (request: IncomingMessage) => boolean }

/** Several nodes may share a server. They share its router too, which knows all their paths. */
const routers = new WeakMap<Server, UpgradeRouter>()

/** Passes the handshakes for `path` to `handle`. Returns a function that removes the route. */
export function routeUpgrades(server: Server, path: string, handle: Route['handle']): () => void {
  const router = routers.get(server) ?? new UpgradeRouter(server as UpgradingServer)
  routers.set(server, router)
  return router.add({ path, handle })
}

class UpgradeRouter {
  private readonly routes = new Set<Route>()

  constructor(private readonly server: UpgradingServer) {
    // Java and `curl --http2` offer an upgrade to HTTP/2 with ordinary requests. As soon as a
    // server has an `upgrade` listener, Node would no longer emit those as `request`.
    const shouldUpgrade = server.shouldUpgradeCallback
    server.shouldUpgradeCallback = (request) =>
      shouldUpgrade.call(server, request) && (isWebSocket(request) || !this.isOnlyListener)
  }

  add(route: Route): () => void {
    if (this.routes.size === 0) this.server.on('upgrade', this.onUpgrade)
    this.routes.add(route)
    return () => {
      this.routes.delete(route)
      if (this.routes.size === 0) this.server.off('upgrade', this.onUpgrade)
    }
  }

  private get isOnlyListener(): boolean {
    return this.routes.size > 0 && this.server.listenerCount('upgrade') === 1
  }

  private readonly onUpgrade: Route['handle'] = (request, socket, head) => {
    if (isTaken(socket)) return
    // Node has removed its own error listener. An error only closes this socket.
    socket.on('error', () => {})
    const route = isWebSocket(request) ? this.routeOf(request) : undefined
    if (route !== undefined) route.handle(request, socket, head)
    // `end` alone would leave the socket open until the client closes its half.
    else if (this.isOnlyListener) socket.end('HTTP/1.1 404 Not Found\r\nconnection: close\r\n\r\n', () => socket.destroy())
  }

  /**
   * A slash at the end of a path makes no difference, unless it has its own route. The route for `/`
   * takes all remaining paths, because a proxy may add a prefix.
   */
  private routeOf({ url = '' }: IncomingMessage): Route | undefined {
    const [routes, wanted] = [[...this.routes], URL.parse(url, 'ws://host')?.pathname ?? null]
    return routes.find(({ path }) => path === wanted) ??
      routes.find(({ path }) => `${path}/` === wanted || path === `${wanted}/`) ?? routes.find(({ path }) => path === '/')
  }
}

function isWebSocket({ headers }: IncomingMessage): boolean {
  return headers.upgrade?.toLowerCase() === 'websocket'
}

/** Whether an earlier listener has made a WebSocket of this socket. Every copy of the package `ws` marks it so. */
function isTaken(socket: Duplex): boolean {
  return Object.getOwnPropertySymbols(socket).some(({ description }) => description === 'websocket')
}
