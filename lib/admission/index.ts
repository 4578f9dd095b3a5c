/**
 * Public API of `pull-gossip/pub`: a server for private groups, which admits new ones within quotas.
 */
import { createRooms } from '../rooms/index.js'
import { startPub, type CreatePubOptions, type Pub } from './pub.js'

export type { Quota } from './ledger.js'
export type { GivenQuota, Owner } from './operator.js'
export type { CreatePubOptions, Pub, PubStreamOptions } from './pub.js'
export type { AdmissionStorage } from './storage.js'

/**
 * Opens a pub. Give each member's connection a stream of `pub.createStream`.
 *
 * Rejects as `createRooms` does, or with `ERR_JOURNAL` if the admissions are damaged or have a newer format.
 *
 * @example
 * ```ts
 * import { createPub } from 'pull-gossip/pub'
 *
 * const pub = await createPub({ host: 'pub', journal: 'groups-pub' })
 * const token = await pub.issueToken('ann') // Ann passes it to createGroups.
 * console.log(token.slice(0, 7)) // prints: token1-
 * await pub.close()
 * ```
 */
export function createPub(options: CreatePubOptions): Promise<Pub> {
  return startPub(options, createRooms)
}
