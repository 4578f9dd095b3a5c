/**
 * Merges journals into one replica. One journal at a time is in memory beside the result.
 *
 * A journal may be from a backup, and have *unconfirmed* writes under seqs that its host had used
 * before (protocol/lives). An import moves those to a new author, but only if it already holds the
 * changes that the backup lacks. So the authors of unconfirmed writes come last, as an export. All
 * other changes are handed over directly, which is much faster.
 */
import type { Source } from '../../../lib/base/pull.js'
import { realTime } from '../../../lib/base/time.js'
import { turnOf } from '../../../lib/base/turns.js'
import { Export } from '../../../lib/host/store/export.js'
import { Import } from '../../../lib/host/store/import.js'
import { isHiddenKind } from '../../../lib/protocol/replica/name-visibility.js'
import { incomingOf } from '../../../lib/protocol/lives/fork.js'
import type { Author } from '../../../lib/protocol/log/author.js'
import type { Change } from '../../../lib/protocol/log/change.js'
import { isRefusal } from '../../../lib/protocol/replica/acceptance.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'
import { dropPast } from '../../../lib/protocol/replica/sweep.js'
import { lifted, offlineReplica, vast, type OfflineOptions } from './offline-replicas.js'
import { refusal, type OldJournal } from './old-journal.js'
import { Progress, type RenewOptions } from './options.js'

/** The changes between two turns of the event loop. The target's lock is renewed by a timer. */
const changesMax = 5_000

export class JournalMerge {
  readonly #merged: Replica

  /** `options.limits` must have the hosts' `graceMs` and `skewMsMax`. */
  constructor(private readonly options: OfflineOptions, private readonly onProgress: RenewOptions['onProgress']) {
    // With such a skew, no stamp is too far ahead, and no name is over.
    this.#merged = offlineReplica({ ...options, limits: { ...lifted, skewMsMax: vast } })
  }

  async of(journals: readonly OldJournal[]): Promise<Replica> {
    const later: OldJournal[] = []
    for (const journal of journals) {
      const source = this.#read(journal)
      await this.#takeConfirmed(source, journal.folder)
      if (unconfirmedIn(source).length === 0) continue
      if (journal === journals.at(-1)) await this.#takeUnconfirmed(source, journal.folder)
      else later.push(journal)
    }
    for (const journal of later) await this.#takeUnconfirmed(this.#read(journal), journal.folder)
    return this.#merged
  }

  #read(old: OldJournal): Replica {
    const { folder, host, entries } = old
    const progress = new Progress(this.onProgress, { step: 'read', folder, total: entries })
    const journal = old.open(() => progress.add())
    try {
      const source = offlineReplica({ ...this.options, host, journal, limits: { ...this.options.limits, ...lifted } })
      // Another journal may have a new use of such a name, to which the old cells must not be added.
      for (const name of source.log.names) dropPast(source, name)
      return source
    } finally {
      journal.close(() => {})
    }
  }

  async #takeConfirmed(source: Replica, folder: string): Promise<void> {
    const progress = new Progress(this.onProgress, { step: 'merge', folder, total: source.log.size })
    const unconfirmed = unconfirmedIn(source)
    for (let [position, isDone] = [0, false]; !isDone; await turnOf(realTime)) {
      let count = 0
      isDone = source.log.arrivals.after(position, (change) => {
        position = change.arrival
        if (!isHiddenKind(change.name.kind) && !unconfirmed.includes(change.author)) this.#learn(change, folder)
        return (count += 1) < changesMax
      })
      progress.add(count)
    }
  }

  #learn(change: Change, folder: string): void {
    const merged = this.#merged
    const outcome = merged.learn({ ...incomingOf(merged, change), author: merged.log.meet(change.author.id) as Author, from: 0 })
    if (isRefusal(outcome)) throw refusedChange(folder, outcome)
  }

  async #takeUnconfirmed(source: Replica, folder: string): Promise<void> {
    const progress = new Progress(this.onProgress, { step: 'merge', folder, total: source.log.size })
    const starts = ['{"pullGossip":', ...unconfirmedIn(source).map(({ id }) => `{"author":${JSON.stringify(id)},`)]
    const read = await new Promise<Source<string>>((resolve, reject) => {
      new Export(source, {}).to(resolve).catch(reject)
    })
    const chosen: Source<string> = (abort, cb) => read(abort, (end, text = '') => {
      const lines = text.split(/(?<=\n)/)
      progress.add(lines.length)
      cb(end, lines.filter((line) => starts.some((start) => line.startsWith(start))).join(''))
    })
    const { refused } = await new Import(this.#merged, {}, () => turnOf(realTime)).from(chosen)
    const [code] = Object.keys(refused)
    if (code !== undefined) throw refusedChange(folder, code)
  }
}

/** The authors of a journal that have unconfirmed writes. */
function unconfirmedIn({ unconfirmed }: Replica): Author[] {
  return (unconfirmed?.records ?? []).filter(({ hasWrites }) => hasWrites).map(({ author }) => author)
}

function refusedChange(folder: string, code: string): Error {
  return refusal(
    `a change in ${folder} was refused as ${code}`,
    'Renew with the version of pull-gossip, and the option numbers, that wrote it.'
  )
}
