/**
 * Public API of `pull-gossip/club-server`: a club's pub, for Node.
 */
import { listen, readBody } from './http.js'
import { openPub } from './pub.js'

export { Login } from '../shared/login.js'
export type { LoginOptions } from '../shared/login.js'
export { Refusal } from '../shared/refusal.js'
export { readJson } from './http.js'
export type { MemberRoutes, PublicRoutes } from './http.js'
export { operate } from './operator.js'
export { startPub } from './pub.js'
export type { ClubPub, ClubPubOptions } from './pub.js'

/** @internal What the files of example/friends/club exported in 0.9.0. Users copy those files, so this must last. */
export const formerExports = { listen, readBody, startPub: openPub }
