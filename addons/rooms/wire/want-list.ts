/**
 * Keeps the list of the rooms that a stream wants, and sends their digests to the peer.
 *
 * It works through the names in portions, so a host with many rooms stays responsive.
 */
import { LazySet } from '../../../lib/base/lazy.js'
import { must } from '../../../lib/protocol/wire/checks.js'
import type { StreamContext } from './context.js'
import { namesMax, takeNames } from './messages.js'
import type { Outbox } from './outbox.js'

/** Messages `want` that may be unanswered. */
const unansweredMax = 16

/** Names that are looked at in one turn. */
const portion = 5 * namesMax

/** After a pass, the next one waits a millisecond for so many names. A peer can ask for passes at will. */
const namesPerMs = 100

export interface ListListener {
  /** A name was looked at. `isWanted` is false only for one that was wanted before. */
  considered(name: string, isWanted: boolean): void
  /** The peer has answered a wanted name with one of `verdicts`. */
  answered(name: string, verdict: string): void
  /** A step is over. */
  stepped(): void
}

export class WantList {
  readonly #wanted = new Set<string>()
  readonly #toSend = new LazySet<string>()
  /** The messages that the peer has not answered, oldest first. */
  readonly #unanswered: { names: string[]; digests: (string | null)[] }[] = []
  /** The names that the current pass has not reached, last first. */
  #ahead: string[] = []
  #isPassDue = false
  #nextPassAt = -Infinity
  #cancelPause: (() => void) | null = null
  #isPlanned = false
  #isEnded = false

  constructor(
    private readonly context: StreamContext,
    private readonly outbox: Outbox,
    private readonly wants: (name: string) => boolean,
    private readonly listener: ListListener
  ) {}

  /** Whether the peer has answered the whole list. */
  get isAnswered(): boolean {
    return !this.#isPassDue && this.#ahead.length + this.#toSend.size + this.#unanswered.length === 0
  }

  has(name: string): boolean {
    return this.#wanted.has(name)
  }

  /** The wanted names that the peer has not answered. */
  unanswered(): string[] {
    if (this.#isEnded) return []
    const ahead = this.#isPassDue ? this.context.loader.names() : this.#ahead
    const listed = [...this.#unanswered.flatMap(({ names }) => names), ...this.#toSend]
    return [...listed.filter((name) => this.has(name)), ...ahead.filter((name) => this.#isWanted(name))]
  }

  /** Asks `want` again for all rooms, and sends the whole list. */
  sendAll(): void {
    this.#isPassDue = true
    this.#plan()
  }

  /** Asks `want` for one room, and tells the peer if that changes the list. With `isAgain` it tells in any case. */
  consider(name: string, isAgain = false): void {
    const isWanted = this.#isWanted(name) && !this.#isEnded
    if (isWanted === this.has(name) && !(isAgain && isWanted)) return
    if (isWanted) this.#wanted.add(name)
    else this.#wanted.delete(name)
    this.#toSend.add(name)
    this.listener.considered(name, isWanted)
    this.#plan()
  }

  /** @throws GossipError `ERR_FRAME` */
  takeAnswer(verdicts: string): void {
    const asked = this.#unanswered.shift()
    must(asked?.names.length === verdicts.length, 'seen of rooms: it answers no want')
    asked.names.forEach((name, i) => {
      if (asked.digests[i] !== null && this.has(name)) this.listener.answered(name, verdicts.charAt(i))
    })
    this.#plan()
  }

  end(): void {
    this.#isEnded = true
    this.#cancelPause?.()
    this.#wanted.clear()
  }

  #isWanted(name: string): boolean {
    return this.context.loader.has(name) && this.wants(name)
  }

  #plan(): void {
    if (this.#isPlanned || this.#isEnded) return
    this.#isPlanned = true
    this.context.time.soon(() => this.#step())
  }

  #step(): void {
    if (this.#isEnded) return
    if (this.#isPassDue && this.#ahead.length === 0) this.#beginPass()
    const canSend = (): boolean => this.#unanswered.length < unansweredMax
    for (const name of canSend() ? this.#ahead.splice(-portion).reverse() : []) this.consider(name, true)
    this.#isPlanned = false
    while (this.#toSend.size > 0 && canSend()) this.#send(takeNames(this.#toSend))
    if (canSend() && (this.#ahead.length > 0 || (this.#isPassDue && this.#cancelPause === null))) this.#plan()
    this.listener.stepped()
  }

  #beginPass(): void {
    const { time, loader } = this.context
    const waitMs = this.#nextPassAt - time.now()
    if (waitMs >= 1) {
      this.#cancelPause ??= time.after(waitMs, () => {
        this.#cancelPause = null
        this.#plan()
      })
      return
    }
    this.#isPassDue = false
    this.#ahead = loader.names().reverse()
    this.#nextPassAt = time.now() + this.#ahead.length / namesPerMs
  }

  #send(names: string[]): void {
    const digests = names.map((name) => (this.has(name) ? this.context.cache.digest(name) : null))
    this.#unanswered.push({ names, digests })
    this.outbox.say('want', names, digests)
  }
}
