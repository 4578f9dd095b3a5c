/**
 * Public API of `pull-gossip/signed`: stores whose changes are signed, for Node and browsers.
 */
export { createKeys, identityOf, publicKeyOf } from '../signed/keys.js'
export type { Keys, SsbKeys, WebKey } from '../signed/keys.js'
export type { OwnBytes } from '../../lib/base/base64.js'
export { signed } from '../signed/signed.js'
export type { Signed, SignedOptions } from '../signed/signed.js'
export { signBytes, verifyBytes } from '../signed/sign-app-bytes.js'
export type { SignBytesOptions, VerifyBytesOptions } from '../signed/sign-app-bytes.js'
export { followGraph } from '../signed/follow-graph.js'
export type { FollowGraph, FollowGraphOptions } from '../signed/follow-graph.js'
export type { FollowWarning } from '../signed/graph-runner.js'
export type { AnyHandle, ByIdentity, OwnValue } from '../signed/by-identity.js'
export { isIdentity } from '../../lib/protocol/signed/identity.js'
export type { Identity } from '../../lib/protocol/signed/identity.js'
export type { ShareUse } from '../../lib/protocol/signed/identity-shares.js'
export type { Listenable } from '../../lib/host/store/handles/listenable.js'
