/**
 * Keeps listeners from running inside each other when one of them writes.
 */
import { GossipError } from './errors.js'

/** Listeners that still write after so many rounds would block the process for good. */
const roundsMax = 10_000

/** A flag is the likely cause: the next call comes after the listener has returned, and has reset its flag. */
const endless =
  'a listener was stopped, because it writes each time that it is called. Let it write only if the value differs; a "busy" flag does not help.'

/** The groups whose listeners are running, each with whether another round is due. */
const running = /* @__PURE__ */ new Map<object, boolean>()

/**
 * Runs `round`, which calls a group of listeners. During a round of that group, this returns at once,
 * and another round follows the running one. `onError` hears of listeners that never stop writing.
 */
export function runUnnested(group: object, round: () => void, onError: (error: unknown) => void): void {
  const isNested = running.has(group)
  running.set(group, true)
  if (isNested) return
  try {
    for (let rounds = 0; running.get(group) === true; rounds += 1) {
      if (rounds === roundsMax) return onError(new GossipError('ERR_OPTION', endless))
      running.set(group, false)
      round()
    }
  } finally {
    running.delete(group)
  }
}
