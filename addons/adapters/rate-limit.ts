/**
 * Provides stores for express-rate-limit, hono-rate-limiter and `@fastify/rate-limit` that all
 * hosts share. As with Redis, a key's window begins with its first hit. A hit waits for no peer, so
 * hits that are still in transit are not counted yet.
 */
import { misuse, reportable } from '../../lib/base/errors.js'
import type { BasicStore } from '../../lib/host/store/basic-store.js'
import type { ExpiringCounter as Counter } from '../kinds/expiring/expiring.js'
import { checkedPrefix, claimScope, counterOf, hit, hitsOf, refund, windowMsOf, type Hits } from './rate-counter.js'

/** The options of `rateLimitStore` and `fastifyRateLimitStore`. */
export type RateLimitOptions = {
  /** Names a limiter, such as `'login:'`. Only one limiter of a store may lack it. Equal prefixes and windows share a count. */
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

export type FastifyCallback = (error: Error | null, result?: { current: number; ttl: number }) => void
export type FastifyCall = (key: string, callback: FastifyCallback, windowMs: number) => void
export type FastifyStore = { incr: FastifyCall; read: FastifyCall; decr: FastifyCall; child(route: object): FastifyStore }
type Route = { timeWindow?: unknown; routeInfo?: { method?: string; url?: string }; [option: string]: unknown }

/** The option `store` of `@fastify/rate-limit`. */
export type FastifyRateLimitStore = new(options: object) => FastifyStore

/**
 * Returns a store for one limiter of express-rate-limit or hono-rate-limiter. Any string is a key.
 * A hit throws `ERR_FULL`, `ERR_DISK` or `ERR_CLOSED` to the limiter. A refund never throws: the
 * store emits `error`, or without a listener, the console gets a warning.
 *
 * @throws GossipError `ERR_OPTION`, also for a second limiter without a `prefix`, and if `store` was
 * created without `kinds: [expiringCounter]`.
 * @example
 * ```js
 * import { rateLimit } from 'express-rate-limit'
 * import { expiringCounter } from 'pull-gossip/kinds'
 * import { createNode } from 'pull-gossip/node'
 * import { rateLimitStore } from 'pull-gossip/rate-limit'
 *
 * const node = createNode({ host: 'web1', kinds: [expiringCounter] })
 * const store = rateLimitStore(node.store)
 * const limiter = rateLimit({ limit: 100, windowMs: 60_000, store }) // Pass it to `app.use`.
 * await store.increment('ann')
 * console.log((await limiter.getKey('ann')).totalHits) // prints: 1
 * await node.close()
 * ```
 */
export function rateLimitStore(store: BasicStore, options: RateLimitOptions = {}): RateLimitStore {
  const prefix = checkedPrefix(store, options, 'rateLimitStore')
  // The window is not known yet, and express-rate-limit would only log an error of `init`.
  if (options.prefix === undefined) claimScope(store, '', "give each a prefix, as in rateLimitStore(store, { prefix: 'login:' })")
  // Checked at each use, because express-rate-limit only logs an error of `init`.
  let given: unknown = 60_000
  const windowMs = (): number => windowMsOf(given, 'windowMs')
  const counter = (key: string): Counter => counterOf(store, `${windowMs()}/${prefix}${key}`)
  return {
    prefix,
    init(limiter) {
      given = limiter.windowMs ?? given
      // By this, express-rate-limit tells two limiters from one that counts a request twice.
      this.prefix = `${windowMs()}/${prefix}`
    },
    get: (key) => hitsOf(counter(key)),
    increment: (key) => hit(counter(key), windowMs()),
    decrement(key) {
      try {
        refund(counter(key), windowMs())
      } catch (error) {
        // Limiters refund in a listener of the response, where an error would end the process.
        if (store.core.emitError(error)) return
        // oxlint-disable-next-line no-console -- Hono also runs where there is no process.emitWarning.
        console.warn(`pull-gossip: a rate limit could not refund a hit. ${String(reportable(error))}`)
      }
    },
    resetKey: (key) => void counter(key).clear()
  }
}

/**
 * Like `rateLimitStore`, for `@fastify/rate-limit`. A route with its own limit counts separately.
 * The options `continueExceeding` and `exponentialBackoff` make Fastify throw `ERR_OPTION`. So does a
 * second registration without a `prefix`, or a second `fastify.rateLimit` without a `groupId`, if their windows are equal.
 *
 * @example
 * ```js
 * import rateLimit from '@fastify/rate-limit'
 * import fastify from 'fastify'
 * import { expiringCounter } from 'pull-gossip/kinds'
 * import { createNode } from 'pull-gossip/node'
 * import { fastifyRateLimitStore } from 'pull-gossip/rate-limit'
 *
 * const [node, app] = [createNode({ host: 'web1', kinds: [expiringCounter] }), fastify()]
 * await app.register(rateLimit, { max: 1, store: fastifyRateLimitStore(node.store) })
 * app.get('/', () => 'hello')
 * await app.inject('/')
 * console.log((await app.inject('/')).statusCode) // prints: 429
 * await node.close()
 * ```
 */
export function fastifyRateLimitStore(store: BasicStore, options: RateLimitOptions = {}): FastifyRateLimitStore {
  const prefix = checkedPrefix(store, options, 'fastifyRateLimitStore')
  return class Store implements FastifyStore {
    readonly incr = this.#call(hit)
    readonly read = this.#call(hitsOf)
    readonly decr = this.#call(refund)
    readonly child = (route: object): FastifyStore => new Store(route)
    readonly #scope: string
    /** Null if each call brings its window. Before version 10, that argument is the limit instead. */
    readonly #windowMs: number | null

    constructor(given: object) {
      const { timeWindow, routeInfo, groupId, ...route } = given as Route
      const refused = ['continueExceeding', 'exponentialBackoff'].find((name) => route[name] === true)
      if (refused !== undefined) throw misuse(`fastifyRateLimitStore cannot extend a window: remove the option ${refused}`)
      // The global limit has no `routeInfo`, and `fastify.rateLimit(options)` has an empty one.
      const place = routeInfo === undefined ? ' ' : `${routeInfo.method ?? '*'} ${routeInfo.url ?? '*'}`
      this.#windowMs = typeof timeWindow === 'function' || !('timeWindow' in given) ? null : windowMsOf(timeWindow, 'timeWindow')
      this.#scope = `${this.#windowMs ?? ''}/${prefix}${place} ${
        place === '* *' && typeof groupId === 'string' ? `${groupId} ` : ''
      }`
      if (place === '* *' && groupId === undefined)
        claimScope(Store, this.#scope, 'give each call of fastify.rateLimit a groupId')
      if (place === ' ' && options.prefix === undefined)
        claimScope(store, this.#scope, "give each a prefix, as in fastifyRateLimitStore(store, { prefix: 'login:' })")
    }

    #call(act: (counter: Counter, windowMs: number) => Hits | undefined): FastifyCall {
      return (key, callback, windowMs) => {
        let hits: Hits | undefined
        try {
          hits = act(counterOf(store, `${this.#scope}${key}`), this.#windowMs ?? windowMsOf(windowMs, 'timeWindow'))
        } catch (error) {
          return callback(reportable(error))
        }
        callback(null, { current: hits?.totalHits ?? 0, ttl: Math.max(0, Number(hits?.resetTime ?? 0) - store.now()) })
      }
    }
  }
}
