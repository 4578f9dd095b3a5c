/**
 * Replaces tape in compiled tests. `PART=quick` leaves out the tests that are marked slow, and
 * `PART=slow` all others. `PART=histories` leaves out the quick tests that play no random histories
 * (`testOnce` in test/sim/seeds.ts). tap.mjs reads the lines that this file writes.
 */
const tape = require('tape')

const { PART: part } = process.env
/** A quick test that takes longer is named at the end of the run. */
const quickMsMax = 3_000

function test(...args) {
  const isSlow = args.some((arg) => arg?.isSlow === true)
  const isOnce = args.some((arg) => arg?.isOnce === true)
  if (isSlow ? part === 'quick' : part === 'slow' || (part === 'histories' && isOnce)) return tape('left out', (t) => t.end())
  const one = tape(...args)
  let startedAt = 0
  one.once('prerun', () => (startedAt = performance.now()))
  one.once('end', () => {
    const ms = Math.round(performance.now() - startedAt)
    if (part === 'quick' && ms > quickMsMax) console.log(`# unmarked: ${ms} ms: ${one.name}`)
  })
  return one
}

module.exports = Object.assign(test, tape, { whole: tape })
