/**
 * Defines what the row `pub` needs of a system: a server that stores rooms, and its users.
 */

/** `secret` is for users, and `ticket` for the server. Both are empty without encryption. */
export type Room = { name: string; secret: string; ticket: string }

export type Say = (name: string, message: { by: string; text: string }) => void

export type Chat = {
  createRoom(): Promise<Room>
  /** Starts the server on loopback, and returns its port. */
  listen(folder: string, rooms: readonly Room[]): Promise<number>
  /** Connects a user, and resolves when it is in sync. `hear` is called for each message of another user. */
  join(url: string, room: Room, user: string, hear: () => void): Promise<Say>
}

/** One process plays all users, and so may answer late. No system may end a connection for that. */
export const timeoutMs = 300_000
