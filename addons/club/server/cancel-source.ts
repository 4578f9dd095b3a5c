/**
 * Cancels the stream of a route's answer, and keeps its source from ending the process.
 *
 * A source that writes to a cancelled stream gets an error, often in a timer or a promise where
 * nobody can catch it. Even Node's own adapters for files and generators do that. But only a
 * cancel stops an endless source, and nothing tells an endless source from a slow one. So:
 *
 * 1. `StreamedBody` first leaves the stream unread, so that most sources end or become idle.
 * 2. From the first cancel on, an uncaught error of a write to a closed stream is only a warning.
 *    Every other uncaught error ends the process as usual.
 * 3. If Node's adapter has made that write, the app's crash handler is not called, because the app
 *    has done nothing wrong, and most such handlers exit. A write in a listener of Node's WebSocket
 *    skips that handler too, but is reported.
 */
import { isError, stackOf } from '../../../lib/base/errors.js'
import { warn } from '../../../lib/base/warn.js'

class Cancelled extends Error {
  readonly code = 'ERR_STREAM_PREMATURE_CLOSE'
}

const adapterFrame = /^ +at .*(\bundici[\\/]|node:internal\/webstreams\/adapters)/m
/** Finds the caller of `enqueue` or `close` in a stack. */
const writerFrame = /^ +at (?!.*node:internal\/(errors|webstreams\/readablestream)).*/m

/** Visitors can cause these errors at will, so each place in the code is reported once. */
const reportedPlaces = new Set<string>()

/** Cancels a stream, which ends a pending read too. */
export function cancelSource(reader: ReadableStreamDefaultReader<Uint8Array>): void {
  process.off('uncaughtExceptionMonitor', surviveLateWrite).on('uncaughtExceptionMonitor', surviveLateWrite)
  reader.cancel(new Cancelled('Nobody reads this answer any more.')).catch(report)
}

/** Node calls a monitor just before it looks for listeners, so this handles only the one error. */
function surviveLateWrite(error: unknown): void {
  // With a capture callback, such as that of a domain, Node calls no listeners.
  if (!isLateWrite(error) || process.hasUncaughtExceptionCaptureCallback()) return
  if (isFromAdapter(error)) skipListenersOnce(error)
  else process.once('uncaughtException', report)
}

function skipListenersOnce(error: Error): void {
  // A process may have two copies of this package, such as one for `import` and one for `require`.
  const mark = Symbol.for('pull-gossip.skipped')
  if (mark in error) return
  Reflect.set(error, mark, true)
  const listeners = process.rawListeners('uncaughtException')
  process.removeAllListeners('uncaughtException').once('uncaughtException', () => {
    for (const listener of listeners) process.on('uncaughtException', listener)
    // Undici also calls the app's listeners, such as those of a WebSocket. The app must hear of their writes.
    if (!adapterFrame.test(writerFrame.exec(error.stack ?? '')?.[0] ?? '')) report(error)
  })
}

/** Whether the write comes from `new Response(iterable)`, `Readable.toWeb` or Node's WebSocket. */
function isFromAdapter({ code, stack = '' }: NodeJS.ErrnoException): boolean {
  return code === 'ERR_INVALID_STATE' && adapterFrame.test(stack)
}

function isLateWrite(error: unknown): error is Error {
  if (!isError(error)) return false
  if (error instanceof Cancelled || error.cause instanceof Cancelled) return true
  const { code, message, stack = '' } = error as NodeJS.ErrnoException
  // `new Response(nodeStream)` drops the reason of a cancel, so Node makes up an error.
  if (code === 'ABORT_ERR') return stack.includes('node:internal/streams/destroy')
  return code === 'ERR_INVALID_STATE' && /(Controller|Stream) is (already )?closed|Unable to enqueue/.test(message)
}

function report(error: unknown): void {
  const text = stackOf(error)
  const place = text.match(/^ +at .*/gm)?.join() ?? ''
  if (reportedPlaces.has(place)) return
  reportedPlaces.add(place)
  warn(
    "A stream has failed after it was closed, probably because a caller has left the club's pub. The pub keeps running. " +
      `If you wrote the stream, make it stop in cancel(). (This is shown once.) ${text}`
  )
}
