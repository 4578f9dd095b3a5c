/**
 * Tests the real timers beyond the longest delay of `setTimeout`.
 */
import test from 'tape'
import { realTime } from '../../../lib/base/time.js'
import { Clock } from '../../support/clock.js'

const day = 86_400_000

test('runs a timer on time, and can cancel it, when it is longer than setTimeout allows', (t) => {
  const [clock, real, ran] = [new Clock(), { setTimeout, clearTimeout }, [] as string[]]
  Object.assign(globalThis, {
    setTimeout: (run: () => void, ms: number) => clock.after(ms < 2 ** 31 ? ms : 1, run),
    clearTimeout: (cancel: () => void) => cancel()
  })
  try {
    realTime.after(60 * day, () => ran.push('kept'))
    const cancel = realTime.after(60 * day, () => ran.push('cancelled'))
    clock.run(60 * day - 1)
    ran.push('before')
    cancel()
    clock.run(1)
  } finally {
    Object.assign(globalThis, real)
  }
  t.deepEqual(ran, ['before', 'kept'])
  t.end()
})
