/**
 * Answers a peer that wants rooms: compares its digests, wakes it after changes, and accepts its
 * sessions.
 *
 * `allow` is asked before anything else. So a stranger's answers do not depend on which rooms exist,
 * and it causes no load.
 */
import { LazyMap, LazySet } from '../../../lib/base/lazy.js'
import { must } from '../../../lib/protocol/wire/checks.js'
import type { Channel, ShutReason } from './channel.js'
import type { StreamContext } from './context.js'
import type { LoadPace } from './load-pace.js'
import { takeNames, verdicts } from './messages.js'
import type { Outbox } from './outbox.js'
import { anyRoom, type Watcher } from './watchers.js'

/** A load over the limit waits this long at most, and is refused otherwise. It is well within `helloMs`. */
const delayMsMax = 3_000

/** The refused names that a stream remembers. A stranger can invent any number. */
const refusedMax = 100

export class ServingEnd implements Watcher {
  /** The rooms that the peer wants, and whether it was woken since it last asked for each. */
  readonly #watched = new Map<string, boolean>()
  readonly #channels = new Map<string, Channel>()
  /** How many of the channels count toward `keptMax` instead of `sessionsMax`. */
  #keptCount = 0
  /** The rooms that did not exist when the peer opened them; null before the first. */
  #created: Set<string> | null = null
  /** Cancels the delay of a channel's load. */
  readonly #delays = new LazyMap<Channel, () => void>()
  readonly #toWake = new LazySet<string>()
  /** The rooms that were refused since the peer was last asked for its list. `anyRoom` stands for further ones. */
  #refused: Set<string> | null = null
  #isEnded = false

  constructor(
    private readonly context: StreamContext,
    private readonly outbox: Outbox,
    private readonly pace: LoadPace,
    private readonly allows: (name: string) => boolean
  ) {}

  /** Whether the peer wants any room here. */
  get isUsed(): boolean {
    return this.#watched.size > 0
  }

