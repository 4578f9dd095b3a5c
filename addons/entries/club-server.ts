/**
 * Public API of `pull-gossip/club-server`: a club's pub, for Node.
 */
import { listen } from '../club/server/http.js'

export { Login } from '../club/shared/login.js'
export type { LoginOptions } from '../club/shared/login.js'
export { Refusal } from '../club/shared/refusal.js'
export { readJson } from '../club/server/http.js'
export type { MemberRoutes, PublicRoutes } from '../club/server/http.js'
export { operate } from '../club/server/operator.js'
export { startPub } from '../club/server/pub.js'
export type { ClubPub, ClubPubOptions } from '../club/server/pub.js'

/** @internal What example/friends/demo.js needs. Clubs have copied that file, so this must last. */
export const formerExports = { listen }
