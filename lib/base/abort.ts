/**
 * Implements the option `signal`. An abort rejects a wait with the signal's reason, and ends a
 * subscription. Whatever has ended, for any reason, leaves no listener on the signal.
 */
import { misuse } from './errors.js'
import { isObject } from './json.js'
import { call, check, checkOptions, hasCalls, span, type Rule, type Rules } from './option-rules.js'
import { ignore } from './pull.js'

/** The option of calls that wait or subscribe. */
export type Ending = {
  /** Abort this signal to end the call. A subscription or a loop just ends, and a promise rejects with the signal's reason. */
  signal?: AbortSignal | undefined
}

/** The options of a call that waits, such as `ready`. */
export type ReadyOptions = Ending & {
  /** Milliseconds until the call rejects with `ERR_TIMEOUT`. Default: no timeout. */
  timeoutMs?: number | undefined
}

/** The type of every `subscribe`. The second form lets you pass it as a callback, as in `new Promise(counter.subscribe)`. */
export type Subscribe = {
  (listener: () => void, options?: Ending): () => void
  (listener: () => void): () => void
}

/** The rule for the option `signal`. */
export const abortSignal: Rule = ['an AbortSignal', (value) => hasCalls(value, ['addEventListener'])]

/** Validates the options of a call that has no other option than `signal`. */
export function signalIn(options: Ending, callee: string): AbortSignal | undefined {
  checkOptions(options, { signal: abortSignal }, callee)
  return options.signal
}

/** Throws if `on` or `once` gets a signal. Otherwise their listener would outlive the abort without a word. */
export function refuseSignal(callee: string, options: unknown): void {
  if ((options as Ending | null)?.signal !== undefined) throw misuse(`${callee} takes no signal: call off to remove the listener`)
}

/** Validates the options of a wait, and throws the reason of a signal that is aborted already. `own` has the further options. */
export function checkWait<Options extends ReadyOptions>(
  options: Options,
  callee: string,
  own?: Rules<Omit<Options, keyof ReadyOptions>>
): void {
  checkOptions<ReadyOptions>(options, { ...own, timeoutMs: span, signal: abortSignal }, callee)
  options.signal?.throwIfAborted()
}

/** Waits for work that goes on after an abort, because others may need it too. */
export function untilAbort<Result>(signal: AbortSignal | undefined, start: () => Promise<Result>): Promise<Result> {
  if (signal === undefined) return start()
  return new Promise((resolve, reject) => {
    signal.throwIfAborted()
    start().finally(onAbort(signal, () => reject(signal.reason))).then(resolve, reject)
  })
}

/** Holds what an object must undo when it closes. */
export class Cleanups {
  readonly #all = new Set<() => void>()
  #isClosed = false

  /** Calls `cleanUp` once: at `close`, or when the returned function is called. */
  add(cleanUp: () => void): () => void {
    const once = (): void => {
      if (this.#all.delete(once)) cleanUp()
    }
    this.#all.add(once)
    if (this.#isClosed) once()
    return once
  }

  close(): void {
    this.#isClosed = true
    for (const cleanUp of this.#all) cleanUp()
  }
}

/**
 * Implements every public `subscribe`. `start` adds a listener, and returns a function that removes it.
 * `owner` is null for an object that cannot be closed.
 *
 * @throws GossipError `ERR_OPTION`
 */
export function subscribeUntil(
  owner: Cleanups | null,
  listener: () => void,
  options: Ending | undefined,
  start: (listener: () => void) => () => void
): () => void {
  check('a listener', call, listener ?? null)
  // As a callback, `subscribe` gets an index or a function here.
  const signal = isObject(options) ? signalIn(options, 'subscribe') : undefined
  if (signal === undefined) return start(listener)
  if (signal.aborted) return ignore
  // Another listener of the signal may cause a change before ours has run.
  const unsubscribe = start(() => signal.aborted || listener())
  const stop = (): void => {
    release()
    unsubscribe()
  }
  const cancel = onAbort(signal, stop)
  const release = owner?.add(cancel) ?? cancel
  return stop
}

type Shared = { callbacks: Set<() => void>; listener: () => void }

const signals = /* @__PURE__ */ new WeakMap<AbortSignal, Shared>()

/**
 * Calls `callback` when the signal is aborted. Returns a function that cancels this.
 *
 * All callbacks of a signal share one listener, because Node searches all listeners of a signal
 * whenever it adds one.
 */
export function onAbort(signal: AbortSignal | undefined, callback: () => void): () => void {
  if (signal === undefined) return () => {}
  const { callbacks, listener } = signals.get(signal) ?? share(signal)
  callbacks.add(callback)
  // Adding the same listener again has no effect.
  signal.addEventListener('abort', listener)
  return () => {
    callbacks.delete(callback)
    if (callbacks.size === 0) signal.removeEventListener('abort', listener)
  }
}

function share(signal: AbortSignal): Shared {
  const callbacks = new Set<() => void>()
  const shared = { callbacks, listener: () => callbacks.forEach((callback) => callback()) }
  signals.set(signal, shared)
  return shared
}
