/**
 * Orders the authors of a catch-up that several hosts send (backlog.ts).
 */
import type { LazyMap } from '../../../base/lazy.js'
import type { Author } from '../../log/author.js'
import { hashFrom, scrambled } from '../../log/hash-lanes.js'

/**
 * The order of a catch-up that other hosts send too. It begins shuffled, and a writer moves to the end
 * when another host has sent some of its changes. So each host sends another part, and none waits.
 * A writer's lives stay together, and keep their order.
 *
 * A different start would not do: a sender that catches up with another stays in step with it,
 * because acknowledgements lag behind both.
 */
export class SharedOrder {
  private readonly livesByHost = new Map<string, Author[]>()
  /** The writers that move before the next frame. One received frame may list 4,000 lives 4,000 times. */
  private readonly moving: Set<Author[]>

  /** Each `seed` gives another order. */
  constructor(authors: Iterable<Author>, seed: string) {
    for (const author of authors) {
      const lives = this.livesByHost.get(author.host)
      if (lives === undefined) this.livesByHost.set(author.host, [author])
      else lives.push(author)
    }
    const salt = hashFrom(0, seed)
    const ranked = Array.from(this.livesByHost.values(), (lives, i) => ({ lives, rank: scrambled(salt + i) }))
    this.moving = new Set(ranked.sort((a, b) => a.rank - b.rank).map(({ lives }) => lives))
  }

  postpone({ host }: Author): void {
    const lives = this.livesByHost.get(host)
    if (lives === undefined) return
    this.moving.delete(lives)
    this.moving.add(lives)
  }

  /** Brings the authors that are left of the catch-up into this order. */
  sort<Lack>(catchUp: LazyMap<Author, Lack>): void {
    for (const lives of this.moving) {
      for (const author of lives) {
        const lack = catchUp.get(author)
        if (lack === undefined) continue
        catchUp.delete(author)
        catchUp.set(author, lack)
      }
    }
    this.moving.clear()
  }
}
