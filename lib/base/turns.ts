/**
 * Lets other tasks of the event loop run between the slices of long work (slices.ts).
 */
import { Slicer, type Work } from './slices.js'
import { realTime, type Time } from './time.js'

/** Returns a slicer that lets other tasks run between its slices, also in a browser. */
export function slicerIn(time: Time): Slicer {
  return new Slicer((run) => afterTurn(time, run))
}

/** Runs one piece of work, with a slice of its own in each turn. See `Slicer.run`. */
export function inSlices<Result>(time: Time, work: Work<Result>): Promise<Result> {
  return slicerIn(time).run(work)
}

/** Resolves after other tasks have had a turn. For loops that also await other things. */
export function turnOf(time: Time): Promise<void> {
  return new Promise((resolve) => afterTurn(time, resolve))
}

/**
 * Calls `run` after other tasks have had a turn.
 *
 * In a browser, `soon` does not yield to other tasks. A timer does, but a chain of timers waits 4 ms
 * for each. `postTask` does not wait, but would leave the zone of zone.js.
 */
export function afterTurn(time: Time, run: () => void): void {
  const { scheduler } = globalThis as { scheduler?: { postTask?(run: () => void): unknown } }
  if ('setImmediate' in globalThis) time.soon(run)
  else if (time === realTime && scheduler?.postTask !== undefined && !('Zone' in globalThis)) scheduler.postTask(run)
  else time.after(0, run)
}
