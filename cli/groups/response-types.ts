/**
 * Defines what a pub of groups tells its page and the commands.
 */

/** How much of a room's name others than the operator get: `group1-` and eight digits. */
export const shortNameChars = 15

/** Why a room's journal cannot be written, and why the tickets file is not applied. */
export type Problems = { unwritable?: string; oldTickets?: string }

/** A room of the tickets file or of an owner, or one that only the disk still has. */
export type RoomState = {
  name: string
  label: string
  /** Empty for a room without an owner. */
  owner: string
  /** Whether the file lists its ticket, or it was admitted. */
  hasTicket: boolean
  /** Whether it has moved, or was renewed or ended. */
  isRetired: boolean
  bytesMax: number
  isLoaded: boolean
  /** The size of its file, or of its rows in a database. */
  diskBytes: number
  /** The bytes that count toward `bytesMax`. Null if the room was not loaded since the start. */
  heldBytes: number | null
  /** The connections that keep the room in sync. */
  peers: number
  /** Whether it has refused changes for lack of space, and has not shrunk since. */
  isFull: boolean
}

/** `file` is the room's file within the journal's folder. Only the operator gets it. */
export type RoomRow = RoomState & { file?: string }

/** An owner, and the use of its quota. `admissions` are those of the last 24 hours. */
export type OwnerRow = {
  name: string
  hasToken: boolean
  rooms: number
  roomsMax: number
  admissions: number
  dailyMax: number
  diskBytes: number
}

/** The answer of `/rooms`. */
export type RoomsAnswer = Problems & {
  host: string
  /** Whether this reader gets no labels and no owners, and only the start of each name. */
  hidesNames: boolean
  bytesMax: number
  tickets: number
  peers: number
  loaded: number
  diskBytes: number
  /** The rooms that match the search. `rows` has the full ones, and then the largest. */
  found: number
  rows: RoomRow[]
  /** The owners that match the search. `owners` has those with the most data. */
  ownersFound: number
  owners: OwnerRow[]
}
