/**
 * Public API of `pull-gossip/rate-limit`: stores for rate limiters, which all hosts share.
 */
export { fastifyRateLimitStore, rateLimitStore } from '../adapters/rate-limit.js'
export type { Hits } from '../adapters/rate-counter.js'
export type {
  FastifyCall,
  FastifyCallback,
  FastifyRateLimitStore,
  FastifyStore,
  RateLimitOptions,
  RateLimitStore
} from '../adapters/rate-limit.js'
