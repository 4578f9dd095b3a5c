/**
 * Code that file and Level journals share: a queue that runs one operation at a time, and two
 * checks at the start.
 */
import { GossipError, isGossipError, isStorageLost, messageOf } from '../../lib/base/errors.js'
import type { Done, Durable, Journal } from '../../lib/protocol/persistence/journal.js'

/** For a journal that this process or page has opened twice. */
export const hotReloadAdvice =
  'If a hot reload has run your module again, create the store, node or rooms only once, and keep them in globalThis.'

export class SerialQueue {
  isClosed = false
  #last: Promise<unknown> = Promise.resolve()

  constructor(
    /** Names the storage in error messages. */
    private readonly what: string
  ) {}

  /**
   * Runs an operation after all earlier ones. `done` gets null or a GossipError, which is
   * `ERR_CLOSED` if the queue was closed first.
   */
  add(run: () => Promise<unknown>, done: Done): void {
    this.#last = this.#last.then(async () => {
      let failed: Error | null = null
      try {
        if (this.isClosed) throw new GossipError('ERR_CLOSED', 'the journal is closed; nothing was written.')
        await run()
      } catch (error) {
        failed = this.#faultOf(error)
      }
      try {
        done(failed)
      } catch (error) {
        // The platform reports the caller's error, and later operations still run.
        void Promise.reject(error)
      }
    })
  }

  #faultOf(cause: unknown): GossipError {
    if (isGossipError(cause)) return cause
    const outcome = isStorageLost(cause) ? 'reload the page' : 'the data stays in memory, and the write is retried'
    return new GossipError('ERR_DISK', `${this.what} could not be written: ${messageOf(cause)}; ${outcome}.`, { cause })
  }
}

/**
 * Returns why acknowledged writes may be missing, or null if none can be. `last` describes the last
 * writer, and `boot` is the current boot id.
 */
export function doubtAfter(
  last: { boot: string | null; durable: Durable },
  isClosed: boolean,
  boot: string | null
): string | null {
  if (isClosed || last.durable === 'sync') return null
  if (boot === null || last.boot === null) return 'the journal was not closed, and it cannot be known whether the system went on'
  return last.boot === boot ? null : 'the system went down before the journal was closed'
}

/** Refuses a journal that a store has used: a second store would load nothing from it. */
export function checkUnused({ source }: Journal): void {
  if (source === null) return
  throw new GossipError(
    'ERR_OPTION',
    'this journal was passed to another store before; nothing was changed. Open the journal anew for each store.'
  )
}
