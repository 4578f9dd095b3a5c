/**
 * Manages the journal in which a tab writes, and *collects* other journals into it.
 */
import { ignore } from '../../../lib/base/pull.js'
import { AsyncQueue } from '../../common/async-queue.js'
import type { Contents } from '../catalog.js'
import { BackgroundJobs, type GroupsContext } from '../context.js'
import type { TakeFrom } from '../device.js'
import { handOverMove } from '../group-row.js'
import { HeldJournal, takenError } from './held-journal.js'

/** So many journals keep their rooms after a collection, so that later tabs continue their authors. */
const keptJournals = 4

export class OwnJournal {
  readonly jobs: BackgroundJobs
  /** No room is renamed or dropped during a collection. */
  readonly #queue = new AsyncQueue()

  /** @param holder is this tab's name in the journal's row of the catalog */
  constructor(private readonly context: GroupsContext, readonly journal: HeldJournal, readonly holder: string) {
    this.jobs = new BackgroundJobs(context, () => journal.isClosed)
  }

  isHolderIn({ journals, isErasing }: Contents): boolean {
    return !isErasing && journals[this.journal.slot]?.holder === this.holder
  }

  /** Changes the catalog, unless another tab has taken the journal meanwhile. */
  update<Result>(change: (draft: Contents) => Result): Promise<Result> {
    return this.context.catalog.update((draft) => {
      if (!this.isHolderIn(draft)) throw takenError()
      return change(draft)
    })
  }

  review(): void {
    if (!this.journal.isPrepared) this.jobs.start('prepare', null, () => this.prepare())
  }

  /** Runs work during which no room is renamed or dropped. */
  exclusive<Result>(work: () => Promise<Result>): Promise<Result> {
    return this.#queue.run(work)
  }

  prepare(only?: string): Promise<void> {
    return this.#queue.run(() => this.journal.prepare(only))
  }

  /**
   * Brings all changes of another journal onto this journal's disk, and takes over its moves.
   * Resolves with its rooms that belong to no group; null if another tab keeps or takes it.
   */
  collect(slot: number, from: TakeFrom): Promise<string[] | null> {
    return this.#queue.run(async () => {
      this.journal.checkHeld()
      const other = await HeldJournal.take(this.context, slot, from)
      if (other === null) return null
      try {
        return await this.#collect(other)
      } catch (error) {
        if (other.isClosed) return null
        throw error
      } finally {
        await other.close()
      }
    })
  }

  async #collect(other: HeldJournal): Promise<string[] | null> {
    const { journal, context: { catalog } } = this
    const holder = catalog.value.journals[other.slot]?.holder
    if (!this.isHolderIn(catalog.value)) throw takenError()
    while (!(journal.isPrepared && other.isPrepared)) {
      await journal.prepare()
      await other.prepare()
    }
    if (holder !== null) await this.copyFrom(other)
    const isRecorded = await this.update(({ journals, groups }) => {
      const row = journals[other.slot]
      if (row === undefined || row.holder !== holder) return false
      row.holder = null
      for (const group of groups) {
        const { move } = group
        if (move?.slot !== other.slot) continue
        handOverMove(group, journal.slot)
        // A part of a renewal's copy would be counted twice.
        if (move.how === 'renew') row.drops.push(move.room)
      }
      return true
    })
    if (isRecorded && other.slot >= keptJournals) await other.dropAll()
    return isRecorded ? other.otherRooms : null
  }

  private async copyFrom(other: HeldJournal): Promise<void> {
    const { context, journal } = this
    let failure: Error | null = null
    const onEnd = (error: Error | null): void => {
      failure ??= error ?? takenError()
      context.reviewIn(0)
    }
    const from = other.port.createLocalStream({ want: other.isReady, whole: true, onEnd })
    const to = journal.port.createLocalStream({ allow: journal.isReady, onEnd })
    const peer = other.port.watchPeer(from, context.reviewSoon)
    other.rooms.on('stalled', ({ error }) => onEnd(error))
    from.sink(to.source)
    to.sink(from.source)
    await context.until(() => {
      if (failure !== null) throw failure
      return peer.isEqual
    }).finally(() => peer.close())
    for (const room of journal.rooms.names()) {
      if (journal.isReady(room) && !journal.port.isAtRest(room)) await journal.use(room, ignore)
    }
    journal.checkHeld()
  }
}
