/**
 * Provides stores for express-rate-limit, hono-rate-limiter and `@fastify/rate-limit` that all
 * hosts share. As with Redis, a key's window begins with its first hit. A hit waits for no peer, so
 * hits that are still in transit are not counted yet.
 */
import { misuse } from '../base/errors.js'
import type { BasicStore } from '../host/store/basic-store.js'
import type { ExpiringCounter as Counter } from '../host/store/handles/expiring.js'
import { checkedPrefix, counterOf, hit, hitsOf, refund, type Hits } from './rate-counter.js'

/** The options of `rateLimitStore` and `fastifyRateLimitStore`. */
export type RateLimitOptions = {
  /** Separates limiters that have the same keys and the same window length. Default `''`. */
  prefix?: string | undefined
}

/** The option `store` of express-rate-limit and hono-rate-limiter. */
export type RateLimitStore = {
  prefix: string
  init(options: { windowMs: number }): void
  get(key: string): Hits | undefined
  increment(key: string): Hits
  decrement(key: string): void
  resetKey(key: string): void
}

type Callback = (error: Error | null, result?: { current: number; ttl: number }) => void
type Call = (key: string, callback: Callback, windowMs: number) => void
type FastifyStore = { incr: Call; read: Call; decr: Call; child(route: object): FastifyStore }
type Route = { timeWindow?: unknown; routeInfo?: { method?: string; url?: string }; [option: string]: unknown }

/** The option `store` of `@fastify/rate-limit`. */
export type FastifyRateLimitStore = new(options: object) => FastifyStore

/**
 * Returns a store for one limiter of express-rate-limit or hono-rate-limiter. Any string is a key.
 * If `store` is full or closed, a hit throws `ERR_FULL` or `ERR_CLOSED` to the limiter.
 *
 * @throws GossipError `ERR_OPTION`, also if `store` was created without `kinds: [expiringCounter]`.
 */
export function rateLimitStore(store: BasicStore, options: RateLimitOptions = {}): RateLimitStore {
  const prefix = checkedPrefix(store, options, 'rateLimitStore')
  let windowMs = 60_000
  const counter = (key: string): Counter => counterOf(store, `${windowMs}/${prefix}${key}`)
  return {
    prefix,
    init(limiter) {
      windowMs = limiter.windowMs
      // By this, express-rate-limit tells two limiters from one that counts a request twice.
      this.prefix = `${windowMs}/${prefix}`
    },
    get: (key) => hitsOf(counter(key)),
    increment: (key) => hit(counter(key), windowMs),
    decrement: (key) => void refund(counter(key), windowMs),
    resetKey: (key) => void counter(key).clear()
  }
}

/**
 * Like `rateLimitStore`, for `@fastify/rate-limit`. A route with its own limit counts separately.
 * The options `continueExceeding` and `exponentialBackoff` make Fastify throw `ERR_OPTION`.
 */
export function fastifyRateLimitStore(store: BasicStore, options: RateLimitOptions = {}): FastifyRateLimitStore {
  const prefix = checkedPrefix(store, options, 'fastifyRateLimitStore')
  return class Store implements FastifyStore {
    readonly incr = this.#call(hit)
    readonly read = this.#call(hitsOf)
    readonly decr = this.#call(refund)
    readonly child = (route: object): FastifyStore => new Store(route)
    readonly #scope: string

    constructor(given: object) {
      const { timeWindow, routeInfo, ...route } = given as Route
      const refused = ['continueExceeding', 'exponentialBackoff'].find((name) => route[name] === true)
      if (refused !== undefined) throw misuse(`fastifyRateLimitStore cannot extend a window: remove the option ${refused}`)
      // The global limit has no `routeInfo`, and `fastify.rateLimit(options)` has an empty one.
      const place = routeInfo === undefined ? ' ' : `${routeInfo.method ?? '*'} ${routeInfo.url ?? '*'}`
      this.#scope = `${typeof timeWindow === 'number' ? timeWindow : ''}/${prefix}${place} `
    }

    #call(act: (counter: Counter, windowMs: number) => Hits | undefined): Call {
      return (key, callback, windowMs) => {
        let hits: Hits | undefined
        try {
          hits = act(counterOf(store, `${this.#scope}${key}`), windowMs)
        } catch (error) {
          return callback(error as Error)
        }
        callback(null, { current: hits?.totalHits ?? 0, ttl: Math.max(0, Number(hits?.resetTime ?? 0) - store.now()) })
      }
    }
  }
}
