/**
 * The virtual time of the tests is that of the simulator.
 */
import { VirtualClock } from '../../lib/sim/clock.js'

export { VirtualClock as Clock }

/** Runs what waits for promises that are kept, while the clock stands still. */
export async function runPromises(): Promise<void> {
  for (let i = 0; i < 10; i += 1) await Promise.resolve()
}

/** Whether a promise is kept after so much of virtual time. */
export async function doneIn(clock: VirtualClock, ms: number, promise: Promise<unknown>): Promise<boolean> {
  let done = false
  void promise.then(() => {
    done = true
  })
  clock.run(ms)
  await runPromises()
  return done
}
