/**
 * Keeps a member's frames within `frameBytesMax`, although boxes are larger than their changes.
 */
import { misuse } from '../../lib/base/errors.js'
import { tokenBytesMax, type Limits } from '../../lib/base/limits.js'
import { boxBytesFor } from './boxes.js'

/** The most bytes that JSON needs for one character, as in `\u0001`. */
const escapedBytes = 6

/** The JSON around a body, such as a register's stamp, and around a box in its message. */
const aroundBytes = 512

/**
 * A frame grows by this factor at most. The shortest change counts as 14 bytes of a batch. Its box,
 * hashes, seq and expiries have under 280.
 */
const growthMax = 20

/** The bytes of the largest box that a member with these limits sends. Mostly it is a set's removal. */
export function boxBytesMax({ bodyBytesMax, removedBytesMax, digitsMax, nameBytesMax, partBytesMax }: Limits): number {
  const texts = escapedBytes * (tokenBytesMax + nameBytesMax + partBytesMax)
  return boxBytesFor(Math.max(bodyBytesMax, removedBytesMax, 2 * digitsMax) + texts + aroundBytes) + aroundBytes
}

/**
 * Lowers `batchBytes`. A full frame may get two more changes: one, and the one that extends its name.
 *
 * @throws GossipError `ERR_OPTION` if those two may not fit into a frame.
 */
export function memberLimits(limits: Limits): Limits {
  const needed = 2 * boxBytesMax(limits)
  const room = Math.floor((limits.frameBytesMax - needed) / growthMax)
  if (room > 0) return { ...limits, batchBytes: Math.min(limits.batchBytes, room) }
  const problem = `encrypted changes need a frameBytesMax of ${needed + growthMax}, not ${limits.frameBytesMax}`
  throw misuse(`${problem}: raise it at the members and the pub, or lower bodyBytesMax and removedBytesMax`)
}
