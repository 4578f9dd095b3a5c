/**
 * Refuses a connection without starting a session.
 */
import type { Source } from '../base/pull.js'
import type { Connection } from './connection.js'

/** Sends only a bye with the reason, and closes the connection. */
export function turnAway(connection: Connection, why: 'certificate' | 'disk' | 'full' | 'key' | 'right'): void {
  let isSent = false
  const source: Source<string> = (abort, cb) => {
    if (abort || isSent) return cb(abort || true)
    isSent = true
    cb(null, `{"b":"${why}"}\n\n`)
  }
  connection.sink(source)
  connection.source(true, () => {})
}
