/**
 * Public API of `pull-gossip/secret-stack`: a plugin that gives each peer a signed store, and
 * replicates it over the peer's connections.
 */
export { gossip, type Plugin, type PluginApi } from '../adapters/secret-stack/plugin.js'
export type { CarryOptions, PeerRoomRule, PluginOptions } from '../adapters/secret-stack/options.js'
