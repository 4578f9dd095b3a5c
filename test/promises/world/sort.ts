/**
 * Describes a sort of store, on which the suite of promises runs.
 */
import type { Rooms, RoomsOptions } from '../../../addons/entries/rooms.js'
import type { WorldTime } from './time.js'

export type Mode = 'plain' | 'signed' | 'group'

export type Sort = {
  /** Ends the name of each test: "…, in a signed store". */
  name: string
  mode: Mode
  /** The rooms that each user has open. With 0, users and pubs are single stores. */
  openRooms: number
  /** Whether users open their rooms through `createGroups`. */
  isDevice?: boolean
  /** If set, each single store has a file journal, and starts from an image with these counters. */
  imagedCounters?: readonly string[]
  /**
   * Starts the servers of one pub on an empty storage. The first user gets the first server, and so
   * on. Pass all real IO through `time.holdFor`. Default: one server with journals in memory.
   */
  startServers?(options: Omit<RoomsOptions, 'journal'>, time: WorldTime): Promise<Rooms[]>
}
