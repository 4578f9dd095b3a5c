/**
 * Retries a file operation while another program holds the file. On Windows, virus scanners,
 * indexers and backup programs do that for a moment after each change.
 */
import { realTime } from '../../../lib/base/time.js'

/** The pauses between tries: 2.6 s in all. */
const pausesMs = [10, 20, 40, 80, 160, 320, 500, 500, 500, 500]

/** The pauses that may block the thread: 0.6 s in all. */
const blockingPausesMs = pausesMs.slice(0, 6)

/** Whether an error may come from a busy file. Windows also reports missing rights as `EPERM`. */
export function isBusy(error: unknown, codes = ['EBUSY', 'EPERM', 'EACCES']): boolean {
  return codes.includes((error as NodeJS.ErrnoException).code ?? '') && process.platform === 'win32'
}

/** Resolves with the operation's result. Rejects with its last error if the file stays busy. */
export async function retryBusy<Result>(operation: () => Result | Promise<Result>, after = realTime.after): Promise<Result> {
  for (const ms of pausesMs) {
    try {
      return await operation()
    } catch (error) {
      if (!isBusy(error)) throw error
    }
    await new Promise<void>((resolve) => after(ms, resolve))
  }
  return operation()
}

/** Like `retryBusy`, but it blocks the thread. So it never waits for what may be a missing right. */
export function retryBusySync<Result>(operation: () => Result): Result {
  for (const ms of blockingPausesMs) {
    try {
      return operation()
    } catch (error) {
      if (!isBusy(error, ['EBUSY'])) throw error
    }
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
  }
  return operation()
}
