/**
 * Defines what groups need of a device: a browser profile with its tabs, or a folder in Node.
 */
import type { Store } from '../../lib/host/store/store.js'
import type { AnyRoomsOptions } from '../rooms/options.js'
import type { OpenRoom, Rooms } from '../rooms/rooms.js'

export type GroupRooms = Rooms<Store>
export type GroupStore = OpenRoom<Store>

/** Whose journal a tab may take. `hidden` includes tabs that do not answer. */
export type TakeFrom = 'nobody' | 'hidden' | 'anybody'

/** The stored catalog. Version 0 has no text. */
export type Versioned = { version: number; text: string | null }

/** Sends texts to the device's other tabs that listen under the same name. */
export type TabChannel = { post(text: string): void; close(): void }

export interface Device {
  read(): Promise<Versioned>
  /** Stores the catalog on the disk. Resolves with false if another tab has stored this version first. */
  write(version: number, text: string): Promise<boolean>
  /** Resolves with all receipts (pub/ack-receipts.ts), by their keys. */
  readReceipts(): Promise<Map<string, string>>
  /** Stores receipts, and removes those without a text. A crash may lose or cut any of them. */
  writeReceipts(texts: ReadonlyMap<string, string | null>): Promise<void>
  /**
   * Opens the rooms of the journal with this number; null if its holder keeps it. If another tab takes
   * the journal later, the rooms close, and cannot change it any more.
   */
  take(slot: number, from: TakeFrom, options: Omit<AnyRoomsOptions, 'journal'>): Promise<GroupRooms | null>
  channel(name: string, receive: (text: string) => void): TabChannel
  isVisible(): boolean
  /** Calls `listener` whenever `isVisible` may have changed, until `close`. */
  watch(listener: () => void): void
  /** Takes a link out of the address bar, if its secret begins with this text. */
  hide(secret: string): void
  close(): Promise<void>
}
