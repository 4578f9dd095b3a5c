/**
 * Shows a change to users.
 */
import type { Json } from '../../base/json.js'
import type { Change } from '../../protocol/log/change.js'
import { shownExpire } from '../../protocol/log/expire-time.js'
import type { Replica } from '../../protocol/replica/replica.js'

/** One stored write, as `store.changes()` and the event `change` show it. */
export type ChangeView = {
  /** The writer, as `host~id`. A host gets a new ID whenever it starts without its earlier data. */
  author: string
  /** The name of the host that made the write. */
  host: string
  /** The sequence number: each `author` numbers its changes 1, 2, 3 and so on. */
  seq: number
  /** The data type, such as `counter`. For a deletion it has a minus, as in `-counter`. */
  kind: string
  name: string
  /**
   * Which piece of the value has changed, such as `=red` for the element `red` of a set. Empty for
   * a write to a counter or a register.
   */
  part: string
  /** The expiry that the change sets, in milliseconds since 1970; null if it sets none. */
  expire: number | 'never' | null
  /**
   * The data as it is sent to peers. For a counter, it is `[plus, minus]`: the totals that this
   * `author` has added and subtracted. For a register, it is `[timestamp, value]`.
   */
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
    part: name.placeOf(part),
    expire: shownExpire(expire),
    body: given
  }
}
