/**
 * Simulates a device with one tab, which has joined some groups and has never connected.
 */
import { ignore } from '../../../lib/base/pull.js'
import { emptyContents } from '../../../addons/groups/catalog.js'
import { newGroup } from '../../../addons/groups/group-row.js'
import type { Device, Versioned } from '../../../addons/groups/device.js'
import { createRooms } from '../../../addons/entries/rooms.js'
import { journalsInMemory } from './journals.js'
import { invitations } from './modes.js'
import type { WorldTime } from './time.js'

export function deviceWith(rooms: string[], time: WorldTime, journal = journalsInMemory(time.clock)): Device {
  const groups = invitations.filter(({ room }) => rooms.includes(room)).map(newGroup)
  let stored: Versioned = { version: 1, text: JSON.stringify({ ...emptyContents(), groups }) }
  return {
    read: async () => stored,
    async write(version, text) {
      stored = { version, text }
      return true
    },
    // The device never restarts.
    readReceipts: async () => new Map(),
    writeReceipts: async () => {},
    take(_slot, _from, given) {
      const options = (room: string) => time.holdFor(Promise.resolve(given.options?.(room)))
      return createRooms({ ...given, options, journal })
    },
    channel: () => ({ post: ignore, close: ignore }),
    isVisible: () => true,
    watch: ignore,
    hide: ignore,
    close: async () => {}
  }
}
