/**
 * Decides when a server that has just started, or has just loaded a room, may serve clients. Before it
 * has its peers' data, pages would take an empty store for the truth, and so would `authorize`.
 *
 * 1. The server waits for each peer that answers, until that peer's data has arrived.
 * 2. A server without data also waits for the peers that are out of reach, or wait for data themselves.
 * 3. Both waits end when those peers have brought nothing new for `skipMs`. A server with data waits no
 *    longer in any case, because a catch-up is slow to end while the peers write faster than they can send.
 * 4. If it serves without some peer's data, and no other peer has brought any, it is `partial`.
 * 5. Once it serves, it goes on serving. Once it is `done`, a peer that it loses changes nothing.
 * 6. Its claims say that it waits, until it is `done`, or has its journal's data and fetches no more. They count the
 *    hops to the nearest server that misses a peer. If servers only wait for each other, that count keeps rising.
 */
import type { Core } from '../../lib/host/core/core.js'
import type { Awaiting } from '../../lib/protocol/wire/message.js'

/** A peer that has brought nothing for so long is not waited for. The hosts of a fleet need time to start. */
export const skipMs = 30_000

/** At this many hops, a server concludes that the servers only wait for each other. Part of the protocol. */
export const hopsMax = 8

/** Clients are turned away while the server is `fetching`, or `waiting` for peers that may not exist yet. */
export type FirstSyncPhase = 'fetching' | 'waiting' | 'partial' | 'done'

/** The state of the peers from which a server expects data. */
export type PeerSurvey = {
  /** The number of peers whose data has arrived, and that wait for none. */
  received: number
  /** The last word of each peer whose data has arrived, but that waits for more. */
  awaiting: Awaiting[]
  /** Whether another peer answers, or is dialled for the first time. */
  isFetching: boolean
  /** The number of new changes that the open sessions of the remaining peers have brought. */
  changes: number
  /** None of the remaining peers has been in reach after this time; null if no peer remains. */
  lostAt: number | null
}

export class FirstSync {
  /** Is called when the phase has become `partial` or `done`. */
  onProgress = (): void => {}
  #phase: FirstSyncPhase = 'fetching'
  #before = { received: 0, changes: 0 }
  /** When a review last saw progress. */
  #advancedAt: number
  /** Whether a peer has sent a part of its data, and so certainly exists. */
  #hasBegun = false
  /** Whether a peer's catch-up has ended with data in the store. An empty peer may be as new as this server. */
  #hasSource = false
  /** Never falls, so that a peer cannot make this server claim without end. */
  #hops = 0
  #isReviewDue = false
  readonly #detach: () => void

  /** `hadData` says whether the journal had data. What a program writes at its start is no sign that the store is complete. */
  constructor(private readonly core: Core, private readonly hadData: boolean, private readonly survey: () => PeerSurvey) {
    this.#advancedAt = core.time.now()
    this.#tellPeers(true)
    this.#detach = core.attach({ reviewSync: () => this.#reviewSoon() })
  }

  /** The phase at the last review. */
  get phase(): FirstSyncPhase {
    return this.#phase
  }

  /** Whether clients are served, by the last review. */
  get isServing(): boolean {
    return this.#phase === 'partial' || this.#phase === 'done'
  }

  /** Brings the phase up to date. No timer does that when `skipMs` is over, so call this for each new client. */
  review(): void {
    // A closing host stops expecting its peers, and would then seem done.
    if (this.#phase === 'done' || this.core.isClosed) return
    const { log, own } = this.core.replica
    const [before, peers] = [this.#phase, this.survey()]
    const hasFinished = peers.received > this.#before.received
    if (!this.hadData && (hasFinished || peers.changes !== this.#before.changes)) this.#advancedAt = this.core.time.now()
    this.#hasSource ||= hasFinished && (this.hadData || log.size > own.series.size)
    this.#hasBegun ||= peers.changes > 0
    this.#before = peers
    if (peers.lostAt === null) this.#hops = Math.max(this.#hops, 1 + Math.min(...peers.awaiting.map(([hops]) => hops)))
    this.#phase = this.#phaseWith(peers)
    this.#tellPeers(this.#phase !== 'done' && (peers.isFetching || !this.hadData))
    if (this.phase === 'done') this.#detach()
    if (this.#phase !== before && this.isServing) this.onProgress()
  }

  #phaseWith({ awaiting, isFetching, lostAt }: PeerSurvey): FirstSyncPhase {
    if (this.#hops >= hopsMax) return 'done'
    const isOverdue = this.core.time.now() >= Math.min(this.#advancedAt, lostAt ?? Infinity) + skipMs
    if (isFetching && !isOverdue) return this.isServing ? 'partial' : 'fetching'
    if (this.#hasSource) return 'done'
    // A peer that serves has already waited for `skipMs`, and a second wait would be an outage.
    if (this.isServing || this.hadData || isOverdue || awaiting.some(([, isServing]) => isServing)) return 'partial'
    return this.#hasBegun ? 'fetching' : 'waiting'
  }

  #tellPeers(isAwaiting: boolean): void {
    const { sessions } = this.core.replica
    const awaiting: Awaiting | null = isAwaiting ? [this.#hops, this.isServing] : null
    if (String(awaiting) === String(sessions.awaiting)) return
    sessions.awaiting = awaiting
    for (const session of sessions) {
      if (!session.sender.ackSender.hasToldAwaiting) continue
      // The new word must follow all data that has arrived until now.
      session.sender.ackSender.reconsider()
      session.wake()
    }
  }

  /** A survey visits all peers, so the events of one turn share it. */
  #reviewSoon(): void {
    if (this.#isReviewDue) return
    this.#isReviewDue = true
    this.core.time.soon(() => {
      this.#isReviewDue = false
      this.review()
    })
  }
}
