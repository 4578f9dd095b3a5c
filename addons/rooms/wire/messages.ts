/**
 * Defines and validates the frames of a stream of rooms. See spec/rooms.md.
 *
 * The layer's own frames have the field `$`. All others belong to the current channel's session.
 */
import type { LazySet } from '../../../lib/base/lazy.js'
import { isCount } from '../../../lib/base/limits.js'
import { isList, isToken, must } from '../../../lib/protocol/wire/checks.js'
import type { Frame } from '../../../lib/protocol/wire/message.js'
import { isRoomName } from '../options.js'

export const roomsVersion = 1

/** Names in one message. Part of the protocol. */
export const namesMax = 1_000

/** One character of `seen`. */
export const verdicts = { same: '=', differs: '!', forbidden: 'x', limit: '+' } as const

/** What an end says in `shut`. `done` means that the peer has acknowledged all that this end holds. */
export const words = { done: true, unfinished: false, refused: null } as const

export type Word = (typeof words)[keyof typeof words]

export type Message =
  | ['hi', version: number, token: string, isAmongFew?: unknown, user?: string]
  | ['want', names: string[], digests: (string | null)[]]
  | ['seen', verdicts: string]
  | ['wake', names: string[]]
  | ['again']
  | ['open', channel: number, name: string]
  | ['shut', channel: number, word: Word, reason?: string]
  | ['keep', channel: number]
  | ['ping']
  | ['pong']
  | ['end']
  | ['bye', code: string]

/** A frame of a stream of rooms. A number says that the following frames belong to that channel. */
export type RoomsFrame = Frame | { $: number | unknown[]; v?: 'rooms' }

export function frameOf(message: Message): RoomsFrame {
  // A single store of any release takes `v` for a hello, and then names that version in its error.
  return message[0] === 'hi' ? { $: message, v: 'rooms' } : { $: message }
}

/**
 * Returns a message, or null if its type is unknown. A later version may add types and fields.
 *
 * @throws GossipError `ERR_FRAME`
 */
export function parseMessage(message: unknown): Message | null {
  must(Array.isArray(message) && isToken(message[0]), 'message of rooms')
  const type = message[0] as Message[0]
  if (!Object.hasOwn(validators, type)) return null
  must(validators[type](message[1], message[2], message[3], message[4]), `${type} of rooms`)
  return message as Message
}

/** What a log may show of a frame; null for a ping, or a session's frame. An extension's fields may be tokens and tickets. */
export function traceOf(frame: unknown): unknown[] | null {
  const message = (frame as { $?: unknown } | null)?.$
  if (!Array.isArray(message) || !isToken(message[0])) return null
  const type = message[0]
  if (type === 'ping' || type === 'pong') return null
  return Object.hasOwn(validators, type) ? message as unknown[] : [type]
}

const validators: Record<Message[0], (...fields: unknown[]) => boolean> = {
  hi: (version, token, _, user) => isCount(version) && isToken(token) && (user === undefined || isToken(user)),
  want: (names, digests) => areNames(names) && isList(digests, isDigest) && digests.length === names.length,
  seen: (answers) => typeof answers === 'string' && answers.length <= namesMax && /^[=!x+]*$/.test(answers),
  wake: areNames,
  again: () => true,
  open: (channel, name) => isChannel(channel) && channel > 0 && isRoomName(name),
  shut: (channel, word, reason) =>
    isChannel(channel) && (word === null || typeof word === 'boolean') && (reason === undefined || isToken(reason)),
  keep: isChannel,
  ping: () => true,
  pong: () => true,
  end: () => true,
  bye: isToken
}

export function isChannel(number: unknown): number is number {
  return Number.isSafeInteger(number) && number !== 0
}

function areNames(names: unknown): names is string[] {
  return Array.isArray(names) && names.length <= namesMax && names.every(isRoomName)
}

function isDigest(digest: unknown): digest is string | null {
  return digest === null || digest === '' || isToken(digest)
}

/** Removes the first names of a set, and returns them: as many as fit into a message. */
export function takeNames(set: LazySet<string>): string[] {
  const names: string[] = []
  for (const name of set) {
    set.delete(name)
    names.push(name)
    if (names.length === namesMax) break
  }
  return names
}
