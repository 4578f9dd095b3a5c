/**
 * Runs the tests that @fastify/rate-limit ships, with our store in the place of its store in memory.
 */
const { readdirSync } = require('node:fs')
const { dirname, join } = require('node:path')
const { afterEach, mock } = require('node:test')
const { createStore } = require('pull-gossip')
const { expiringCounter } = require('pull-gossip/kinds')
const { fastifyRateLimitStore } = require('pull-gossip/rate-limit')

// The tests move Date, and count timers.
const time = { now: () => Date.now(), soon: () => {}, after: () => () => {} }

const localStore = require.resolve('@fastify/rate-limit/store/LocalStore')
require(localStore)
require.cache[localStore].exports = function(continueExceeding, exponentialBackoff) {
  const Store = fastifyRateLimitStore(createStore({ host: 'a', time, now: time.now, kinds: [expiringCounter] }))
  return new Store({ continueExceeding, exponentialBackoff })
}

// A test that fails leaves its mocks behind, which would fail the next one.
afterEach(() => mock.timers.reset())

const folder = join(dirname(localStore), '../test')
for (const file of readdirSync(folder, { recursive: true })) {
  if (file.endsWith('.test.js') && !file.startsWith('redis')) require(join(folder, file))
}
