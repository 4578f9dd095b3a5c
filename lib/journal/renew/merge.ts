/**
 * Merges journals into one replica, by exporting each and importing it. One journal at a time is in
 * memory beside the result.
 *
 * A journal may be from a backup, and have *unconfirmed* writes under seqs that its host had used
 * before (protocol/lives). An import moves those to a new author, but only if it already holds the
 * changes that the backup lacks. So the authors of unconfirmed writes are imported last.
 */
import type { Source } from '../../base/pull.js'
import { realTime } from '../../base/time.js'
import { turnOf } from '../../base/turns.js'
import { Export } from '../../host/store/export.js'
import { Import } from '../../host/store/import.js'
import type { Replica } from '../../protocol/replica/replica.js'
import { dropPast } from '../../protocol/replica/sweep.js'
import { lifted, offlineReplica, vast, type OfflineOptions } from './offline.js'
import { refusal, type OldJournal } from './old-journal.js'
import { Progress, type RenewOptions } from './options.js'

/** Chooses the lines of an export to import. */
type Filter = (line: string) => boolean

export class Merge {
  readonly #merged: Replica

  /** `options.limits` must have the hosts' `graceMs` and `skewMsMax`. */
  constructor(private readonly options: OfflineOptions, private readonly onProgress: RenewOptions['onProgress']) {
    // With such a skew, no stamp is too far ahead, and no name is over.
    this.#merged = offlineReplica({ ...options, limits: { ...lifted, skewMsMax: vast } })
  }

  async of(journals: readonly OldJournal[]): Promise<Replica> {
    const later: [OldJournal, Filter][] = []
    for (const journal of journals) {
      await this.#take(journal, (source) => {
        const isLate = journal === journals.at(-1) ? null : this.unconfirmedLines(source)
        if (isLate !== null) later.push([journal, isLate])
        return isLate && ((line) => !isLate(line))
      })
    }
    for (const [journal, isLate] of later)
      await this.#take(journal, () => (line) => isLate(line) || !line.startsWith('{"author":'))
    this.#merged.dropQueue.flush()
    return this.#merged
  }

  /** Chooses the lines of the authors that have unconfirmed writes; null if there are none. */
  private unconfirmedLines({ unconfirmed }: Replica): Filter | null {
    const starts = (unconfirmed === null ? [] : [unconfirmed]).filter(({ hasWrites }) => hasWrites)
      .map(({ author }) => `{"author":${JSON.stringify(author.id)},`)
    return starts.length === 0 ? null : (line) => starts.some((start) => line.startsWith(start))
  }

  async #take(old: OldJournal, filterOf: (source: Replica) => Filter | null): Promise<void> {
    const { folder, host, entries } = old
    const progress = new Progress(this.onProgress, { step: 'read', folder, total: entries })
    const journal = old.open(() => progress.add())
    try {
      const source = offlineReplica({ ...this.options, host, journal, limits: { ...this.options.limits, ...lifted } })
      // Another journal may have a new use of such a name, to which the old cells must not be added.
      for (const name of source.log.names) dropPast(source, name)
      await this.#import(source, folder, filterOf(source))
    } finally {
      journal.close(() => {})
    }
  }

  async #import(source: Replica, folder: string, filter: Filter | null): Promise<void> {
    const progress = new Progress(this.onProgress, { step: 'merge', folder, total: source.log.size })
    let [exported, changes] = [Promise.resolve<unknown>(null), 0]
    const onProgress = (now: { changes: number }): void => {
      progress.add(now.changes - changes)
      changes = now.changes
    }
    const read = await new Promise<Source<string>>((resolve, reject) => {
      exported = new Export(source, { onProgress }).to(resolve).catch(reject)
    })
    const chosen: Source<string> = filter === null ? read : (abort, cb) => read(abort, (end, text = '') => {
      cb(end, text.split('\n').filter(filter).map((line) => `${line}\n`).join(''))
    })
    const { refused } = await new Import(this.#merged, {}, () => turnOf(realTime)).from(chosen)
    await exported
    if (Object.keys(refused).length === 0) return
    const counts = Object.entries(refused).map(([code, count]) => `${count} as ${code}`).join(', ')
    throw refusal(
      `changes in ${folder} were refused (${counts})`,
      'Use the version and the numbers with which they were written.'
    )
  }
}
