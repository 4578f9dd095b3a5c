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

/** For each peer, the own seqs whose quotes were last asked for. */
const asked = /* @__PURE__ */ new WeakMap<Peer, { after: Seq; upto: Seq }>()

/** Call at each acknowledgement of a peer. */
export function repairRestarts(store: Writer, { peer, refusedByPeer, sender }: Session): void {
  const { replica, replica: { nameRules, own } } = store
  if (!refusedByPeer.has('right') || peer?.wholeValues !== null || !sender.drained) return
  if (!nameRules.mergesAuthors || !nameRules.believesKnown) return
  const { after, upto } = asked.get(peer) ?? { after: 0, upto: 0 }
  const lacking = new Map<number, { counter: Name; quotes: Change[] }>()
  own.series.after(Math.max(after, peer.held(own)?.have ?? 0), (change) => {
    const counter = isRestartQuote(replica, change) && !peer.covers(own, change.seq) ? change.name.twin : undefined
    if (counter === undefined) return true
    if (!lacking.has(counter.id)) lacking.set(counter.id, { counter, quotes: [] })
    lacking.get(counter.id)?.quotes.push(change)
    return true
  })
  asked.set(peer, { after: upto, upto: own.held.have })
  for (const { counter, quotes } of lacking.values()) {
    peer.wholeValues ??= new WholeValueRequests()
    peer.wholeValues.add(counter.kind, counter.text)
    const mine = counter.find(own, '')
    // If the count itself is refused, the restart may still be accepted with it later.
    if (mine === undefined || (mine.seq <= upto && !peer.covers(own, mine.seq))) continue
    const refused = quotes.filter(({ seq }) => seq <= upto)
    if (refused.length > 0 && canWrite(store) && replica.own === own) withdraw(replica, counter, refused)
  }
  if (lacking.size > 0) replica.wake()
}

/** Whether a change is a restart's quote that removes counts of another author. */
function isRestartQuote(replica: Replica, { author, name, part, body }: Change): boolean {
  const kind = isMarkerKind(name.kind) && replica.kind(unmarked(name.kind))
  return kind instanceof CounterKind && part !== author.id && isOfExpired(kind, body as Quote) && !kind.markers.removes(body)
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
