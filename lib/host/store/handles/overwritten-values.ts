/**
 * Erases the values that have lost against this host's write of a register, so that no host keeps
 * or serves them. It writes the marker of a deletion, without the clear (kinds/register.ts).
 *
 * Only the winner's host does that. Another host may lack the right, and many would write many markers.
 *
 * The marker follows a moment after the write, because a mesh sends a write from every peer while a
 * marker of its register is on the way (sync/held-back-changes.ts). For the same reason, a register
 * that hosts write in turns gets only one marker a minute from each.
 */
import { isGossipError } from '../../../base/errors.js'
import type { Work } from '../../../base/slices.js'
import { alarmOf, type Alarm } from '../../../base/time.js'
import { inSlices } from '../../../base/turns.js'
import { markerAboveLosers, registers, winnerOf, type RegisterKind } from '../../../protocol/kinds/register.js'
import type { Change } from '../../../protocol/log/change.js'
import { momentOf } from '../../../protocol/log/expire-time.js'
import { copyOf, scanNames, scanSteps } from '../../../protocol/log/name-scan.js'
import type { Name } from '../../../protocol/log/names.js'
import { rowOf } from '../../../protocol/log/row-names.js'
import { seemsAhead } from '../../../protocol/replica/deletion.js'
import { dropPast } from '../../../protocol/replica/sweep.js'
import type { Core } from '../../core/core.js'
import type { BasicStore } from '../basic-store.js'

/** Peers have acknowledged a write by then. */
const delayMs = 1_000

/** The pause between two markers of one register. */
const pauseMs = 60_000

/** Bounds the work of one turn. */
const markersPerTurn = 200

/** The cores whose stored registers were looked at. A room may get many stores. */
const scanned = /* @__PURE__ */ new WeakSet<Core>()

export class OverwrittenValues {
  /** By the register's name, when its marker is due. Both maps are in the order of their times. */
  readonly #due = new Map<string, number>()
  /** The registers that have just got a marker, and whether each needs another after its pause. */
  readonly #paused = new Map<string, { readonly until: number; isDue: boolean }>()
  readonly #alarm: Alarm
  #isScanDue: boolean

  constructor(private readonly store: BasicStore, private readonly kind: RegisterKind) {
    this.#alarm = alarmOf(store.core.time, () => this.#eraseUpto(store.core.time.now()), true)
    this.#isScanDue = store.replica.log.size > 0
  }

  /** Call for each stored change of a register. */
  take({ name }: Change): void {
    this.#review(name)
  }

  /** Call when a peer has connected, so that it is not sent the values whose markers are waiting. */
  hurry(): void {
    if (this.#due.size > 0) this.#eraseUpto(Infinity)
  }

  /**
   * Call when a peer is in sync. The last process may have ended before its markers, and versions up to
   * 0.17.0 wrote none. Waiting for a peer spares the tools that only read a journal.
   */
  scanOnce(): void {
    const { core } = this.store
    if (!this.#isScanDue || scanned.has(core)) return
    this.#isScanDue = false
    inSlices(core.time, this.#scan()).catch((error: unknown) => core.reportError(error))
  }

  /** Writes all markers that are waiting. */
  finish(): void {
    const texts = [...this.#due.keys(), ...[...this.#paused].filter(([, { isDue }]) => isDue).map(([text]) => text)]
    this.#due.clear()
    for (const text of texts) this.#erase(text)
    this.#paused.clear()
    this.#alarm(Infinity)
  }

  *#scan(): Work {
    const { store, store: { replica: { log: { names }, log } } } = this
    const hasRivals = log.size > [...names.groups.values()].reduce((sum, { size }) => sum + size, 0)
    for (const batch of hasRivals && names.groups.has(registers.kind) ? scanNames(names, '') : []) {
      if (store.isClosed) return
      for (const name of batch) if (name.kind === registers.kind) this.#review(name)
      yield scanSteps + batch.length
    }
    scanned.add(store.core)
  }

  /** Schedules a marker if this host has won against others. */
  #review(name: Name): void {
    if (name.sole !== null || this.#ownWinnerOf(name) === undefined || this.store.isClosed) return
    const paused = this.#paused.get(name.text)
    if (paused !== undefined) paused.isDue = true
    else if (!this.#due.has(name.text)) this.#schedule(copyOf(name.text))
  }

  #schedule(text: string): void {
    const at = this.store.core.time.now() + delayMs
    this.#due.set(text, at)
    this.#alarm(at)
  }

  /** A marker on a row's own register would delete the row. */
  #ownWinnerOf(name: Name): Change | undefined {
    const winner = winnerOf(name)
    return winner?.author.host === this.store.replica.own.host && rowOf(name.text) !== name.text ? winner : undefined
  }

  #eraseUpto(upto: number): void {
    const now = this.store.core.time.now()
    for (const [text, { until, isDue }] of this.#paused) {
      if (until > now) break
      this.#paused.delete(text)
      if (isDue) this.#schedule(text)
    }
    let left = markersPerTurn
    for (const [text, at] of this.#due) {
      if (at > upto || left-- === 0) break
      this.#due.delete(text)
      const outcome = this.#erase(text)
      if (outcome !== 'needless') this.#paused.set(text, { until: now + pauseMs, isDue: outcome === 'later' })
    }
    const [[dueAt = Infinity], [paused]] = [this.#due.values(), this.#paused.values()]
    if (!this.store.isClosed) this.#alarm(Math.min(dueAt, paused?.until ?? Infinity))
  }

  #erase(text: string): 'written' | 'needless' | 'later' {
    const { kind, kind: { markers }, store: { replica, replica: { nameRules, quota } } } = this
    // This comes first, because it may begin a new life.
    if (!this.#canWrite()) return 'later'
    const name = nameRules.find(kind.kind, text)
    const winner = nameRules.isLive(name) ? this.#ownWinnerOf(name) : undefined
    if (name === undefined || winner === undefined) return 'needless'
    if (this.#mayYetLose(name, winner)) return 'later'
    if (name.markers !== undefined) dropPast(replica, name.markers)
    const [body, expire] = [markerAboveLosers(name), nameRules.markerExpiryOf(name)]
    // A group's markers never expire, and an overwrite must leave nothing behind a value that does.
    const wouldOutlast = expire === null && name.markers === undefined && momentOf(nameRules.endOf(name)) < Infinity
    if (body === undefined || wouldOutlast) return 'needless'
    if (quota.exceeded(markers, replica.own, text, '', body, name.markers?.find(replica.own, '')) !== null) return 'later'
    replica.writeAll(text, [{ kind: markers, part: '', expire, body }])
    return 'written'
  }

  /**
   * A write that peers refuse loses against those that arrived after it (skewed-registers.ts). A host
   * whose clock is wrong cannot know that alone, so those stay until a peer has accepted the write.
   */
  #mayYetLose(name: Name, winner: Change): boolean {
    const { replica } = this.store
    if (seemsAhead(replica, this.kind, winner)) return true
    return name.cells().some(({ from, arrival }) => from !== 0 && arrival > winner.arrival) &&
      ![...replica.sessions].some(({ peer }) => peer?.covers(winner.author, winner.seq))
  }

  /** The journal may have failed, or a group may have become read-only. */
  #canWrite(): boolean {
    try {
      this.store.checkOpen()
      return true
    } catch (error) {
      if (!isGossipError(error)) throw error
      return false
    }
  }
}
