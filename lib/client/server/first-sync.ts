/**
 * Decides when a server that has just started, or has just loaded a room, may serve clients. Before it
 * has its peers' data, pages would take an empty store for the truth, and so would `authorize`.
 *
 * 1. The server waits for each peer that answers, until that peer's data has arrived.
 * 2. A server without data also waits for the peers that are out of reach.
 * 3. Both waits end when those peers have brought nothing new for `skipMs`.
 * 4. If it serves without some peer's data, and no other peer has brought any, it is `partial`.
 * 5. Once it serves, it goes on serving. Once it is `done`, a peer that it loses changes nothing.
 */
import type { Core } from '../../host/core/core.js'

/** A peer that has brought nothing for so long is not waited for. The hosts of a fleet need time to start. */
export const skipMs = 30_000

/** Clients are turned away while the server is `fetching`, or `waiting` for peers that may not exist yet. */
export type FirstSyncPhase = 'fetching' | 'waiting' | 'partial' | 'done'

/** The state of the peers from which a server expects data. */
export type PeerSurvey = {
  /** The number of peers whose data has arrived. */
  received: number
  /** Whether another peer answers, or is dialled for the first time. */
  isFetching: boolean
  /** The number of new changes that the open sessions of the remaining peers have brought. */
  changes: number
  /** None of the remaining peers has been in reach after this time; null if no peer remains. */
  lostAt: number | null
}

export class FirstSync {
  #phase: FirstSyncPhase = 'fetching'
  #before = { received: 0, changes: 0 }
  /** When a review last saw progress. */
  #advancedAt: number
  /** Whether a peer has sent a part of its data, and so certainly exists. */
  #hasBegun = false
  /** Whether a peer's catch-up has ended with data in the store. An empty peer may be as new as this server. */
  #hasSource = false
  #isReviewDue = false
  /** Whether the journal had data. What a program writes at its start is no sign that the store is complete. */
  readonly #hadData: boolean
  readonly #detach: () => void

  /** `onProgress` is called when the phase has become `partial` or `done`. */
  constructor(private readonly core: Core, private readonly survey: () => PeerSurvey, private readonly onProgress: () => void) {
    this.#advancedAt = core.time.now()
    this.#hadData = core.replica.log.size > 0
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
    if (hasFinished || peers.changes !== this.#before.changes) this.#advancedAt = this.core.time.now()
    this.#hasSource ||= hasFinished && (this.#hadData || log.size > own.series.size)
    this.#hasBegun ||= peers.changes > 0
    this.#before = peers
    this.#phase = this.#phaseWith(peers)
    if (this.phase === 'done') this.#detach()
    if (this.#phase !== before && this.isServing) this.onProgress()
  }

  #phaseWith({ isFetching, lostAt }: PeerSurvey): FirstSyncPhase {
    if (lostAt === null) return 'done'
    const isOverdue = this.core.time.now() >= Math.min(this.#advancedAt, lostAt) + skipMs
    if (isFetching && !isOverdue) return this.isServing ? 'partial' : 'fetching'
    if (this.#hasSource) return 'done'
    if (this.isServing || this.#hadData || isOverdue) return 'partial'
    return this.#hasBegun ? 'fetching' : 'waiting'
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
