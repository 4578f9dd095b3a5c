/**
 * Simulates the databases of one journal of rooms. Only the last tab that took them can use them.
 */
import { GossipError } from '../../../../lib/base/errors.js'
import type { Done, Journal } from '../../../../lib/protocol/persistence/journal.js'
import type { RoomJournals } from '../../../../addons/entries/rooms.js'
import type { Thread } from './thread.js'

type Entries = Map<string, string>

export class Storage {
  readonly databases = new Map<string, Entries>()
  /** The databases whose reading stops at a damaged record, until they are rewritten. */
  readonly damaged = new WeakSet<Entries>()
  #fence = 0

  get rooms(): string[] {
    return [...this.databases.keys()].filter((name) => name !== '')
  }

  journalsOf(thread: Thread): RoomJournals {
    const { databases } = this
    const fence = ++this.#fence
    const fenced = <Result>(use: () => Result): Promise<Result> => thread.store(() => {
      if (fence !== this.#fence) throw new GossipError('ERR_LOCKED', 'another tab has the simulated journal.')
      return use()
    })
    return {
      open: (name) => fenced(() => {
        const entries: Entries = databases.get(name) ?? new Map()
        databases.set(name, entries)
        return journalOf(entries, this.damaged, (change, done) => void fenced(change).then(() => done(null), done))
      }),
      remove: (name) => fenced(() => void databases.delete(name)),
      // As in IndexedDB, these are two steps.
      async rename(from, to) {
        await fenced(() => databases.set(to, new Map(databases.get(from))))
        await fenced(() => databases.delete(from))
      }
    }
  }
}

function journalOf(entries: Entries, damaged: WeakSet<Entries>, store: (change: () => void, done: Done) => void): Journal {
  const journal: Journal = {
    durable: 'sync',
    doubt: damaged.has(entries) ? 'damaged' : null,
    damaged: damaged.has(entries),
    source: null,
    onFault: null,
    load: (each) => entries.forEach((value, key) => each(key, value)),
    write: (batch, done) =>
      store(() => {
        for (const [key, value] of batch) {
          if (value === null) entries.delete(key)
          else entries.set(key, value)
        }
      }, done),
    rewrite: (done) =>
      store(() => {
        entries.clear()
        damaged.delete(entries)
        for (const [key, value] of journal.source?.entries() ?? []) entries.set(key, value)
      }, done),
    close: (done) => store(() => {}, done)
  }
  return journal
}
