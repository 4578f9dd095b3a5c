/**
 * Keeps the journals of rooms in memory. Their writes take virtual time.
 */
import type { Time } from '../../../lib/base/time.js'
import type { RoomJournals } from '../../../addons/entries/rooms.js'
import { Chance } from '../../../addons/sim/chance.js'
import { Shelf } from '../../../addons/sim/journal.js'

export function journalsInMemory(time: Time): RoomJournals {
  const [shelves, chance] = [new Map<string, Shelf>(), new Chance(1)]
  return {
    async open(name) {
      const shelf = shelves.get(name) ?? new Shelf(chance, { durable: 'sync' })
      shelves.set(name, shelf)
      return shelf.open(time)
    },
    remove: async (name) => void shelves.delete(name)
  }
}
