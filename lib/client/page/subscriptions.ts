/**
 * Knows the handles that have subscriptions, asks the server for their values, and hands them its
 * rows.
 */
import { listsMax, topicsMax, type Answer, type Request, type Topic } from '../../protocol/wire/client-messages.js'
import { fullError } from './checks.js'
import type { Write } from './pending.js'
import type { Value } from './values.js'

type Handle = Value<unknown>

export class Subscriptions {
  readonly #watched = new Set<Handle>()
  /** The handles that the server knows of on this connection, by topic. */
  readonly #asked = new Map<string, Handle>()

  /** Whether the server has answered all subscriptions. */
  get isAnswered(): boolean {
    return [...this.#watched].every(({ isCurrent }) => isCurrent)
  }

  /** @throws GossipError `ERR_FULL` */
  watch(value: Handle, isWatched: boolean): void {
    const watched = this.#watched
    if (!isWatched) return void watched.delete(value)
    if (watched.size >= topicsMax || (value.isList && [...watched].filter(({ isList }) => isList).length >= listsMax)) {
      throw fullError(`subscribes to at most ${topicsMax} names, of which ${listsMax} may be lists`)
    }
    watched.add(value)
  }

  /** Returns the highest stamp that a handle or a list shows for the name of a write. */
  stampOf(write: Write): number {
    let stamp = 0
    for (const value of this.#watched) if (value.covers(write)) stamp = Math.max(stamp, value.stampOf(write.name))
    return stamp
  }

  /** Returns the requests for what has changed since the last call. */
  takeRequests(): Request[] {
    const [asked, watched] = [this.#asked, this.#watched]
    const requests: Request[] = []
    for (const [key, value] of asked) {
      if (watched.has(value)) continue
      asked.delete(key)
      value.setCurrent(false)
      requests.push({ drop: value.topic as Topic })
    }
    for (const value of watched) {
      const key = JSON.stringify(value.topic)
      if (!asked.has(key)) requests.push({ want: value.topic as Topic, ...value.topic?.[0] === 'set' && { changes: true } })
      asked.set(key, value)
    }
    return requests
  }

  /** Stores the server's rows, and returns their handles. Calls no listener. */
  receive(is: NonNullable<Answer['is']>): Set<Handle | undefined> {
    return new Set(is.map(([topic, isWhole, rows]) => {
      const value = this.#asked.get(JSON.stringify(topic))
      value?.receive(rows, isWhole)
      return value
    }))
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
}
