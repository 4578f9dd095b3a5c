/**
 * Adds `destroy` to a duplex pull-stream that lacks it: it aborts the source, and ends an unused sink.
 *
 * The rules of pull-streams forbid a call after the source's end. But only an abort can reach the
 * socket under the stream, so there are two exceptions, in which that socket would stay open:
 *
 * 1. The sink has not read all output. The peer may have stopped reading, and a socket waits for it
 *    unless the abort is an error.
 * 2. The stream is from secret-handshake, and has the field `crypto`. It ends at the peer's goodbye,
 *    and does not abort its socket, which then waits for the peer to close.
 */
import { ignore, type Abort, type Source } from '../../../lib/base/pull.js'
import { broken, copyOfCarrier, type Carrier, type Connection } from '../../../lib/transport/connection.js'

export function ofPullStream(carrier: Carrier): Connection {
  let isAborted = false
  let isSourceOver = false
  let output: 'unused' | 'open' | 'over' = 'unused'
  let destroyed: Abort = null
  const source: Source<Uint8Array> = (abort, cb) => {
    if (abort) isAborted = isSourceOver = true
    carrier.source(abort, (end, data) => {
      if (end) isSourceOver = true
      cb(end, data)
    })
  }
  const sink: Connection['sink'] = (read) => {
    if (destroyed) return read(destroyed, ignore)
    output = 'open'
    carrier.sink((abort, cb) => {
      if (abort) output = 'over'
      read(abort, (end, data) => {
        if (end) output = 'over'
        // Some modules abort without a callback.
        cb?.(end, data)
      })
    })
  }
  const abortAfterEnd = (reason: Abort): void => {
    try {
      carrier.source(reason, ignore)
    } catch {
      // A strict source refuses any call after its end.
    }
  }
  const destroy = (error?: Error): void => {
    if (carrier.destroy !== undefined) return carrier.destroy(error)
    if (destroyed) return
    destroyed = error ?? true
    if (!isSourceOver) source(destroyed, ignore)
    else if (output === 'open') abortAfterEnd(error ?? broken(undefined))
    else if (!isAborted && 'crypto' in carrier) abortAfterEnd(destroyed)
    // A socket under the pull-stream stays open until its output has ended too.
    if (output === 'unused') carrier.sink((abort, cb) => cb(abort || destroyed))
  }
  return { ...copyOfCarrier(carrier), source, sink, destroy }
}