  /** Answers a part of the peer's list. */
  compare(names: string[], digests: (string | null)[]): void {
    const { shared } = this.context.loader
    const answer = names.map((name, i) => this.#verdict(name, digests[i] ?? null)).join('')
    if (shared === null) this.outbox.say('seen', answer)
    else shared.compare(this, names, digests, answer, (text) => this.#isEnded || this.outbox.say('seen', text))
  }

  /** Gives a new channel of the peer its room, or shuts it. */
  accept(channel: Channel): void {
    const { name } = channel
    const { loader, cache, time, limits: { sessionsMax } } = this.context
    must(!this.#channels.has(name), 'open of rooms: that room has a channel')
    const refusal = this.#watch(name) ?? (loader.has(name) || cache.find(name) !== undefined ? null : this.#countCreation(name))
    if (refusal !== null) return channel.shut(refusal)
    const isLoad = cache.find(name) === undefined
    const waitMs = isLoad ? this.pace.waitMs(time.now()) : 0
    if (this.#channels.size - this.#keptCount >= sessionsMax || waitMs > delayMsMax) return this.#turnAway(channel)
    this.#channels.set(name, channel)
    if (isLoad) this.pace.count(time.now())
    if (waitMs === 0) this.#enter(channel)
    else this.#delays.set(channel, time.after(waitMs, () => this.#enter(channel)))
  }

  /** Lets a session that has caught up run beside `sessionsMax` others. Over `keptMax`, the peer gets no answer. */
  keep(channel: Channel): void {
    const { kept, limits: { keptMax } } = this.context
    if (!channel.hasRun || kept.has(channel) || kept.size >= keptMax) return
    kept.add(channel)
    this.#keptCount += 1
    this.outbox.say('keep', channel.number)
  }

  /** Forgets a channel that this end has shut. */
  release(channel: Channel): void {
    if (this.#channels.get(channel.name) === channel) this.#channels.delete(channel.name)
    if (this.context.kept.delete(channel)) this.#keptCount -= 1
    this.#delays.get(channel)?.()
    this.#delays.delete(channel)
  }

  /** Wakes the peer once for a room that has changed. A session covers the change, or says in `shut` that it has not. */
  tell(name: string): void {
    if (this.#watched.get(name) !== false || this.#channels.has(name)) return
    this.#watched.set(name, true)
    this.#toWake.add(name)
    if (this.#toWake.size === 1) this.context.time.soon(() => this.#wake())
  }

  /** Asks `allow` again for all rooms, and asks the peer for its list. */
  reviewAll(): void {
    for (const name of this.#watched.keys()) if (!this.allows(name)) this.#unwatch(name, 'forbidden')
    if (this.#watched.size > 0 || this.#refused !== null) this.#askAgain()
  }

  /** Asks `allow` again for one room. The peer is not told a name that it has not asked for. */
  review(name: string): void {
    if (!this.#watched.has(name)) {
      const wasRefused = this.#refused !== null && (this.#refused.has(name) || this.#refused.has(anyRoom))
      if (wasRefused && this.allows(name)) this.#askAgain()
    } else if (this.allows(name)) this.tell(name)
    else {
      this.#unwatch(name, 'forbidden')
      this.#askAgain()
    }
  }

  end(): void {
    this.#isEnded = true
    for (const name of this.#watched.keys()) this.#unwatch(name, null)
    this.#forgetRefusals()
  }

  #verdict(name: string, digest: string | null): string {
    if (digest === null) {
      this.#unwatch(name, null)
      return verdicts.same
    }
    return verdicts[this.#watch(name) ?? (this.isSame(name, digest) ? 'same' : 'differs')]
  }

  private isSame(name: string, digest: string): boolean {
    return digest !== '' && digest === this.context.cache.digest(name)
  }

  /** Notes that the peer wants a room, or returns why it cannot have it. */
  #watch(name: string): 'forbidden' | 'limit' | null {
    const isWatched = this.#watched.has(name)
    const isAllowed = this.allows(name) && !this.#isEnded
    if (isAllowed && (isWatched || this.#canWatchMore)) {
      if (!isWatched) this.context.watchers.add(name, this)
      this.#watched.set(name, false)
      return null
    }
    this.#unwatch(name, 'forbidden')
    this.#noteRefusal(name)
    this.context.countRefusal()
    return isAllowed ? 'limit' : 'forbidden'
  }

  /** Notes a room that the peer is about to create, or returns why it cannot. */
  #countCreation(name: string): 'limit' | null {
    const { loader, cache, limits: { createdMax, roomsMax } } = this.context
    this.#created ??= new Set()
    const created = this.#created
    if ((created.has(name) || created.size < createdMax) && (loader.shared !== null || cache.countAll() < roomsMax)) {
      created.add(name)
      return null
    }
    this.#noteRefusal(name)
    this.context.countRefusal()
    return 'limit'
  }

  /** A few greedy peers must not lock out all others, so each keeps its share of `allWantsMax`. */
  get #canWatchMore(): boolean {
    const { watchers, limits: { wantsMax, allWantsMax, streamsMax } } = this.context
    const { size } = this.#watched
    return size < wantsMax && (watchers.size < allWantsMax || size < allWantsMax / streamsMax)
  }

  #unwatch(name: string, reason: ShutReason | null): void {
    if (!this.#watched.delete(name)) return
    if (reason !== null) this.#noteRefusal(name)
    this.context.watchers.remove(name, this)
    this.#toWake.delete(name)
    this.#channels.get(name)?.shut(reason)
  }

  #enter(channel: Channel): void {
    this.#delays.delete(channel)
    const { name } = channel
    const { cache, loader: { shared } } = this.context
    const room = cache.take(name)
    // Only the load tells whether a shared storage has the room.
    const refusal = (): 'limit' | null => (shared?.isStored(name) === false ? this.#countCreation(name) : null)
    if (room === null) this.#turnAway(channel)
    else if (!channel.isShut) channel.enter(room, refusal)
  }

  #turnAway(channel: Channel): void {
    this.context.countRefusal()
    channel.shut('busy')
  }

  #noteRefusal(name: string): void {
    if (this.#isEnded) return
    this.#refused ??= new Set()
    const key = this.#refused.size < refusedMax ? name : anyRoom
    if (this.#refused.has(name) || this.#refused.has(key)) return
    this.#refused.add(key)
    this.context.refused.add(key, this)
  }

  #forgetRefusals(): void {
    for (const name of this.#refused ?? []) this.context.refused.remove(name, this)
    this.#refused = null
  }

  #askAgain(): void {
    this.#forgetRefusals()
    this.outbox.say('again')
  }

  #wake(): void {
    while (this.#toWake.size > 0) this.outbox.say('wake', takeNames(this.#toWake))
  }
}
