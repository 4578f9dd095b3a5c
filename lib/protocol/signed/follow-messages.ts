/**
 * Puts follows into messages, and writes and reads the *answer* to a long list.
 *
 * An answer says which of the list's keys the other end follows too.
 * The field `common` has a digit for each key. Hosts that use sketches send `lacks`, which has a bit
 * for each key up to the last that is not followed. So it is empty if a pub follows the whole list.
 */
import { fromBase64, toBase64 } from '../../base/base64.js'
import type { Follow } from '../wire/message.js'
import { keyDigits } from './identity.js'

/** A codec that indents its JSON adds at most about this many bytes to each key. */
const paddingBytes = 16

/** About 1,000 keys, or 13 s at 32 kbit/s. A larger message could outlast `timeoutMs` on a slow line. */
const messageBytesMax = 1 << 16

/** How many keys one digit of `lacks` answers. */
export const keysPerDigit = 6

/** What a message says about one key. With both, the peer sends the identity's changes again. */
export type Entry = { key: string; unfollows: boolean; follows: boolean }

/** Returns at least one message. Each fits a frame. */
export function messagesOf(entries: readonly Entry[], all: boolean, frameBytesMax: number): Follow[] {
  const keysMax = Math.floor(Math.min(frameBytesMax, messageBytesMax) / (keyDigits + paddingBytes))
  let message: Follow = { follow: [], unfollow: [], all }
  const messages = [message]
  for (const { key, unfollows, follows } of entries) {
    if (message.follow.length + message.unfollow.length + 2 > keysMax) {
      message = { follow: [], unfollow: [], all }
      messages.push(message)
    }
    if (unfollows) message.unfollow.push(key)
    if (follows) message.follow.push(key)
  }
  return messages
}

export function commonOf(areFollowed: readonly boolean[]): string {
  return areFollowed.map(Number).join('')
}

export function lacksOf(areFollowed: readonly boolean[]): string {
  // Whole groups of three bytes need no padding in base64.
  const bits = new Uint8Array(3 * Math.ceil((areFollowed.lastIndexOf(false) + 1) / 24))
  areFollowed.forEach((isFollowed, i) => {
    if (!isFollowed) bits[i >> 3] = (bits[i >> 3] as number) | (1 << (i & 7))
  })
  return toBase64(bits)
}

/** Returns the keys that an answer follows. */
export function followedOf(keys: readonly string[], common: string | undefined, lacks: string | undefined): string[] {
  if (lacks === undefined) return keys.filter((_, i) => common?.[i] === '1')
  const bits = fromBase64(lacks)
  return keys.filter((_, i) => ((bits[i >> 3] ?? 0) & (1 << (i & 7))) === 0)
}
