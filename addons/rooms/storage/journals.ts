/**
 * Defines the storage of rooms: one journal for each room, and one for their index.
 */
import type { Journal } from '../../../lib/protocol/persistence/journal.js'

/**
 * Opens and removes the journals of a host's rooms. Calls for one name never overlap, and a journal
 * is closed before it is removed or renamed.
 */
export interface RoomJournals {
  /**
   * Opens a room's journal, which is empty if there was none.
   *
   * The name '' is the index. It is opened first and closed last, so its lock can guard all rooms.
   * Its writes must be on the disk when they are done (`durable: 'sync'`).
   */
  open(name: string): Promise<Journal>
  /** Removes a room's journal, if there is one. */
  remove(name: string): Promise<void>
  /**
   * Gives a room's journal another name, and replaces any journal of that name. The new one must
   * appear whole or not at all. If a crash leaves the old one too, the next start removes it.
   */
  rename?(from: string, to: string): Promise<void>
  /** Lists the rooms that have a journal. Without it, a damaged index loses names. */
  names?(): Promise<string[]>
  /**
   * Returns the size of a closed room's journal; 0 without a journal. If the size differs from that
   * at the room's close, the journal counts as a backup that was put back.
   */
  sizeOf?(name: string): Promise<number>
  /**
   * Calls `listener` when the journals of closed rooms were deleted, as when a browser clears a site's data.
   *
   * @internal
   */
  watchClearing?(listener: () => void): void
  /**
   * Empties a closed journal if it has outlived such a clearing, and `error` says that it has another
   * owner. Resolves with whether it has.
   *
   * @internal
   */
  discardIfCleared?(name: string, error: unknown): Promise<boolean>
  /**
   * Gets the digest of the user as whom a server has admitted this host. It throws if the journals are another user's.
   *
   * @internal
   */
  bindUser?(user: string): void
}
