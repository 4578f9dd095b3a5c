/**
 * Buffers the newest bus events and gaps of a host, for the readers of `/bus`.
 *
 * A reader has no queue, only the number of its next event. A slow one learns how many it missed.
 */
import type { Bus } from '../../../lib/host/bus/bus.js'
import { createBus } from '../../../lib/host/bus/create.js'
import type { Json } from '../../../lib/base/json.js'
import type { GossipNode } from '../../../addons/node/node.js'
import { heardCharsMax, heardMax, tailMax } from '../../common/limits.js'
import { shownJson } from '../../common/text.js'

/** An event, or a gap if `name` is null. `json` is the data sent to readers. */
type Item = { number: number; at: number; host: string; name: string | null; json: string }

/** An item that is an event. */
export type HeardItem = Item & { name: string }

/** The callbacks of a reader. */
export type Listener = {
  /** Called after an item was added. */
  wake(): void
  /** Called before an item is dropped. */
  lose(item: Item): void
}

export class BusBuffer {
  /** Identifies this process in event ids. */
  readonly run = Date.now().toString(36)
  /**
   * Unlike `node.bus`, this bus echoes its own events: `emit` and `listen` are separate commands.
   */
  readonly bus: Bus
  /**
   * Events since the start. `missed` never arrived here. `dropped` were dropped before an absent
   * host got them.
   */
  emitted = 0
  heard = 0
  missed = 0
  dropped = 0
  /** Events and gaps so far. */
  count = 0
  /** The number of the oldest buffered item. */
  start = 0
  private readonly items = new Map<number, Item>()
  private chars = 0
  private readonly listeners = new Set<Listener>()
  private draining: Promise<void> | null = null

  constructor(node: GossipNode) {
    this.bus = createBus({ gossip: node.core, echo: true })
    this.bus.stream.on('hear', ([name, ...args], host) => {
      this.heard += 1
      this.note(host, name, { name, args, host })
    })
    this.bus.stream.on('gap', (gap) => {
      this.missed += gap.to - gap.from + 1
      this.note(gap.host, null, gap)
    })
    this.bus.stream.on('drop', () => {
      this.dropped += 1
    })
  }

  /**
   * Emits an event. Returns false if the caller should pause.
   *
   * @throws GossipError as `emit` of a bus does.
   */
  emit(name: string, args: readonly Json[]): boolean {
    const more = this.bus.emit(name, ...args)
    this.emitted += 1
    return more
  }

  /** Resolves once events can be emitted again. All callers share one promise. */
  drained(): Promise<void> {
    this.draining ??= this.bus.drained().finally(() => {
      this.draining = null
    })
    return this.draining
  }

  /** Returns a buffered item by its number. */
  item(number: number): Item | undefined {
    return this.items.get(number)
  }

  /** Returns the newest events from a number on, at most `tailMax`. */
  tail(above: number): HeardItem[] {
    const from = Math.max(above, this.start, this.count - tailMax)
    const items = Array.from({ length: this.count - from }, (_, i) => this.item(from + i))
    return items.filter((item): item is HeardItem => typeof item?.name === 'string')
  }

  /** Adds a listener. Returns a function that removes it. */
  join(listener: Listener): () => void {
    this.listeners.add(listener)
    return () => void this.listeners.delete(listener)
  }

  private note(host: string, name: string | null, data: object): void {
    const [number, at] = [this.count, Date.now()]
    const item = { number, at, host, name, json: shownJson({ ...data, at }) }
    this.items.set(number, item)
    this.chars += item.json.length
    this.count = number + 1
    for (const listener of this.listeners) listener.wake()
    this.trim()
  }

  private trim(): void {
    while (this.items.size > heardMax || this.chars > heardCharsMax) {
      const item = this.items.get(this.start) as Item
      for (const listener of this.listeners) listener.lose(item)
      this.items.delete(this.start)
      this.chars -= item.json.length
      this.start += 1
    }
  }
}
