/**
 * Withdraws the quotes of a counter's restart that a peer has refused.
 *
 * A write starts an expired counter again by quoting the old cells (protocol/kinds/counter-markers.ts). A peer
 * that has dropped those cells cannot check the quotes, and refuses them from a host without the right `delete`.
 * They would then hide the others' new counts at this host alone. So this host sets them to zero, drops the old
 * cells too, and fetches the counter again, in case the peer still has some of them.
 *
 * A peer does not say which changes it has refused, and its vector may omit some that it holds. So this host
 * first asks for the counter. A quote is refused if it does not come back.
 *
 * A withdrawal brings the old counts back at each host that still has them. So the peer must be one that may write
 * anything here, it must have accepted the new count, and no other peer may have taken the quotes.
 */
import { isGossipError } from '../../../base/errors.js'
import { isOfExpired, type Quote } from '../../../protocol/kinds/counter-markers.js'
import { CounterKind } from '../../../protocol/kinds/counter.js'
import type { Change } from '../../../protocol/log/change.js'
import { isMarkerKind, unmarked } from '../../../protocol/log/marker-names.js'
import type { Name } from '../../../protocol/log/names.js'
import type { Seq } from '../../../protocol/log/seq-set.js'
import type { Replica } from '../../../protocol/replica/replica.js'
import { WholeValueRequests } from '../../../protocol/sync/backlog/whole-value-requests.js'
import type { Peer } from '../../../protocol/sync/peer.js'
import type { Session } from '../../../protocol/sync/session.js'

type Writer = { replica: Replica; checkOpen(): void }

/** For each peer, the own seqs whose quotes were last asked for, and the seq of each counter's own cell then, by its id. */
const asked = /* @__PURE__ */ new WeakMap<Peer, { after: Seq; upto: Seq; counted: Map<number, Seq> }>()

/** Call at each acknowledgement of a peer. */
export function repairRestarts(store: Writer, session: Session): void {
  const { peer, permit, refusedByPeer, sender, replica: { nameRules } } = session
  if (!refusedByPeer.has('right') || peer?.wholeValues !== null || !sender.drained) return
  // A request would also reveal the name of a counter that the peer may not read.
  if (session.withholds || permit?.hasAll === false) return
  if (nameRules.mergesAuthors && nameRules.believesKnown) askOrWithdraw(store, peer)
}

function askOrWithdraw(store: Writer, peer: Peer): void {
  const { replica, replica: { own } } = store
  const { after, upto, counted: countedBefore } = asked.get(peer) ?? { after: 0, upto: 0 }
  const lacking = new Map<number, { counter: Name; quotes: Change[] }>()
  own.series.after(Math.max(after, peer.held(own)?.have ?? 0), (change) => {
    const counter = isRestartQuote(replica, change) && !peer.covers(own, change.seq) ? change.name.twin : undefined
    if (counter === undefined) return true
    if (!lacking.has(counter.id)) lacking.set(counter.id, { counter, quotes: [] })
    lacking.get(counter.id)?.quotes.push(change)
    return true
  })
  const counted = new Map<number, Seq>()
  asked.set(peer, { after: upto, upto: own.held.have, counted })
  for (const { counter, quotes } of lacking.values()) {
    peer.wholeValues ??= new WholeValueRequests()
    peer.wholeValues.add(counter.kind, counter.text)
    const mine = counter.find(own, '')
    if (mine === undefined) continue
    counted.set(counter.id, mine.seq)
    // If the count itself is refused, the restart may still be accepted with it later. A newer count may be in transit.
    if (!peer.covers(own, mine.seq) && !peer.covers(own, countedBefore?.get(counter.id) ?? mine.seq)) continue
    const refused = quotes.filter(({ seq }) => seq <= upto)
    if (refused.length === 0 || mayBeAcceptedElsewhere(replica, peer, refused)) continue
    if (canWrite(store) && replica.own === own) withdraw(replica, counter, refused)
  }
  if (lacking.size > 0) replica.wake()
}

/** Whether a change is a restart's quote that removes counts of another author. */
function isRestartQuote(replica: Replica, { author, name, part, body }: Change): boolean {
  const kind = isMarkerKind(name.kind) && replica.kind(unmarked(name.kind))
  return kind instanceof CounterKind && part !== author.id && isOfExpired(kind, body as Quote) && !kind.markers.removes(body)
}

/** Whether another peer holds one of the quotes, or is connected and refuses nothing. Tabs of this device do not count. */
function mayBeAcceptedElsewhere({ own, sessions }: Replica, { host }: Peer, quotes: readonly Change[]): boolean {
  const holds = (peer: Peer | null): boolean => quotes.some(({ seq }) => peer?.covers(own, seq) === true)
  return [...sessions.absent.values()].some((peer) => peer?.host !== host && holds(peer)) ||
    [...sessions].some(({ options, peer, refusedByPeer }) =>
      peer !== null && peer.host !== host && options.isLocal !== true && (holds(peer) || !refusedByPeer.has('right'))
    )
}

/** A store that cannot write has its own alarms. The check may begin a new life. */
function canWrite(store: Writer): boolean {
  try {
    store.checkOpen()
    return true
  } catch (error) {
    if (isGossipError(error)) return false
    throw error
  }
}

function withdraw(replica: Replica, counter: Name, quotes: readonly Change[]): void {
  const { empty, markers: kind } = replica.kind(counter.kind) as CounterKind<unknown>
  const restartArrival = quotes.reduce((last, { arrival }) => Math.max(last, arrival), 0)
  // A journal restores changes in another order than they arrived in.
  const isOld = ({ author, arrival, from }: Change): boolean => author !== replica.own && (arrival < restartArrival || from === 0)
  const expire = replica.nameRules.markerExpiryOf(counter)
  const zeros = quotes.map(({ part, body }) => ({ kind, part, expire, body: { ...body as Quote, totals: empty } }))
  for (const change of [...counter.cells(), ...counter.markers?.cells() ?? []].filter(isOld)) replica.drop(change, true)
  replica.writeAll(counter.text, zeros)
}
