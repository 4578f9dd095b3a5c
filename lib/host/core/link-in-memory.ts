/**
 * Connects two hosts of one process in memory.
 */
import { misuse, shown } from '../../base/errors.js'
import type { Duplex } from '../../base/pull.js'
import type { Frame } from '../../protocol/wire/message.js'
import type { StreamOptions } from './options.js'

/** An object that creates streams: a store, a flood, a bus, or their shared core. */
export type Linkable = { readonly host: string; createStream(options: StreamOptions): Duplex<Frame, unknown> }

/**
 * Connects two hosts, which then expect each other. Returns a function that cuts the link.
 *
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
    throw misuse(`link needs two different hosts, but both are called "${a.host}": give each its own name in the option host`)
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
