/**
 * Creates a client that uses the real clock and the globals of its page or process.
 */
import type { Schema } from '../../lib/base/schema.js'
import { realTime } from '../../lib/base/time.js'
import { Client, type ClientOptions } from './page/client.js'

/**
 * Creates a client, which has no store: its server reads and writes for it.
 *
 * A client's write never counts twice. It counts once as soon as the server that first got it can
 * be reached while the page is open, or has `keep`. After a day, or if that server lost its memory,
 * the client emits `unsure`.
 *
 * In a page the client dials at once. Elsewhere it dials at the first subscription, write or wait.
 * So it dials nothing while a server renders a page.
 *
 * `S` tells the compiler the app's names and values.
 *
 * @throws GossipError `ERR_OPTION` for an unknown or invalid option.
 * @example
 * ```ts
 * import { createClient } from 'pull-gossip/client'
 * import { createNode } from 'pull-gossip/node'
 *
 * const server = createNode({ host: 'web', journal: 'web-data', listen: 'ws://127.0.0.1:4000' })
 * const client = createClient({ connect: 'ws://127.0.0.1:4000' })
 * client.counter('votes').increment()
 * await client.settled()
 * console.log(server.store.counter('votes').value) // prints: 1
 * await client.close()
 * await server.close()
 * ```
 */
export function createClient<S extends Schema = Schema>(options: ClientOptions = {}): Client<S> {
  return new Client<S>(options, globalThis, realTime)
}
