/**
 * Gives a forked program a clock that its parent moves. Each pause of the program sends a message,
 * and lasts until the parent answers. Only pauses move `performance.now()`.
 */
const { once } = require('node:events')
const { syncBuiltinESMExports } = require('node:module')
const timers = require('node:timers/promises')

let now = 0
performance.now = () => now
timers.setTimeout = async (ms, value, options) => {
  process.send(ms)
  await once(process, 'message', options)
  now += ms
  return value
}
syncBuiltinESMExports()
