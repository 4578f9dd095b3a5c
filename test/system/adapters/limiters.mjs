/**
 * Sends requests in turn to two apps of each framework, whose stores are linked. Prints the answers.
 */
import { once } from 'node:events'
import fastifyRateLimit from '@fastify/rate-limit'
import express from 'express'
import * as expressLimiter from 'express-rate-limit'
import fastify from 'fastify'
import { Hono } from 'hono'
import { rateLimiter } from 'hono-rate-limiter'
import { createStore } from 'pull-gossip'
import { expiringCounter } from 'pull-gossip/kinds'
import { fastifyRateLimitStore, rateLimitStore } from 'pull-gossip/rate-limit'

const windowMs = 3_600_000

// Version 6.0 has only a default export, and calls the limit `max`.
const rateLimit = ({ limit, ...options }) => (expressLimiter.rateLimit ?? expressLimiter.default)({ ...options, max: limit })

/** Each returns a function that asks for a path, and resolves with the response. */
const apps = {
  async express(store) {
    const app = express()
    // Two limiters see each request, which express-rate-limit must not take for a double count.
    app.use(rateLimit({ windowMs: 2 * windowMs, limit: 100, store: rateLimitStore(store, { prefix: 'all:' }) }))
    app.use(rateLimit({ windowMs, limit: 3, skipFailedRequests: true, store: rateLimitStore(store) }))
    app.get('/', (_, response) => response.end())
    const server = app.listen(0, '127.0.0.1').unref()
    await once(server, 'listening')
    return (path) => fetch(`http://127.0.0.1:${server.address().port}${path}`, { headers: { connection: 'close' } })
  },
  hono(store) {
    const app = new Hono()
    const keyGenerator = () => 'ann'
    app.use(rateLimiter({ windowMs, limit: 3, skipFailedRequests: true, keyGenerator, store: rateLimitStore(store) }))
    app.get('/', (context) => context.text(''))
    return (path) => app.request(path)
  },
  async fastify(store) {
    const app = fastify()
    await app.register(fastifyRateLimit, { timeWindow: windowMs, max: 3, store: fastifyRateLimitStore(store) })
    app.get('/', () => '')
    return async (path) => {
      const { statusCode, headers } = await app.inject(path)
      // In version 7, retry-after does not come from the store.
      return { status: statusCode, headers: new Headers({ 'retry-after': headers['x-ratelimit-reset'] }) }
    }
  }
}

for (const [name, create] of Object.entries(apps)) {
  const stores = ['a', 'b'].map((host) => createStore({ host, kinds: [expiringCounter] }))
  const [left, right] = stores.map((store) => store.createStream())
  left.sink(right.source)
  right.sink(left.source)
  const asks = await Promise.all(stores.map(create))
  const responses = []
  for (const [i, path] of ['/', '/missing', '/', '/', '/', '/'].entries()) {
    responses.push(await asks[i % 2](path))
    await stores[i % 2].settled()
  }
  const retryS = Number(responses.at(-1).headers.get('retry-after'))
  const retry = retryS > 3_400 && retryS <= 3_600 ? 'retry within the hour' : retryS
  console.log(name, ...responses.map(({ status }) => status), retry)
  await Promise.all(stores.map((store) => store.close()))
}
