/**
 * Provides stores for express-rate-limit, hono-rate-limiter and `@fastify/rate-limit` that all
 * hosts share. As with Redis, a key's window begins with its first hit. A hit waits for no peer, so
 * hits that are still in transit are not counted yet.
 */
import { check, checkOptions, hasCalls, text } from '../core/options.js'
import { misuse } from '../errors.js'
import type { BasicStore } from '../store/basic.js'
import { RateWindow, type Hits } from './rate-window.js'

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
type Route = { continueExceeding?: boolean; exponentialBackoff?: boolean; routeInfo?: { method?: string; url?: string } }

/** The option `store` of `@fastify/rate-limit`. */
export type FastifyRateLimitStore = new (options: object) => FastifyStore

/**
 * Returns a store for one limiter of express-rate-limit or hono-rate-limiter. Any string is a key.
 * If `store` is full or closed, a hit throws `ERR_FULL` or `ERR_CLOSED` to the limiter.
 *
 * @throws GossipError `ERR_OPTION`
 */
export function rateLimitStore(store: BasicStore, options: RateLimitOptions = {}): RateLimitStore {
  const prefix = prefixOf(store, options, 'rateLimitStore')
  let windowMs = 60_000
  const windowOf = (key: string): RateWindow => new RateWindow(store, `${prefix}${key}`, windowMs)
  return {
    prefix,
    init(limiter) {
      windowMs = limiter.windowMs
      // By this, express-rate-limit tells two limiters from one that counts a request twice.
      this.prefix = `${windowMs}/${prefix}`
    },
    get: (key) => windowOf(key).read(),
    increment: (key) => windowOf(key).hit(),
    decrement: (key) => void windowOf(key).refund(),
    resetKey: (key) => windowOf(key).reset()
  }
}

/**
 * Returns a store for `@fastify/rate-limit`, which behaves like `rateLimitStore`. A route with its
 * own limit counts separately.
 *
 * @throws GossipError `ERR_OPTION`; Fastify throws it for `continueExceeding` and
 * `exponentialBackoff`.
 */
export function fastifyRateLimitStore(store: BasicStore, options: RateLimitOptions = {}): FastifyRateLimitStore {
  const prefix = prefixOf(store, options, 'fastifyRateLimitStore')
  return class Store implements FastifyStore {
    readonly #prefix: string
    readonly incr = this.#call((window) => window.hit())
    readonly read = this.#call((window) => window.read())
    readonly decr = this.#call((window) => window.refund())
    readonly child = (route: Route): FastifyStore => new Store(route)

    constructor(route: Route) {
      const refused = (['continueExceeding', 'exponentialBackoff'] as const).find((name) => route[name] === true)
      if (refused !== undefined) throw misuse(`fastifyRateLimitStore cannot extend a window: remove the option ${refused}`)
      this.#prefix = route.routeInfo === undefined ? prefix : `${prefix}${route.routeInfo.method} ${route.routeInfo.url} `
    }

    #call(act: (window: RateWindow) => Hits | undefined): Call {
      return (key, callback, windowMs) => {
        let hits: Hits | undefined
        try {
          hits = act(new RateWindow(store, `${this.#prefix}${key}`, windowMs))
        } catch (error) {
          return callback(error as Error)
        }
        callback(null, { current: hits?.totalHits ?? 0, ttl: Math.max(0, Number(hits?.resetTime ?? 0) - store.now()) })
      }
    }
  }
}

function prefixOf(store: BasicStore, options: RateLimitOptions, callee: string): string {
  check(`the first argument of ${callee}`, ['a store, such as node.store', (one) => hasCalls(one, ['counter'])], store)
  checkOptions(options, { prefix: text }, callee)
  return options.prefix ?? ''
}
