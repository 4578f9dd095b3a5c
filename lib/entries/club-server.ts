/**
 * Public API of `pull-gossip/club-server`: a club's pub, for Node.
 */
import { listen, readBody } from '../club/server/http.js'
import { openPub } from '../club/server/pub.js'

export { Login } from '../club/shared/login.js'
export type { LoginOptions } from '../club/shared/login.js'
export { Refusal } from '../club/shared/refusal.js'
export { readJson } from '../club/server/http.js'
export type { MemberRoutes, PublicRoutes } from '../club/server/http.js'
export { operate } from '../club/server/operator.js'
export { startPub } from '../club/server/pub.js'
export type { ClubPub, ClubPubOptions } from '../club/server/pub.js'

/** @internal What the files of example/friends/club exported in 0.9.0. Users copy those files, so this must last. */
export const formerExports = { listen, readBody, startPub: openPub }
