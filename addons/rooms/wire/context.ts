/**
 * Defines what the streams of a host share, and how they call the user's `allow` and `want`.
 */
import { isGranted } from '../../../lib/base/grants.js'
import type { RoomRule } from '../options.js'
import type { RoomCache } from '../room-cache.js'
import type { RoomContext } from '../room.js'
import type { LoadPace } from './load-pace.js'
import type { Watchers } from './watchers.js'

export type StreamContext = RoomContext & {
  readonly cache: RoomCache
  readonly watchers: Watchers
  /** The streams whose peers were refused a room. */
  readonly refused: Watchers
  /** The pace of all streams together. */
  readonly pace: LoadPace
  /** The sessions of all peers that count toward `keptMax`. */
  readonly kept: Set<object>
  /** Identifies this start of the host, so that it notices a stream to itself. */
  readonly token: string
  readonly random: () => number
  /** What a stream's link knows of its peer may have changed: for one room, or for all. */
  reviewPeer(link: object, name?: string): void
  /** The session of a room that a link's peer has opened is about to begin. */
  serve(link: object, name: string): void
  /** Counts a room that a peer has asked for in vain. */
  countRefusal(): void
}

/** A rule that fails for each of many names is reported once in this time. */
const quietMs = 1_000

/** Returns a test of names that never throws. If the user's function fails, the answer is no. */
export function testOf(option: 'allow' | 'want', rule: RoomRule | undefined, context: RoomContext): (name: string) => boolean {
  if (typeof rule !== 'function') return () => rule === true
  let reportedAt = -Infinity
  return (name) => {
    try {
      return isGranted(option, rule(name))
    } catch (error) {
      const now = context.time.now()
      if (now < reportedAt + quietMs) return false
      reportedAt = now
      context.report('error', error, name)
      return false
    }
  }
}
