/**
 * Public API of `pull-gossip/pub`: a server for private groups, which admits new ones within quotas.
 */
export { createPub } from '../admission/create.js'
export type { Quota } from '../admission/ledger.js'
export type { GivenQuota, Owner } from '../admission/operator.js'
export type { CreatePubOptions, Pub, PubStreamOptions } from '../admission/pub.js'
export type { AdmissionStorage } from '../admission/storage.js'
