/**
 * Public API of `pull-gossip/private`: stores whose pub cannot read them, for Node and browsers.
 */
export { openGroup } from '../private/group.js'
export type { Group } from '../private/group.js'
export { pubOptions } from '../private/pub-room-options.js'
export type { PubBounds, PubOptions } from '../private/pub-room-options.js'
export { createSecret, roomOf } from '../private/secret.js'
