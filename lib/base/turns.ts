/**
 * Lets other tasks of the event loop run between the slices of long work (slices.ts).
 */
import { Slicer, type Work } from './slices.js'
import type { Time } from './time.js'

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

/** In a browser, `soon` does not yield to other tasks, but a timer does. */
function afterTurn(time: Time, run: () => void): void {
  if ('setImmediate' in globalThis) time.soon(run)
  else time.after(0, run)
}
