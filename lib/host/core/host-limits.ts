/**
 * Computes the limits of one host, and makes them consistent with each other.
 */
import { misuse } from '../../base/errors.js'
import { silentPings, withLimits, type GivenLimits, type Limits } from '../../base/limits.js'

/** The most bytes that JSON needs for one character, as in `\u0001`. */
const escapedBytes = 6

/**
 * A constraint: `limit * times + overhead` must not exceed `other`. Independent limits need none,
 * because the tighter one simply applies first.
 */
type Pair = readonly [limit: keyof Limits, other: keyof Limits, overhead?: number, times?: number]

/**
 * Merges `given` into the defaults. A default that conflicts with a given limit is lowered or
 * raised to fit.
 *
 * @throws GossipError `ERR_OPTION` like `withLimits`, or if given limits conflict.
 */
export function hostLimits(given: GivenLimits = {}): Limits {
  const all = withLimits(given)
  // The most bytes that a frame needs besides a change's body: the JSON keys, and the change's
  // `name` and `part` with every character escaped.
  const around = 512 + escapedBytes * (all.nameBytesMax + all.partBytesMax)
  const pairs: Pair[] = [
    ['bodyBytesMax', 'frameBytesMax', around],
    ['removedBytesMax', 'frameBytesMax', around],
    ['digitsMax', 'frameBytesMax', around, 2],
    ['packetBytesMax', 'frameBytesMax', '{"m":}'.length],
    ['batchBytes', 'frameBytesMax', around],
    ['batchMessages', 'messagesMax'],
    // A frame nests a value inside four levels of arrays and objects.
    ['depthMax', 'frameDepthMax', 4],
    ['pingMs', 'timeoutMs', 0.1, silentPings],
    ['backoffMsMin', 'backoffMsMax']
  ]
  for (const [limit, other, overhead = 0, times = 1] of pairs) {
    const space = Math.floor((all[other] - overhead) / times)
    if (all[limit] <= space) continue
    if (given[limit] === undefined && space > 0) all[limit] = space
    else if (given[other] === undefined) all[other] = Math.ceil(all[limit] * times + overhead)
    else {
      const conflict = `${limit} ${all[limit]} must be below ${other} ${all[other]}, which has room for ${Math.max(0, space)}`
      throw misuse(`${conflict}: lower one, or raise the other`)
    }
  }
  // A frame exceeds `batchBytes` by up to one change, so leave space for the largest change.
  const largest = Math.max(all.bodyBytesMax, all.removedBytesMax, 2 * all.digitsMax) + around
  all.batchBytes = Math.max(1, Math.min(all.batchBytes, Math.floor((all.frameBytesMax - largest) / escapedBytes)))
  return all
}
