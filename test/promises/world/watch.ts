/**
 * Records what a store reports, in a form that a case compares in one line.
 */
import type { Store } from '../../../index.js'

/** The `why` of each doubt. */
export function doubtsOf(store: Store): string[] {
  return store.doubts().map(({ why }) => why)
}

/** The obstacle of each peer. */
export function obstaclesOf(store: Store): unknown[] {
  return store.peers().map(({ obstacle }) => obstacle)
}

/** Collects the obstacle of each event `obstacle` from now on. */
export function watchObstacles(store: Store): unknown[] {
  const obstacles: unknown[] = []
  store.on('obstacle', ({ obstacle }) => obstacles.push(obstacle))
  return obstacles
}

/** Collects the different refusals from now on, such as "right by peer". */
export function watchRefusals(store: Store): Set<string> {
  const refusals = new Set<string>()
  store.on('refused', ({ code, by }) => refusals.add(`${code} by ${by}`))
  return refusals
}

/** Collects the hosts that a store names as it closes. */
export function watchUndelivered(store: Store): string[] {
  const missed: string[] = []
  store.on('undelivered', (hosts) => missed.push(...hosts))
  return missed
}

/** Collects the values that a subscriber reads, one for each call. */
export function watchValues<Value>(handle: { value: Value; subscribe(listener: () => void): unknown }): Value[] {
  const values: Value[] = []
  handle.subscribe(() => values.push(handle.value))
  return values
}

/** Resolves with the hosts that confirm within a second, or else with the text of the error. */
export function outcomeOf(store: Store): Promise<string> {
  return store.settled({ timeoutMs: 1_000 }).then(String, (error: Error) => error.message)
}

/** The value of the counter `calls` in each of these stores. */
export function callsIn(stores: Store[]): number[] {
  return stores.map((store) => store.counter('calls').value)
}
