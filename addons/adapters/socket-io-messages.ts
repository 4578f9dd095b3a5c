/**
 * Defines what the Socket.IO servers of a network send each other.
 *
 * The types have the numbers of `socket.io-adapter`.
 */
import type { BroadcastFlags, Room } from 'socket.io-adapter'

export const Type = {
  beat: 0,
  broadcast: 3,
  join: 4,
  leave: 5,
  disconnect: 6,
  fetch: 7,
  fetched: 8,
  serverEmit: 9,
  serverAck: 10,
  clientCount: 11,
  clientAck: 12
} as const

type Of<Name extends keyof typeof Type, Data> = { type: (typeof Type)[Name]; data: Data }

/** Selects sockets. */
export type Target = { rooms: Room[]; except: Room[]; flags?: BroadcastFlags | undefined }

/** What a user's call sends. With `requestId`, the caller waits for answers. */
export type Command =
  | Of<'broadcast', { opts: Target; packet: unknown; requestId?: string }>
  | Of<'join' | 'leave', { opts: Target; rooms: Room[] }>
  | Of<'disconnect', { opts: Target; close: boolean }>
  | Of<'fetch', { opts: Target; requestId: string }>
  | Of<'serverEmit', { packet: unknown[]; requestId?: string }>

export type Answer =
  | Of<'fetched', { requestId: string; sockets: unknown[] }>
  | Of<'clientCount', { requestId: string; clientCount: number }>
  | Of<'serverAck' | 'clientAck', { requestId: string; packet: unknown }>

/** The heartbeat of a server, for all its namespaces. */
export type Beat = {
  /** Counts the changes to the list of the server's namespaces. */
  version: number
  /** The whole list, if a server has asked for it. */
  names?: string[]
  /** The difference from the previous version. */
  changes?: [name: string, isOpen: boolean][]
  /** Asks all servers for an answer with their lists. */
  isHello?: true
  /** Asks these servers for an answer, with their list if it is not of this version. */
  asks?: [server: string, version: number][]
  /** The servers whose questions this beat answers, each with the `at` of its question. */
  answers?: [server: string, askedAt: number][]
}

export type Body = Command | Answer | Of<'beat', Beat>

export type Message = Body & {
  /** The sender's adapter, which serves the namespace `nsp`. */
  uid: string
  nsp: string
  /** The adapter whose request this message answers. */
  to?: string | undefined
  /** When it was sent, by the sender's clock. */
  at: number
}

export function isVolatile(body: Body): boolean {
  return body.type === Type.broadcast && body.data.opts.flags?.volatile === true && body.data.requestId === undefined
}
