/**
 * Finds the peers that will never get one of this host's events, because the buffer has dropped it.
 *
 * Such a peer still acknowledges the event, since a claim fills the gap in its version vector. Only its
 * first vector of a session shows what it has really received, perhaps through another host. So:
 *
 * 1. A host is a *suspect* if it was expected or connected when an event was emitted, and is away
 *    without having acknowledged it when the event is dropped. Without any peer, the next one is,
 *    unless it is a visitor.
 * 2. A suspect has *missed* the event if its first vector lacks it. So has a connected peer that was
 *    too slow to be sent the event. A host that is new misses nothing that others have got.
 * 3. A miss is reported to the calls of `settled` that have begun by its first report, or else to `close`.
 * 4. If an event is dropped before any peer had it, every host has missed it for the calls that were waiting.
 */
import { LazyMap } from '../../base/lazy.js'
import type { Author } from '../log/author.js'
import type { Change } from '../log/change.js'
import { momentOf } from '../log/expire-time.js'
import type { Seq } from '../log/seq-set.js'
import type { Replica } from '../replica/replica.js'
import type { Peer } from '../sync/peer.js'
import type { Session } from '../sync/session.js'
import type { Absence } from '../sync/sessions.js'

/** Peers come and go without end. */
const rememberedMax = 100

/** Stands for the next peer. No host has this name. */
const anyone = ''

/** A dropped event. `newest` is the number of the newest session at that time. */
type Dropped = { author: Author; seq: Seq; arrival: number; endsAt: number; newest: number }

/** `older` is the peer of another session, which may still deliver the event. `toldTo` is the last call that hears of the miss. */
type Miss = { event: Dropped; older?: Peer | undefined; toldTo: number }

export class MissedEvents {
  private last: Dropped | null = null
  private readonly suspects = new LazyMap<string, Dropped>()
  private readonly misses = new LazyMap<string, Miss>()
  /** The last event of rule 4. */
  private unsent: Miss | null = null
  private calls = 0

  constructor(private readonly replica: Replica) {}

  /** Call when one of this host's events was dropped. `isUnsent` says that no peer was there to get it. */
  dropped({ author, seq, expire, arrival }: Change, isUnsent: boolean, stalled: readonly Session[]): void {
    const { newest, unansweredCount } = this.replica.sessions
    const event = this.last = { author, seq, arrival, endsAt: momentOf(expire), newest }
    if (isUnsent) this.unsent = { event, toldTo: this.calls }
    if (isUnsent && unansweredCount === 0) remember(this.suspects, anyone, event)
    for (const { name } of stalled) remember(this.misses, name, { event, toldTo: Infinity })
  }

  /** Call when an absence of a host or an address ends. It is judged only now, so that no event visits all absent hosts. */
  endAbsence(host: string, { peer, logEnd, newest }: Absence): void {
    const event = this.last
    if (event === null) return
    if (peer === null ? event.arrival > logEnd : event.newest >= newest && !has(peer, event))
      remember(this.suspects, host, event)
  }

  /** Call when a session has ended. The events that it was sent may not have arrived. */
  ended(session: Session): void {
    const { peer, sends } = session
    const event = this.lastDuring(session)
    if (peer === null || !sends || event === null || has(peer, event)) return
    if (this.replica.sessions.with(peer.host).every((one) => one === session)) remember(this.suspects, peer.host, event)
  }

  /** Call when a session has its peer's first vector. */
  meet(session: Session, peer: Peer): void {
    if (this.last === null || !session.sends) return
    // It may have been sent before a restart.
    if (this.unsent !== null && has(peer, this.unsent.event)) this.unsent = null
    const older = this.replica.sessions.with(peer.host).find((one) => one !== session)
    const unsent = peer.greeting.features.has('dials') ? undefined : this.take(anyone)
    const events = [
      this.take(peer.host),
      this.take(session.options.id),
      older && this.lastDuring(older),
      unsent && this.replica.clock() < unsent.endsAt ? unsent : null
    ]
    const event = events.find((one) => one && !has(peer, one))
    if (event) remember(this.misses, peer.host, { event, older: older?.peer ?? undefined, toldTo: Infinity })
  }

  /** Call when `settled` begins. The result takes the hosts that have confirmed, and returns those that have missed events. */
  watch(): (hosts: readonly string[]) => string[] {
    const call = this.calls += 1
    return (hosts) =>
      hosts.filter((host) => {
        const miss = this.missOf(host)
        if (miss === undefined || call > miss.toldTo) return call <= (this.unsent?.toldTo ?? 0)
        miss.toldTo = Math.min(miss.toldTo, this.calls)
        return true
      })
  }

  /** Whether a host has missed an event that has not expired, and no call of `settled` has said so. */
  isUntold(host: string): boolean {
    const miss = this.missOf(host)
    return miss?.toldTo === Infinity && this.replica.clock() < miss.event.endsAt
  }

  private missOf(host: string): Miss | undefined {
    const miss = this.misses.get(host)
    return miss?.older !== undefined && has(miss.older, miss.event) ? undefined : miss
  }

  private lastDuring({ number }: Session): Dropped | null {
    return this.last !== null && number <= this.last.newest ? this.last : null
  }

  private take(name: string | null): Dropped | undefined {
    if (name === null) return undefined
    const event = this.suspects.get(name)
    this.suspects.delete(name)
    return event
  }
}

function has(peer: Peer, { author, seq }: Dropped): boolean {
  return peer.covers(author, seq)
}

function remember<Value>(byHost: LazyMap<string, Value>, host: string, value: Value): void {
  byHost.delete(host)
  byHost.set(host, value)
  const [oldest = host] = byHost.keys()
  if (byHost.size > rememberedMax) byHost.delete(oldest)
}
