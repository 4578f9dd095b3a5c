/**
 * Public API of `pull-gossip/groups` in Node: a device's private groups, with their secrets, links
 * and moves. Pages get `addons/groups/page/index.ts`, with the types of this file.
 */
export { createGroups } from '../groups/create.js'
export type { Groups, GroupsEvents, GroupsStreamOptions } from '../groups/groups.js'
export type { GroupsHandle, GroupState, ListedGroup } from '../groups/published-list.js'
export type { GroupOptions, GroupsOptions, PubCallOptions, RemovalOptions } from '../groups/options.js'
