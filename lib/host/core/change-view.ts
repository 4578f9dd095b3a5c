/**
 * Shows a change to users.
 */
import type { Json } from '../../base/json.js'
import type { Change } from '../../protocol/log/change.js'
import { shownExpire } from '../../protocol/log/expire-time.js'
import type { Replica } from '../../protocol/replica/replica.js'

/** The public view of a change. */
export type ChangeView = {
  /** The author, as `host~life`. */
  author: string
  /** The author's host. */
  host: string
  /** The change's number among the author's changes. */
  seq: number
  kind: string
  name: string
  /** The part of the name that has changed; empty for counters. */
  part: string
  /** The expiry that the change sets, in milliseconds since 1970; null if it sets none. */
  expire: number | 'never' | null
  /** The body as on the wire. For a counter, the author's `[plus, minus]`. */
  body: Json
}

/** Creates the public view of a change. */
export function viewOf(replica: Replica, { author, seq, name, part, expire, body }: Change): ChangeView {
  const given = replica.kind(name.kind).encode(body, part)
  return {
    author: author.id,
    host: author.host,
    seq,
    kind: name.kind,
    name: name.text,
    part,
    expire: shownExpire(expire),
    body: given
  }
}
