/**
 * The entry `pull-gossip/client` as Node gets it (scripts/node-bundles.mjs). It dials with the package `ws`.
 *
 * Node's own WebSocket cannot be terminated, so a frozen server keeps the process alive after `close`.
 * It also sends each new dial over its pooled HTTP/2 connection, even if that is the one that has died.
 */
import type { Schema } from '../../lib/base/schema.js'
import { realTime } from '../../lib/base/time.js'
import { warnOnce } from '../../lib/base/warn.js'
import { dialOptions, loadWs, remedyOf } from '../transports/ws-package.js'
import { Client, type ClientOptions } from '../client/page/client.js'
import type { ClientSocketClass, Scope } from '../client/page/globals.js'

/** client/create.ts has the documentation. A window with Node's modules, as in Electron, keeps its own WebSocket, and so its cookies. */
export function createClient<S extends Schema = Schema>(options: ClientOptions = {}): Client<S> {
  const scope: Scope = globalThis
  return new Client<S>(options, scope, realTime, scope.location === undefined ? { load } : scope.WebSocket)
}

/** A server's bundle may lack `ws`, or have it in a form that cannot run. Its client then dials with Node's own class. */
async function load(): Promise<ClientSocketClass> {
  const ws = await loadWs().catch(({ cause }: Error) => {
    const problem = "A client dials with Node's own WebSocket, which can keep the process alive after close()"
    const remedy = 'Keep ws out of a bundle (--external:ws), or pass createClient the option WebSocket.'
    warnOnce(load, 'ws', `${problem}, because it cannot use the package ws (${remedyOf(cause as Error)}). ${remedy}`)
  })
  if (ws === undefined) return WebSocket
  return class extends ws.WebSocket {
    constructor(url: string, protocol: string) {
      const dial = new AbortController()
      super(url, protocol, dialOptions(new URL(url), undefined, dial.signal))
      this.once('close', () => dial.abort())
    }
  }
}
