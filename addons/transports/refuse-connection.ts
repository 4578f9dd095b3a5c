/**
 * Refuses a connection without starting a session.
 */
import type { Source } from '../../lib/base/pull.js'
import type { Connection } from '../../lib/transport/connection.js'

export type Why = 'certificate' | 'close' | 'disk' | 'failed' | 'full' | 'key' | 'right' | 'sync'

/** Sends only a bye with the reason, and closes the connection. */
export function turnAway(connection: Connection, why: Why): void {
  let isSent = false
  const source: Source<string> = (abort, cb) => {
    if (abort || isSent) return cb(abort || true)
    isSent = true
    cb(null, `{"b":"${why}"}\n\n`)
  }
  connection.sink(source)
  connection.source(true, () => {})
}
