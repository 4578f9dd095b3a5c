/**
 * Publishes and subscribes to the events of one topic, for floods and buses.
 */
import { signalIn, untilAbort, type Ending } from '../../base/abort.js'
import { closedError, GossipError, misuse, shown } from '../../base/errors.js'
import { Delivery } from '../../protocol/events/delivery.js'
import { emit } from '../../protocol/events/emit.js'
import type { DeliveryOptions, TopicReader } from '../../protocol/events/topic-readers.js'
import type { EventBuffer } from '../../protocol/events/event-buffer.js'
import type { Topic } from '../../protocol/events/topic.js'
import { flawIn, textOf } from '../../base/json.js'
import { eventKind } from '../../protocol/kinds/event.js'
import type { Core } from '../core/core.js'
import type { SettledOptions } from '../waits/settled.js'

export type ChannelOptions = DeliveryOptions & {
  /** How many events are kept for disconnected hosts. */
  max: number
  /** The time until an event expires. */
  lifeMs: number
}

export class TopicChannel {
  private readonly events: EventBuffer
  readonly #topic: Topic
  readonly #delivery: Delivery
  #isClosed = false

  constructor(
    private readonly core: Core,
    name: string,
    private readonly options: ChannelOptions,
    private readonly reader: TopicReader
  ) {
    const { eventBuffer } = core.replica
    if (eventBuffer === null)
      throw misuse('a bus or a flood needs the part "events": in a page, use createFullNode, or give createRooms parts: allParts')
    this.events = eventBuffer
    this.#topic = eventBuffer.open(name, options.max)
    this.#delivery = eventBuffer.deliveries.get(this.#topic) ?? new Delivery(eventBuffer, this.#topic, options.replay)
    this.#delivery.add(reader, options)
  }

  /**
   * Emits an event. Returns false if the caller should wait for `drained`.
   *
   * `payload` and `name` are only for error messages. `payload` is the value inside `args` that the
   * user passed, and `name` is what the message calls it.
   *
   * @throws GossipError `ERR_OPTION` if `args` is not JSON, `ERR_FULL`, `ERR_DISK` while the
   * journal cannot be written, `ERR_CLOSED`.
   */
  emit(args: readonly unknown[], payload: unknown, name: string): boolean {
    const { core: { replica }, events } = this
    const { bodyBytesMax, depthMax } = replica.limits
    if (this.#isClosed) throw closedError(this.core.host, 'nothing was emitted')
    replica.checkWritable()
    const text = textOf(args, bodyBytesMax, depthMax)
    if (text === undefined) {
      const flaw = flawIn(payload, name, bodyBytesMax, depthMax - 1)
      throw misuse(`${flaw}, and events carry JSON of at most ${bodyBytesMax} bytes and ${depthMax} levels`)
    }
    return emit(events, this.#topic, replica.kind(eventKind), text, this.options.lifeMs)
  }

  /** Like the core's `settled`, but a host that has missed an event does not count as having confirmed. */
  async settled(options: SettledOptions): Promise<string[]> {
    const missedBy = this.#topic.missed.watch()
    const confirmed = await this.core.settled(options)
    const missed = missedBy(confirmed)
    const hosts = confirmed.filter((host) => !missed.includes(host))
    if (hosts.length >= (typeof options.peers === 'number' ? Math.min(options.peers, confirmed.length) : confirmed.length))
      return hosts
    const problem = `${shown(this.core.host)} has dropped events from its buffer before peer ${shown(missed[0])} had them`
    const remedy = 'Await drained() when emit returns false, or make the buffer larger.'
    throw new GossipError('ERR_UNSENT', `${problem}. That peer has only the later events. ${remedy}`)
  }

  /** Resolves once `emit` would return true, or this channel is closed. */
  drained(options: Ending | undefined): Promise<void> {
    const start = (): Promise<void> => this.events.drained(this.#topic, () => this.#isClosed)
    const withOptions = async (given: Ending): Promise<void> => await untilAbort(signalIn(given, 'drained'), start)
    return options === undefined ? start() : withOptions(options)
  }

  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#delivery.remove(this.reader)
    this.events.resumeEmitters()
  }
}
