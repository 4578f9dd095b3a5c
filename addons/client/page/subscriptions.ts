/**
 * Knows the handles that have subscriptions, asks the server for their values, and hands them its
 * rows.
 */
import { GossipError, type GossipErrorCode } from '../../../lib/base/errors.js'
import { parseJson } from '../../../lib/base/parse-json.js'
import { listsMax, rankedMax, topicsMax, type Answer, type Request, type Row, type Topic } from '../messages.js'
import { fullError } from './argument-checks.js'
import type { Write } from './pending-writes.js'
import type { Value } from './value-handles.js'

type Handle = Value<unknown>

export class Subscriptions {
  readonly #watched = new Set<Handle>()
  /** The handles that the server knows of on this connection, by topic. */
  readonly #asked = new Map<string, Handle>()

  /** `report` gets the refusals that no call awaits. It must not call a listener at once. */
  constructor(private readonly report: (error: GossipError) => void) {}

  /** Whether the server has answered all subscriptions. */
  get isAnswered(): boolean {
    return [...this.#watched].every(({ isCurrent, refusal }) => isCurrent || refusal !== null)
  }

  /** @throws GossipError `ERR_FULL` */
  watch(value: Handle, isWatched: boolean): void {
    const watched = this.#watched
    if (!isWatched) return void watched.delete(value)
    if (watched.size >= topicsMax || (value.isList && [...watched].filter(({ isList }) => isList).length >= listsMax)) {
      throw fullError(`subscribes to at most ${topicsMax} names, of which ${listsMax} may be lists`)
    }
    if (isRanked(value) && [...watched].filter(isRanked).length >= rankedMax) {
      throw fullError(`subscribes to at most ${rankedMax} queries by value`)
    }
    watched.add(value)
  }

  /** Returns the highest stamp that a handle or a list shows for the name of a write. */
  stampOf(write: Write): number {
    let stamp = 0
    for (const value of this.#watched) if (value.covers(write)) stamp = Math.max(stamp, value.stampOf(write.name))
    return stamp
  }

  /** Returns the server's row for the name of a write, from any handle or list that has one. */
  rowOf(write: Write): Row | undefined {
    return [...this.#watched].find((value) => value.covers(write) && value.rowOf(write.name))?.rowOf(write.name)
  }

  /**
   * Returns the requests for what has changed since the last call. The early ones subscribe to the values
   * that the writes of `listWrites` change. The drops come first, so that the server's limits hold.
   */
  takeRequests(listWrites: () => readonly Write[]): [early: Request[], late: Request[]] {
    const [asked, watched] = [this.#asked, this.#watched]
    const drops: Request[] = []
    const early: Request[] = []
    const late: Request[] = []
    let writes: readonly Write[] | undefined
    for (const [key, value] of asked) {
      if (watched.has(value)) continue
      asked.delete(key)
      value.setCurrent(false)
      drops.push({ drop: parseJson(key) as Topic })
    }
    for (const value of watched) {
      const topic = value.topic as Topic
      const key = JSON.stringify(topic)
      if (!asked.has(key)) {
        writes ??= listWrites()
        const requests = writes.some((write) => value.covers(write)) ? early : late
        requests.push({ want: topic, ...topic[0] === 'set' && { changes: true } })
      }
      asked.set(key, value)
    }
    return early.length > 0 ? [[...drops, ...early], late] : [[], [...drops, ...late]]
  }

  /** Stores the server's rows, and returns their handles. Calls no listener. */
  receive(is: NonNullable<Answer['is']>): Set<Handle | undefined> {
    return new Set(is.map(([topic, isWhole, rows]) => {
      const value = this.#asked.get(JSON.stringify(topic))
      value?.receive(rows, isWhole)
      return value
    }))
  }

  /** Notes the topics that the server does not serve. */
  refuse(cannot: NonNullable<Answer['cannot']>): void {
    for (const [topic, code] of cannot) {
      const value = this.#asked.get(JSON.stringify(topic))
      if (value) this.#refuse(value, code as GossipErrorCode)
    }
  }

  /** Calls the listeners of the handles that match, if their value has changed. */
  notify(matches: (value: Handle) => boolean): void {
    for (const value of [...this.#watched]) if (matches(value)) value.notify()
  }

  /** Notes that the connection has ended. */
  reset(): void {
    for (const value of this.#asked.values()) value.setCurrent(false)
    this.#asked.clear()
  }

  #refuse(value: Handle, code: GossipErrorCode): void {
    const error = new GossipError(
      code,
      `the server does not answer the query of "${value.name}": its limit rankingsMax is reached; its rows stay as they are.`
    )
    value.setCurrent(false, error)
    if (!value.isAwaited) this.report(error)
  }
}

function isRanked({ topic }: Handle): boolean {
  return topic?.[3]?.order === 'value'
}
