/**
 * Describes one name for `store.explain`: its cells, its expiry, and its refused changes.
 *
 * Each cell lists the peers that hold it, and gives a reason for each peer that does not.
 */
import type { Replica } from '../../protocol/replica/replica.js'
import type { Phase } from '../../protocol/replica/lifetime.js'
import type { RefusalCode } from '../../protocol/replica/acceptance.js'
import { notSentReasons, whyNotSent, type NotSentReason } from '../../protocol/sync/why-not-sent.js'
import type { Json } from '../../base/json.js'
import { shownExpire } from '../../protocol/log/expire-time.js'
import type { Change } from '../../protocol/log/change.js'
import { viewOf } from '../core/change-view.js'

/** A snapshot of one name of one kind. */
export type Explanation = {
  kind: string
  name: string
  /**
   * - `live`: the name has not expired.
   * - `absent`: it has expired, but a write with a later `expire` revives it.
   * - `dying`: this host can no longer revive it, but still accepts its changes from peers.
   * - `resting`: its changes are dropped, and it cannot be created again yet.
   * - `new`: it can be created; for example, this host has refused all its changes.
   *
   * An `expiringCounter` or `expiringRegister` can be written in every phase.
   */
  phase: Phase
  /** The name's current expiry: the maximum over all changes. */
  expire: number | 'never' | null
  /** The cells that this host holds. */
  cells: CellView[]
  /** Changes that this host refused in sessions that are still open, and does not hold. */
  refused: { author: string; seq: number; part: string; code: RefusalCode; peer: string | null }[]
}

/** The last change of one author to one part of a name. */
export type CellView = {
  /** `host~life` */
  author: string
  /** The sequence number among the author's changes. */
  seq: number
  /** The part of the name; empty for counters. */
  part: string
  /** The expiry that this author set. */
  expire: number | 'never' | null
  body: Json
  /** Connected hosts that have acknowledged or sent this change, or one that superseded it. */
  heldBy: string[]
  /** The other connected hosts. */
  lackedBy: string[]
  /** Each connected or expected host that has not acknowledged the change, with the reason. */
  pending: { host: string; why: NotSentReason }[]
}

/** Returns one explanation for each kind that has a name with this text. */
export function explain(replica: Replica, text: string): Explanation[] {
  const { log, lifetimes, sessions } = replica
  const refused = [...sessions].flatMap(({ refusals, peer }) => {
    return refusals.all().filter((refusal) => refusal.text === text).map((refusal) => ({ ...refusal, peer: peer?.host ?? null }))
  })
  const heldKinds = [...log.names.groups.keys()].filter((kind) => log.names.find(kind, text) !== undefined)
  return [...new Set([...heldKinds, ...refused.map(({ kind }) => kind)])].map((kind) => {
    const name = log.names.find(kind, text)
    return {
      kind,
      name: text,
      phase: lifetimes.phase(name),
      expire: shownExpire(name?.expiry?.expire ?? null),
      cells: [...(name?.cells() ?? [])].map((change) => cellOf(replica, change)),
      refused: refused.filter((one) => one.kind === kind).map(({ author, seq, part, code, peer }) => {
        return { author, seq, part, code, peer }
      })
    }
  })
}

function cellOf(replica: Replica, change: Change): CellView {
  const { author, seq, part, expire, body } = viewOf(replica, change)
  const peers = [...replica.sessions].flatMap(({ peer }) => peer ?? [])
  const heldBy = new Set(peers.filter((peer) => peer.covers(change.author, seq)).map(({ host }) => host))
  const lackedBy = new Set(peers.map(({ host }) => host).filter((host) => !heldBy.has(host)))
  const pending = pendingOf(replica, change).filter(({ host }) => !heldBy.has(host))
  return { author, seq, part, expire, body, heldBy: [...heldBy], lackedBy: [...lackedBy], pending }
}

/**
 * The hosts that have not acknowledged a change, each with the reason. If a host has several
 * sessions, the reason comes from the session that is closest to delivering the change.
 */
function pendingOf({ sessions }: Replica, change: Change): CellView['pending'] {
  const reasons = new Map<string, NotSentReason>()
  const add = (host: string | null, why: NotSentReason | null): void => {
    if (host === null || why === null) return
    if (notSentReasons.indexOf(why) >= notSentReasons.indexOf(reasons.get(host) ?? why)) reasons.set(host, why)
  }
  for (const session of sessions) {
    // `whyNotSent` needs the current time, but a session has no clock. The time of its last call is
    // recent enough, because its stream calls it whenever a wait ends.
    const { peer, options, heartbeat: { pulledAt, heardAt } } = session
    const host = peer?.host ?? options.host
    const wasHeld = host !== null && sessions.absent.get(host)?.covers(change.author, change.seq) === true
    if (!wasHeld) add(host, whyNotSent(session, change, Math.max(pulledAt, heardAt)))
  }
  for (const [host, peer] of sessions.absent) {
    if (peer?.covers(change.author, change.seq) !== true) add(host, whyNotSent(null, change, 0))
  }
  return [...reasons].map(([host, why]) => ({ host, why }))
}
