/**
 * Joins two in-memory connections. Each reads what the other writes, one chunk at a time.
 */
import { secondRead, secondSource } from '../../lib/base/errors.js'
import { encoder } from '../../lib/base/json.js'
import { ignore, type Abort, type Sink, type Source, type SourceCallback } from '../../lib/base/pull.js'
import { broken, type Connection } from '../../lib/transport/connection.js'

type Bytes = Uint8Array | string

/** Creates both ends. */
export function joined(): [Connection, Connection] {
  const [there, back] = [new PipeDirection(), new PipeDirection()]
  const destroy = (error?: Error): void => {
    for (const direction of [there, back]) direction.stop(broken(error))
  }
  return [{ source: back.source, sink: there.sink, destroy }, { source: there.source, sink: back.sink, destroy }]
}

class PipeDirection {
  private upstream: Source<Bytes> | null = null
  private ended: Abort = null
  private pendingRead: SourceCallback<Uint8Array> | null = null

  readonly sink: Sink<Bytes> = (read) => {
    const refused = this.upstream === null ? this.ended : secondSource()
    if (refused) return read(refused, ignore)
    this.upstream = read
    if (this.pendingRead !== null) this.pull(read)
  }

  readonly source: Source<Uint8Array> = (abort, cb) => {
    if (abort) {
      this.stop(abort)
      return (cb ?? ignore)(abort)
    }
    if (this.ended !== null) return cb(this.ended)
    if (this.pendingRead !== null) return cb(secondRead())
    this.pendingRead = cb
    if (this.upstream !== null) this.pull(this.upstream)
  }

  stop(reason: Exclude<Abort, null | false>): void {
    if (this.ended !== null) return
    this.ended = reason
    this.upstream?.(reason, ignore)
    this.answer(reason)
  }

  private pull(read: Source<Bytes>): void {
    read(null, (end, data) => {
      if (this.ended !== null) return
      if (end) {
        this.ended = end
        return this.answer(end)
      }
      this.answer(null, typeof data === 'string' ? encoder.encode(data) : data)
    })
  }

  private answer(end: Abort, data?: Uint8Array): void {
    const cb = this.pendingRead
    this.pendingRead = null
    cb?.(end, data)
  }
}
