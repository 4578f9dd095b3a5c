/**
 * Creates the errors for a "mismatch": a reason why two hosts cannot talk, such as a wrong key.
 * Both ends get the same error code.
 *
 * A refused host retries forever, so `RepeatFilter` limits how often a reason is reported.
 */
import type { InboundLimit } from '../../dial/inbound-limits.js'
import { isGossipError, type GossipError, type GossipErrorCode } from '../../../lib/base/errors.js'
import { byeError, byes } from '../../../lib/base/connection-failures.js'
import { BoundedMap } from '../../../lib/base/bounded-map.js'

/** Why two hosts cannot talk: the code of the bye that refuses the link. */
export type Mismatch = (typeof mismatches)[number]

/** Why an inbound link is refused. */
export type RefusalReason = InboundLimit | 'peersMax' | 'clientsMax' | Mismatch

/** The shortest interval between two reports of one reason and address. */
const quietMs = 600_000

/** Above this many remembered reports, the oldest is evicted and may be repeated early. */
const reportsMax = 1_000

/** Each mismatch has an error code of the same name, such as `ERR_KEY` for `key`. */
export const mismatches = ['certificate', 'frame', 'hello', 'key', 'name', 'net', 'right', 'self', 'size', 'version'] as const

/** The byes that a node reports with their own code, instead of `ERR_BYE`. */
const codedByes: readonly unknown[] = ['certificate', 'key', 'name', 'net', 'right', 'self', 'version']

function codeOf(why: Mismatch): GossipErrorCode {
  return `ERR_${why.toUpperCase()}` as `ERR_${Uppercase<Mismatch>}`
}

/**
 * If a peer's bye (`ERR_BYE`) names a mismatch, returns the specific error, such as `ERR_KEY`.
 * Returns other errors unchanged.
 */
export function explainBye(error: Error | null, peer: string | null): Error | null {
  if (!isGossipError(error) || error.code !== 'ERR_BYE' || !codedByes.includes(error.cause)) return error
  const word = error.cause as Mismatch
  return byeError(byes, codeOf(word), word, { peer })
}

/** Returns the mismatch that caused an error, or null. */
export function mismatchOf(error: Error | null): { why: Mismatch; error: GossipError } | null {
  if (!isGossipError(error)) return null
  const why = mismatches.find((one) => error.code === codeOf(one))
  return why === undefined ? null : { why, error }
}

/** Lets each reason pass once in ten minutes for each address. */
export class RepeatFilter {
  readonly #reportedAt = new BoundedMap<string, number>(reportsMax)

  /** Returns whether a reason should be reported now, and if so, records that. */
  take(reason: string, address: string | null, now: number): boolean {
    const key = `${reason} ${address ?? ''}`
    if (now < (this.#reportedAt.get(key) ?? -Infinity) + quietMs) return false
    this.#reportedAt.set(key, now)
    return true
  }
}
