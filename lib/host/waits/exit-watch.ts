/**
 * Runs a host's checks at the exit of its process: for calls that still wait, and for lost writes, by
 * the rules in lost-writes.ts.
 */
import { failAtExit, warnBeforeExit } from '../../base/before-exit.js'
import type { GossipError } from '../../base/errors.js'
import { realTime } from '../../base/time.js'
import type { Change } from '../../protocol/log/change.js'
import type { Core } from '../core/core.js'
import { lossAtCutOff, lossAtExit, unsavedAtExit, type Loss } from './loss-errors.js'

/** A review runs whenever a peer leaves, so it visits only this many absent hosts. */
const visitedMax = 100

/** Explains a wait whose host has been garbage-collected. */
const explainDropped = (): string => 'a call such as ready() or settled() is still waiting, and its host has no stream.'

export class ExitWatch {
  /** Whether the check at the exit was planned without an error, because this host had only read. */
  #wasReader = false
  #cancelWarning: (() => void) | null = null
  /** Cancels the check of rule 7; null until it is planned. */
  #cancelCutOff: (() => void) | null = null

  constructor(private readonly core: Core) {}

  /** Warns with the result of `explain` if the process runs out of work. Returns a function that cancels this. */
  watchWait(explain: () => string): () => void {
    return warnBeforeExit(this.core.time, explain, explainDropped)
  }

  /** Call when the streams and the journal have closed. From then on, the result of `close` tells of a loss. */
  endClose(): void {
    this.#cancelCutOff?.()
  }

  /** Call after each change. */
  changed(change: Change): void {
    const { lostWrites, replica: { own, sessions } } = this.core
    lostWrites.isTold = false
    this.watchCutOff()
    const isFirstWrite = this.#wasReader && change.author === own && lostWrites.isContent(change)
    if ((this.#cancelWarning === null && sessions.size === 0) || isFirstWrite) this.review()
  }

  /** Plans or cancels the check at the exit. It runs often, so it calls no filter. */
  review(): void {
    this.watchCutOff()
    this.#cancelWarning?.()
    this.#cancelWarning = null
    const { host, time, isClosed, lostWrites, replica: { writer } } = this.core
    if (writer?.hasLostWrites === true && !isClosed) {
      const unsaved = unsavedAtExit.bind(null, host, writer.failure)
      this.#cancelWarning = warnBeforeExit(time, unsaved, unsaved)
    }
    if (this.#cancelWarning !== null || !this.#canLoseAtExit()) return
    this.#wasReader = lostWrites.onlyReads()
    const peer = this.#firstUnfiltered()
    const atExit = this.#atExit.bind(this)
    // A dropped host may be garbage-collected, unless it owes the event to a listener.
    const ifCollected = this.core.isHeard('undelivered')
      ? atExit
      : errorOf.bind(null, peer === undefined || this.#wasReader ? null : lostWrites.lossOf([peer]))
    this.#cancelWarning = warnBeforeExit(realTime, atExit, ifCollected)
  }

  /** Plans the check of rule 7, once this host has a journal or knows of a peer. */
  watchCutOff(): void {
    if (this.#cancelCutOff !== null) return
    const { time, isClosed, coherence, replica: { sessions, writer } } = this.core
    if (!isClosed && (writer !== null || sessions.newest + coherence.expected.size > 0))
      this.#cancelCutOff = failAtExit(time, () => this.#atCutOff())
  }

  /** Rules 6 and 7. */
  #atCutOff(): GossipError | null {
    const { host, lostWrites, replica: { sessions, writer } } = this.core
    if (writer !== null) return writer.hasUnstoredWrites ? unsavedAtExit(host, writer.failure) : null
    const holders = [sessions.bestGone, ...sessions.absent.values(), ...[...sessions].map(({ peer }) => peer)]
    if (lostWrites.isTold || lostWrites.isKept(holders)) return null
    const owed = lostWrites.owedAtExit(lostWrites.cutOff())
    return owed.length === 0 ? null : lossAtCutOff(lostWrites.lossOf(owed))
  }

  /** An open stream keeps the process alive, and a host in virtual time has no process. */
  #canLoseAtExit(): boolean {
    const { isClosed, lostWrites, time, replica: { sessions } } = this.core
    if (sessions.size > 0 || lostWrites.isTold || isClosed || time !== realTime) return false
    return (sessions.absent.size > 0 || lostWrites.hasFormerPeer) && !lostWrites.isKept([sessions.bestGone])
  }

  #atExit(): GossipError | null {
    const { lostWrites, replica: { sessions: { absent } } } = this.core
    if (!this.#canLoseAtExit() || lostWrites.isKept(absent.values())) return null
    const owed = lostWrites.owedAtExit([...absent.keys()])
    return owed.length === 0 ? null : lossAtExit(lostWrites.lossOf(owed))
  }

  #firstUnfiltered(): string | undefined {
    const { lostWrites, replica: { sessions } } = this.core
    let visited = 0
    for (const host of sessions.absent.keys()) {
      if (lostWrites.isOwedAll(host)) return host
      visited += 1
      if (visited === visitedMax) break
    }
    return lostWrites.meantFor().find(([name, sent]) => lostWrites.isOwedAll(name, sent))?.[0]
  }
}

function errorOf(loss: Loss | null): GossipError | null {
  return loss && lossAtExit(loss)
}
