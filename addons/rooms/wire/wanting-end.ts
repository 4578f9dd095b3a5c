/**
 * Keeps the wanted rooms in sync with the peer. Only this end opens sessions: after a change at
 * either end, and for a room that the application holds.
 *
 * A room is in sync once both ends have said in `shut` that all was acknowledged. Otherwise this
 * end tries again, after a pause.
 *
 * A held room's session takes turns only for its catch-up. The peer then agrees to *keep* it. If the
 * peer does not, or needs the room's place, the room has a parked session until its next session.
 */
import { alarmOf, type Alarm } from '../../../lib/base/time.js'
import type { PendingReason, PendingRoom } from '../events.js'
import type { RoomSession } from '../room-session.js'
import type { Channel } from './channel.js'
import type { StreamContext } from './context.js'
import { DueRooms } from './due-rooms.js'
import type { LoadPace } from './load-pace.js'
import { verdicts, words, type Word } from './messages.js'
import type { Outbox } from './outbox.js'
import { ParkedSessions } from './parked-sessions.js'
import { stallMs, SyncTask, type StallReason } from './sync-task.js'
import { checkMs, isUnfinished, SessionSlots, type Attempt } from './session-slots.js'
import { WantList } from './want-list.js'

/** While due rooms find no free session or place, this end looks again after a growing pause. */
const retryMsMin = 10
const retryMsMax = 500

/** A closing host asks a busy peer again after this time. */
const closingPauseMs = 100

/** A room with a parked session needs sessions only for its audits, and gets one after so many times `idleMs`. */
const parkedRests = 60

/** What this end needs of its stream. */
export interface WantingCarrier {
  readonly id: string | null
  readonly outbox: Outbox
  readonly pace: LoadPace
  createChannel(name: string): Channel
  /** `isSynced` may have changed. */
  onProgress(): void
}

export class WantingEnd {
  readonly list: WantList
  readonly parkedSessions: ParkedSessions
  readonly #tasks = new Map<string, SyncTask>()
  readonly #due: DueRooms
  /** The tasks that wait for a session and have something to exchange. A held room also waits with nothing. */
  readonly #owing = new Set<SyncTask>()
  readonly #attempts = new Map<string, Attempt>()
  readonly #slots: SessionSlots
  readonly #alarm: Alarm
  readonly #checkAlarm: Alarm
  /** Since when a due room has found no session or place, without any other getting one. */
  #blockedSince = Infinity
  #isPlanned = false
  #isStopped = false

  constructor(
    private readonly context: StreamContext,
    private readonly carrier: WantingCarrier,
    readonly wants: (name: string) => boolean
  ) {
    this.#slots = new SessionSlots(context, carrier.outbox)
    this.parkedSessions = new ParkedSessions(context.cache, this)
    this.#due = new DueRooms(context.cache, context.limits.turnMs)
    this.#alarm = alarmOf(context.time, () => this.openDue(), true)
    this.#checkAlarm = alarmOf(context.time, () => this.#checkRunning(), true)
    this.list = new WantList(context, carrier.outbox, wants, {
      considered: (name, isWanted) => {
        context.reviewPeer(carrier, name)
        if (isWanted) this.#visitIfHeld(name)
        else this.#forget(name)
      },
      answered: (name, verdict) => this.#takeVerdict(name, verdict),
      stepped: () => carrier.onProgress()
    })
    this.list.sendAll()
  }

