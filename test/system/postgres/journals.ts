/**
 * Keeps the journals of a user's rooms in maps, which a test can copy.
 */
import type { Entry, Journal } from '../../../lib/protocol/persistence/journal.js'
import type { RoomJournals } from '../../../addons/entries/rooms.js'

export type Disk = Map<string, Map<string, string>>

export function journalsInMaps(disk: Disk = new Map()): RoomJournals {
  return {
    remove: async (name) => void disk.delete(name),
    async open(name) {
      const entries = disk.get(name) ?? new Map<string, string>()
      const journal: Journal = {
        durable: 'sync',
        doubt: disk.has(name) ? null : 'there was no journal',
        damaged: false,
        source: null,
        onFault: null,
        load: (each) => entries.forEach((value, key) => each(key, value)),
        write(batch: readonly Entry[], done) {
          for (const [key, value] of batch) void (value === null ? entries.delete(key) : entries.set(key, value))
          queueMicrotask(() => done(null))
        },
        rewrite(done) {
          entries.clear()
          journal.write([...journal.source?.entries() ?? []], done)
        },
        close: (done) => queueMicrotask(() => done(null))
      }
      disk.set(name, entries)
      return journal
    }
  }
}
