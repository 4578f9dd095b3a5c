/**
 * Replaces tape in compiled tests. `PART=quick` leaves out the tests that are marked slow, and
 * `PART=slow` all others. `PART=histories` leaves out the quick tests that play no random histories
 * (`testOnce` in test/sim/seeds.ts). tap.mjs reads the lines that this file writes.
 */
const { clearTimeout, setTimeout } = require('node:timers')
const { crc32 } = require('node:zlib')
const tape = require('tape')
const { Chance } = require('../../addons/sim/chance.js')

const { PART: part, RUNNER_SEED: seed } = process.env
/** A quick test that takes more CPU time is named at the end of a run with `--verbose`. Other processes hardly change that time. */
const quickMsMax = 250
/** A test without the option `timeout` fails after this time. It exceeds the deadline of a wait, whose error says more. */
const timeoutMs = { quick: 120_000, other: process.env.SHARE === '1' ? 2_100_000 : 420_000 }

// Backoffs take their jitter from Math.random. Each test gets the same numbers in every run, whichever tests ran before it.
let chance = new Chance(Number(seed))
Math.random = () => chance.next()

// tape ignores a teardown that rejects, as `close()` does with ERR_UNSENT. Its test then never ends, and nothing says why.
const { teardown } = tape.Test.prototype
tape.Test.prototype.teardown = function(run) {
  teardown.call(this, () => {
    const result = run()
    return typeof result?.then === 'function'
      ? result.then(undefined, (error) => this.fail(`a teardown failed: ${error}`))
      : result
  })
}

function test(...args) {
  const isSlow = args.some((arg) => arg?.isSlow === true)
  const isOnce = args.some((arg) => arg?.isOnce === true)
  if (isSlow ? part === 'quick' : part === 'slow' || (part === 'histories' && isOnce)) return tape('left out', (t) => t.end())
  const one = tape(...args)
  let cpuAtStart
  one.once('prerun', () => {
    chance = new Chance(Number(seed) + crc32(one.name) % 1e6)
    cpuAtStart = process.cpuUsage()
    one.comment('running')
  })
  if (args.every((arg) => arg?.timeout === undefined)) one.once('prerun', () => limit(one))
  one.once('end', () => {
    const { user, system } = process.cpuUsage(cpuAtStart)
    const ms = Math.round((user + system) / 1_000)
    if (part === 'quick' && cpuAtStart !== undefined && ms > quickMsMax) console.log(`# unmarked: ${ms} ms: ${one.name}`)
  })
  return one
}

/** Unlike tape's own timer, this one lets a process exit when a test waits for nothing. tape then fails that test at once. */
function limit(one) {
  const ms = timeoutMs[part] ?? timeoutMs.other
  const timer = setTimeout(() => {
    one.fail(`timed out after ${ms} ms`)
    one.end()
  }, ms).unref()
  one.once('end', () => clearTimeout(timer))
}

module.exports = Object.assign(test, tape, { whole: tape })
