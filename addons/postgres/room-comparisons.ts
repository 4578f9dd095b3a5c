/**
 * Compares the digests of a peer's rooms with the stored ones, so that equal rooms need no load.
 */
import { AsyncQueue } from '../common/async-queue.js'
import { must } from '../../lib/protocol/wire/checks.js'
import { emptyDigest } from '../rooms/loaded-store.js'
import { verdicts } from '../rooms/wire/messages.js'
import type { RoomTables } from './sql/room-tables.js'

/** The lists of one stream that may wait for their answers. A peer sends only a few at a time. */
const waitingMax = 16

export class RoomComparisons {
  readonly #askers = new WeakMap<object, { answers: AsyncQueue; waiting: number }>()

  constructor(private readonly tables: RoomTables, private readonly onError: (error: unknown) => void) {}

  /** See `Sharing.compare`. */
  add(asker: object, names: string[], digests: (string | null)[], given: string, answer: (verdicts: string) => void): void {
    const queue = this.#askers.get(asker) ?? { answers: new AsyncQueue(), waiting: 0 }
    this.#askers.set(asker, queue)
    must(queue.waiting < waitingMax, 'want of rooms: too many are unanswered')
    queue.waiting += 1
    queue.answers.run(async () => {
      // If the database fails, the rooms count as different. Their sessions then report the failure.
      const corrected = await this.#correct(names, digests, given).catch(() => given)
      queue.waiting -= 1
      answer(corrected)
    }).catch(this.onError)
  }

  async #correct(names: string[], digests: (string | null)[], given: string): Promise<string> {
    const mayBeSame = (_: string, i: number): boolean => given[i] === verdicts.differs && digests[i] !== ''
    if (!names.some(mayBeSame)) return given
    const stored = await this.tables.digests(names.filter(mayBeSame))
    const isSame = (name: string, i: number): boolean => mayBeSame(name, i) && digests[i] === (stored.get(name) ?? emptyDigest)
    return names.map((name, i) => (isSame(name, i) ? verdicts.same : given[i])).join('')
  }
}
