/**
 * Connects two hosts of one process in memory.
 */
import { misuse, shown } from '../../base/errors.js'
import type { Duplex } from '../../base/pull.js'
import type { Frame } from '../../protocol/wire/message.js'
import type { StreamOptions } from './options.js'

/** What `link` can connect: a store, a flood, a bus, or the result of `createGossip`. */
export type Linkable = { readonly host: string; createStream(options: StreamOptions): Duplex<Frame, unknown> }

/**
 * Connects two stores, buses or floods of one process in memory, for example in a test. Returns a
 * function that disconnects them. Each expects the other from then on, so while they are
 * disconnected, `coherent` is false and `settled()` waits.
 *
 * @throws GossipError `ERR_OPTION` if both have the same host name.
 * @example
 * ```ts
 * import { createStore, link } from 'pull-gossip'
 *
 * const [alpha, beta] = [createStore({ host: 'alpha' }), createStore({ host: 'beta' })]
 * link(alpha, beta)
 * alpha.counter('calls').increment()
 * await alpha.settled()
 * console.log(beta.counter('calls').value) // prints: 1
 * await Promise.all([alpha.close(), beta.close()])
 * ```
 */
export function link(a: Linkable, b: Linkable): () => void {
  for (const one of [a, b] as Partial<Linkable>[]) {
    if (typeof one?.createStream !== 'function') throw misuse(`link joins two stores, floods, buses or cores, not ${shown(one)}`)
  }
  if (a.host === b.host)
    throw misuse(
      `link needs two different hosts, but both are called "${a.host}": give each its own name in the option host or, if they are signed, its own device and journal`
    )
  const left = a.createStream({ host: b.host, id: b.host })
  const cut = (): void => left.source(true, () => {})
  try {
    const right = b.createStream({ host: a.host, id: a.host })
    left.sink(right.source)
    right.sink(left.source)
  } catch (error) {
    // The first stream would otherwise wait for a peer that never comes.
    cut()
    throw error
  }
  return cut
}
