/**
 * Buffers the newest "news" of a host: connections, coherence, refusals and expired names.
 *
 * A reader keeps only a position. Comparing it with `start` shows how many items the reader missed.
 */
import type { PeerView } from '../../../lib/host/core/peer-view.js'
import type { Named } from '../../../lib/host/store/names.js'
import type { GossipNode } from '../../../addons/node/node.js'
import { isMarkerKind } from '../../../lib/protocol/log/marker-names.js'
import { isHiddenKind } from '../../../lib/protocol/replica/name-visibility.js'
import { newsMax } from '../../common/limits.js'

/** `about` is the name that the item concerns, if any. */
type Item = { event: string; data: unknown; about: Named | undefined }

/** The event of an item whose name has returned, or has expired again. Readers send its present state. */
export const turned = 'turned'

export class NewsBuffer {
  /** Items since the start. */
  count = 0
  private readonly ring: Item[] = []
  private readonly listeners = new Set<() => void>()

  constructor({ store, core }: GossipNode) {
    const peer = (event: string) => ({ host }: PeerView): void => this.add(event, { host })
    store.on('connect', peer('connect')).on('sync', peer('sync')).on('disconnect', peer('disconnect'))
    store.on('coherent', () => this.add('coherent', {}))
    store.on('incoherent', (doubts) => this.add('incoherent', { doubts }))
    store.on('refused', ({ peer: { host }, code, count, by }) => this.add('refused', { host, code, count, by }))
    store.on('expire', (name) => this.add('expire', name, name))
    // The store emits nothing when a corrected clock undoes an expiry, or when that name expires again.
    core.attach({
      expire: ({ kind, text: name, isSilent }) => {
        if (isSilent === true && !isHiddenKind(kind) && !isMarkerKind(kind)) this.add(turned, null, { kind, name })
      }
    })
  }

  /** The number of the oldest buffered item. */
  get start(): number {
    return Math.max(0, this.count - newsMax)
  }

  /** Returns a buffered item by its number. */
  item(number: number): Item {
    return this.ring[number % newsMax] as Item
  }

  /** Calls a listener after each new item. Returns a function that removes it. */
  join(listener: () => void): () => void {
    this.listeners.add(listener)
    return () => void this.listeners.delete(listener)
  }

  private add(event: string, data: unknown, about?: Named): void {
    this.ring[this.count % newsMax] = { event, data, about }
    this.count += 1
    for (const listener of this.listeners) listener()
  }
}