  /** Whether all wanted rooms are in sync, except those that the peer refuses. */
  get isSynced(): boolean {
    return this.list.isAnswered && this.#owing.size === 0 &&
      [...this.#attempts.values()].every((attempt) => attempt.task.isRefused || !isUnfinished(attempt))
  }

  pending(): PendingRoom[] {
    const rows = new Map<string, PendingRoom>()
    for (const name of this.list.unanswered()) rows.set(name, { name, stream: this.carrier.id, reason: 'comparing', error: null })
    for (const task of this.#tasks.values()) {
      const reason = this.reasonOf(task.name)
      if (reason !== null) rows.set(task.name, task.row(this.carrier.id, reason))
    }
    return [...rows.values()]
  }

  /** Why a room is not in sync, apart from the comparison of its digest; null if it is. */
  reasonOf(name: string): PendingReason | null {
    const task = this.#tasks.get(name)
    const attempt = this.#attempts.get(name)
    if (task === undefined) return null
    if (attempt !== undefined) return isUnfinished(attempt) ? task.obstacle ?? 'syncing' : null
    return task.obstacle ?? (this.#owing.has(task) ? 'due' : null)
  }

  isUnavailable(name: string): boolean {
    return this.#tasks.get(name)?.isUnavailable === true
  }

  isStalled(name: string): boolean {
    return this.#tasks.get(name)?.isStalled === true
  }

  /** A room's running session. */
  sessionOf(name: string): RoomSession | null {
    const channel = this.#attempts.get(name)?.channel
    return channel?.isShut === false ? channel.session : null
  }

  /** Notes that a room has changed at either end, or was opened here. A running session covers that. */
  news(name: string): void {
    if (!this.list.has(name)) return
    this.parkedSessions.get(name)?.outdate()
    const attempt = this.#attempts.get(name)
    if (attempt === undefined) {
      const task = this.#taskOf(name)
      this.#owe(task, Math.min(task.pauseMs, this.context.limits.turnMs))
    } else if (attempt.channel.isShut) this.noteLateNews(attempt)
    this.carrier.onProgress()
  }

  /** Begins the session of a room that the application has opened, or keeps the one that runs. */
  hold(name: string): void {
    this.list.consider(name)
    this.news(name)
    this.#slots.askToKeep(this.#attempts.get(name))
    this.openDue()
  }

  /** A session has begun, or is live now. Users see it only when it replaces the room's parked session. */
  takeStep({ name, session }: Channel): void {
    this.context.reviewPeer(this.carrier, name)
    if (session?.isLive !== true) return session?.setHidden(this.parkedSessions.has(name))
    this.parkedSessions.get(name)?.end(true)
    this.#slots.askToKeep(this.#attempts.get(name))
  }

  /** The peer keeps a session, so another room can have its turn. */
  takeKeep(channel: Channel): void {
    const attempt = this.#attempts.get(channel.name)
    if (attempt?.channel === channel && this.#slots.keep(attempt)) this.#plan()
  }

  /** This end is shutting a channel. The session of a held room is parked. */
  takeOwnShut(channel: Channel): void {
    if (!this.#isStopped && this.list.has(channel.name)) this.parkedSessions.adopt(channel)
  }

  /** Ends a channel of this end, after the peer's `shut`. */
  takeShut(channel: Channel, word: Word, reason: string | undefined): void {
    const { name } = channel
    const attempt = this.#attempts.get(name)
    if (attempt?.channel !== channel) return
    this.#attempts.delete(name)
    this.#slots.end(attempt)
    this.#plan()
    // The room may have been unwanted meanwhile, and even be wanted again.
    if (this.#tasks.get(name) !== attempt.task) this.news(name)
    else if (word === words.refused) this.#refuse(attempt.task, reason === 'limit' ? 'limit' : 'forbidden')
    else {
      if (this.isFinished(channel.wasDone, word === words.done)) this.#rest(attempt)
      else this.retry(attempt, channel.reason ?? reason)
      if (attempt.hasLateNews) this.news(name)
    }
  }

  /** Opens sessions for the rooms that are due, within the limits. */
  openDue(): void {
    const { time } = this.context
    while (!this.#isStopped) {
      const now = time.now()
      const tasks = this.#due.candidates(now)
      if (tasks.length === 0) {
        this.#blockedSince = Infinity
        return this.#alarm(this.#due.nextAt)
      }
      if (!tasks.some((task) => this.#begin(task, now))) return this.#wait(now)
    }
  }

  /** Gives sessions only to these rooms from now on, and without a pause. */
  finish(names: ReadonlySet<string>): void {
    this.#slots.reserveFor(names)
    for (const task of this.#owing) if (names.has(task.name)) this.#owe(task, 0)
    this.openDue()
  }

  /** Opens no more sessions. */
  stop(): void {
    this.#isStopped = true
    this.#alarm(Infinity)
    this.#checkAlarm(Infinity)
  }

  end(): void {
    this.stop()
    this.list.end()
    for (const name of [...this.#tasks.keys(), ...this.parkedSessions.names()]) this.#forget(name)
  }

  /** Whether neither end lacks anything, by the words in their `shut`. */
  private isFinished(isDoneHere: boolean, isDoneThere: boolean): boolean {
    return isDoneHere && isDoneThere
  }

  /** This end has already said its word, which does not cover the news. */
  private noteLateNews(attempt: Attempt): void {
    attempt.hasLateNews = true
  }

  private retry({ channel, task, since }: Attempt, reason: string | undefined): void {
    const { time, cache, random, limits: { turnMs } } = this.context
    const obstacle = reason === 'busy' || reason === 'failed' ? reason : 'unfinished'
    const hasAdvanced = obstacle === 'unfinished' && channel.progress !== null && task.advance(channel.progress)
    task.lengthenPause(channel.hasRun && !hasAdvanced ? time.now() - since : null)
    this.#fail(task, obstacle, channel.error, hasAdvanced ? time.now() : since, () => {
      this.#owe(task, Math.min(task.pauseMs, cache.isHeld(task.name) ? turnMs : Infinity) * (0.5 + random()))
      if (obstacle !== 'busy' || !this.#slots.isReserved) return
      this.#owe(task, closingPauseMs)
      for (const { channel } of this.#slots.deliveredAmong(this.#attempts.values())) channel.shut()
    })
  }

  /** Notes slow sessions, reports those that cannot finish, and forgets the obstacles of held rooms that are in sync. */
  #checkRunning(): void {
    const { time, cache } = this.context
    for (const { channel, task, since } of [...this.#attempts.values()]) {
      if (channel.isShut || task.isRefused) continue
      const error = channel.hindrance()
      if (error !== null) this.#fail(task, 'unfinished', error, since)
      else if (cache.isHeld(task.name) && channel.isDone()) task.succeed()
    }
    this.#slots.check(this.#owing.size)
    if (this.#attempts.size > 0 && !this.#isStopped) this.#checkAlarm(time.now() + checkMs)
    this.carrier.onProgress()
  }

  /** A held room returns only after a rest, or a full peer would load rooms without end. */
  #rest({ channel, task, since }: Attempt): void {
    const { time, cache, random, limits: { idleMs } } = this.context
    task.succeed()
    const parked = this.parkedSessions.get(task.name)
    const restMs = parked === undefined ? idleMs : parkedRests * idleMs
    // No `wake` says that the peer has stopped waiting for data.
    const mustAsk = channel.session?.session.peer?.awaiting !== undefined && this.#isAwaiting(task.name)
    if (mustAsk) this.#due.add(task, task.nextAskAt(since, time.now()))
    else if (cache.isHeld(task.name)) this.#due.add(task, time.now() + restMs * (0.5 + random()))
    else this.#tasks.delete(task.name)
    parked?.confirm()
  }

  #isAwaiting(name: string): boolean {
    return this.context.cache.find(name)?.store?.isAwaiting === true
  }

  /** Only news, or the peer's `again`, bring another attempt. */
  #refuse(task: SyncTask, obstacle: StallReason): void {
    task.lengthenPause(null)
    this.#fail(task, obstacle, null, this.context.time.now(), () => {
      this.#due.remove(task)
      this.#owing.delete(task)
    })
  }

  /** `plan` runs before the user hears of the obstacle, because a listener may call the rooms. */
  #fail(task: SyncTask, obstacle: StallReason, error: Error | null, since: number, plan?: () => void): void {
    const { time, report } = this.context
    task.fail(obstacle, error, since)
    plan?.()
    if (task.isUnavailable) this.parkedSessions.get(task.name)?.end()
    else this.parkedSessions.get(task.name)?.outdate()
    this.context.reviewPeer(this.carrier, task.name)
    if (!this.#isStopped && task.takeReport(time.now()))
      report(obstacle === 'forbidden' ? obstacle : 'stalled', task.row(this.carrier.id, obstacle))
  }

  #takeVerdict(name: string, verdict: string): void {
    if (verdict === verdicts.forbidden) return this.#refuse(this.#taskOf(name), 'forbidden')
    if (verdict === verdicts.limit) return this.#refuse(this.#taskOf(name), 'limit')
    const task = this.#tasks.get(name)
    if (task?.isRefused === true) {
      task.succeed()
      if (task.heapIndex >= 0) this.#owe(task, 0)
      else if (!this.#attempts.has(name)) this.#tasks.delete(name)
      this.#visitIfHeld(name)
      this.context.reviewPeer(this.carrier, name)
    }
    if (verdict === verdicts.differs) this.news(name)
  }

  #visitIfHeld(name: string): void {
    if (this.context.cache.isHeld(name)) this.news(name)
  }

  #forget(name: string): void {
    this.parkedSessions.get(name)?.end()
    const task = this.#tasks.get(name)
    if (task === undefined) return
    this.#tasks.delete(name)
    this.#due.remove(task)
    this.#owing.delete(task)
    this.#attempts.get(name)?.channel.shut()
  }

  #taskOf(name: string): SyncTask {
    const task = this.#tasks.get(name) ?? new SyncTask(name)
    this.#tasks.set(name, task)
    return task
  }

  #owe(task: SyncTask, afterMs: number): void {
    if (!task.isRefused) this.#owing.add(task)
    this.#due.add(task, this.context.time.now() + afterMs)
    this.#plan()
  }

  #plan(): void {
    if (this.#isPlanned) return
    this.#isPlanned = true
    this.context.time.soon(() => {
      this.#isPlanned = false
      this.openDue()
    })
  }

  /** Opens a due room's session. Returns false if the room must wait. */
  #begin(task: SyncTask, now: number): boolean {
    const { name } = task
    const { cache } = this.context
    if (!this.#owing.has(task) && !task.isRefused && !cache.isHeld(name) && !this.#isAwaiting(name)) {
      this.#forget(name)
      return true
    }
    if (!this.#slots.isOpenTo(name)) {
      this.#due.remove(task)
      return true
    }
    if (this.#slots.isFull) {
      for (const { channel } of this.#slots.sessionsToEnd(now, cache.isHeld(name), this.#owing.size)) channel.shut()
      return false
    }
    const isLoad = cache.find(name) === undefined
    const room = isLoad && this.carrier.pace.waitMs(now) > 0 ? null : cache.take(name)
    if (room === null) return false
    if (isLoad) this.carrier.pace.count(now)
    // Making space runs listeners, which may have ended the stream or the task.
    if (this.#tasks.get(name) !== task || this.#attempts.has(name)) return true
    this.#blockedSince = Infinity
    this.#due.serve(task)
    this.#owing.delete(task)
    const channel = this.carrier.createChannel(name)
    const attempt = { channel, task, since: now, hasLateNews: false, isSlow: false }
    this.#attempts.set(name, attempt)
    this.#slots.begin(attempt)
    this.#checkAlarm(now + checkMs)
    // A peer in this process may answer within the call.
    this.carrier.outbox.say('open', channel.number, name)
    if (!channel.isShut) channel.enter(room)
    return true
  }

  #wait(now: number): void {
    this.#blockedSince = Math.min(this.#blockedSince, now)
    const blockedMs = now - this.#blockedSince
    this.#alarm(now + Math.min(retryMsMax, Math.max(retryMsMin, blockedMs / 2)))
    // Sessions take turns, so a room that waits for one is not stalled.
    if (this.#slots.isFull || blockedMs <= stallMs) return
    const since = this.#blockedSince
    for (const task of [...this.#owing]) if (task.at + stallMs <= now && !task.isStalled) this.#fail(task, 'busy', null, since)
    this.carrier.onProgress()
  }
}
