/**
 * Gives a tab a journal whenever it is in use. A process of Node is a device's only tab.
 *
 * A tab takes the lowest journal that no visible tab has. So a phone has one journal, and each
 * further window has one more.
 *
 * A tab may freeze or crash between any two steps. These invariants hold all the same:
 *
 * 1. **Slot.** A journal's number is its place in the catalog. The catalog lists a journal before
 *    the journal exists, so `erase` finds them all.
 * 2. **Fence.** One tab at a time can write to a journal. The storage refuses a former tab's writes
 *    (journal/tabs/fenced-database.ts).
 * 3. **Holder.** A tab enters a random name in its journal's row before the app can write. Its
 *    background work changes the catalog only while the row has that name (`OwnJournal.update`).
 * 4. **Collection.** A row loses its holder only when another journal has all its changes on the
 *    disk. So only a journal with a holder can have the only copy of a write.
 * 5. **Lock.** No tab becomes a holder during another's `leave` or `erase`, except by stealing the
 *    lock. The change that removes a group checks the lock, so a theft cancels the removal.
 * 6. **Epoch.** An `erase` ends the catalog's epoch. A tab of an earlier epoch changes nothing, and closes.
 * 7. **Order.** The catalog records a move, a drop or an `erase` first, and the journals follow. Any
 *    later tab finishes the work (`HeldJournal.prepare`, `finishErasing`).
 */
import { GossipError } from '../../lib/base/errors.js'
import { ignore } from '../../lib/base/pull.js'
import type { ClockAlarm } from '../../lib/host/core/events.js'
import type { Filling } from '../../lib/host/core/history-watch.js'
import type { Contents } from './catalog.js'
import type { GroupRow } from './group-row.js'
import { GroupsContext, groupsClosed, BackgroundJobs, type Deadline, type Notice } from './context.js'
import type { Device } from './device.js'
import { goneError, type Condition } from './published-list.js'
import { ActiveTab } from './active-tab.js'
import type { GroupsOptions } from './options.js'
import type { PubConnection } from './pub/pub-link.js'
import { finishErasing } from './tabs/finish-erase.js'
import { HeldJournal } from './tabs/held-journal.js'
import { RemovalLock } from './tabs/removal-lock.js'
import { OwnJournal } from './tabs/own-journal.js'

export interface TabListener {
  /** The list or the status may have changed. */
  publish(): void
  /** The stores of a group were closed, and can be opened again. */
  interrupted(id: string): void
  /** Another tab has erased the groups. */
  erased(): void
  clock(alarm: ClockAlarm): void
  filling(alarm: Filling, id: string): void
  report(error: unknown, id: string | null): void
  /** Whether the list or the status has a subscriber. */
  isShown(): boolean
}

export class Tab {
  readonly context: GroupsContext
  readonly lock: RemovalLock
  readonly #jobs: BackgroundJobs
  #active: ActiveTab | null = null
  /** The catalog's epoch at the start; null before, and during this tab's `erase`. */
  #epoch: string | null = null
  /** The calls that need a journal, even if the tab is hidden. */
  #demands = 0
  #taking: Promise<void> | null = null
  /** The calls of `move` and `renew` that the catalog does not have yet, each with its group's id. */
  readonly #recordings = new Map<Promise<unknown>, string>()

  constructor(device: Device, given: GroupsOptions, private readonly listener: TabListener) {
    this.context = new GroupsContext(device, given, {
      review: () => this.#review(),
      hear: (notice) => this.#hear(notice),
      report: (error, id) => listener.report(error, id),
      isShown: () => listener.isShown()
    })
    this.lock = new RemovalLock(this.context)
    this.#jobs = new BackgroundJobs(this.context, () => this.context.isClosed)
  }

  /** Null while this tab has no journal. */
  get active(): ActiveTab | null {
    return this.#active?.own.journal.isClosed === false ? this.#active : null
  }

  async start(): Promise<void> {
    const { context } = this
    const begin = (draft: Contents): string | null => {
      if (draft.isErasing) return null
      draft.epoch ??= context.randomName()
      return draft.epoch
    }
    do {
      this.#epoch = await context.catalog.update(begin)
      if (this.#epoch === null) await finishErasing(context)
    } while (this.#epoch === null)
    await this.#take()
    context.review()
  }

  /** Changes the catalog, unless the groups were erased. */
  update<Result>(change: (draft: Contents) => Result): Promise<Result> {
    return this.context.catalog.update((draft) => {
      if (this.context.isClosed || !this.#isCurrent(draft)) throw groupsClosed()
      return change(draft)
    })
  }

  /** Lets `open` of a group, and `close`, wait until the catalog has the group's move. */
  whileRecording<Result>(id: string, recording: Promise<Result>): Promise<Result> {
    this.#recordings.set(recording, id)
    return recording.finally(() => {
      this.#recordings.delete(recording)
      this.context.reviewIn(0)
    })
  }

  isRecording(id: string): boolean {
    return [...this.#recordings.values()].includes(id)
  }

  /** Returns a function that gives the present state of a group. */
  conditions(): (group: GroupRow) => Condition {
    const conditionOf = this.active?.conditions()
    return (group) => {
      if (group.gone !== null) return { state: 'gone', error: goneError(group.gone) }
      return conditionOf?.(group) ?? { state: 'waiting', error: this.#jobs.failureOf('take') }
    }
  }

  /** Like `GroupsContext.until`, for a condition that needs a journal. A hidden tab waits until it is used again. */
  until<Result>(condition: (active: ActiveTab) => Result | false, deadline?: Deadline): Promise<Result> {
    return this.context.until(() => {
      const { active } = this
      const failure = this.#jobs.failureOf('take')
      if (active === null && failure !== null) throw failure
      return active !== null && condition(active)
    }, deadline && { ...deadline, cause: () => deadline.cause?.() ?? this.#whyUnconnected() })
  }

  /** Like `until`, but a hidden tab takes a journal too. */
  demand<Result>(condition: (active: ActiveTab) => Result | false, deadline?: Deadline): Promise<Result> {
    this.#demands += 1
    this.context.reviewIn(0)
    return this.until(condition, deadline).finally(() => {
      this.#demands -= 1
    })
  }

  /** Sends a repeatable request, on each stream to the pub until one answers. */
  async ask<Result>(
    request: (connection: PubConnection, active: ActiveTab) => Promise<Result>,
    deadline: Deadline
  ): Promise<Result> {
    this.active?.pub.dialler?.noteUse()
    const shared = { ...deadline, startedAt: this.context.time.now() }
    for (;;) {
      const { active, connection } = await this.demand(
        (one) => one.pub.connection !== null && { active: one, connection: one.pub.connection },
        shared
      )
      const answer = request(connection, active)
      await this.#demandEnd(answer, shared)
      try {
        return await answer
      } catch (error) {
        if (connection.peer.isOpen) throw error
      }
    }
  }

  /** Runs the change that records an `erase`, and then empties all journals. This tab closes only afterwards. */
  async erase(record: () => Promise<void>): Promise<void> {
    const epoch = this.#epoch
    this.#epoch = null
    try {
      await record()
      await this.active?.own.journal.close()
      await finishErasing(this.context)
    } finally {
      this.#epoch = epoch
      this.context.reviewIn(0)
    }
  }

  async close(): Promise<void> {
    const { context, active } = this
    context.close()
    // A missing record only makes a later `leave` ask for the pub, or for `discard`.
    await Promise.allSettled([active?.sent.flush(), this.#taking, ...this.#recordings.keys()])
    try {
      if (this.active === null) await this.#active?.own.journal.close()
      else await this.active.own.journal.rooms.close()
    } finally {
      await context.device.close()
    }
  }

  /** Waits until `work` has succeeded or failed. Rejects as `demand` does. */
  async #demandEnd(work: Promise<unknown>, deadline: Deadline): Promise<void> {
    let hasEnded = false
    void work.catch(ignore).then(() => {
      hasEnded = true
      this.context.reviewIn(0)
    })
    await this.demand(() => hasEnded, deadline)
  }

  get #isInUse(): boolean {
    return this.#demands > 0 || this.context.device.isVisible()
  }

  #whyUnconnected(): Error | null {
    const pub = this.active?.pub
    if (pub === undefined) return new GossipError('ERR_LOCKED', 'another tab has the groups, until this tab is shown.')
    if (pub.dialler !== null || pub.connection !== null) return pub.failure
    return new GossipError('ERR_OPTION', 'no stream leads to a pub: pass the option connect, or pipe createStream().')
  }

  #isCurrent({ epoch, isErasing }: Contents): boolean {
    return epoch === this.#epoch && !isErasing
  }

  #review(): void {
    const { catalog } = this.context
    this.lock.review()
    if (this.#epoch === null) return
    if (!this.#isCurrent(catalog.value)) return this.listener.erased()
    if (this.active?.own.isHolderIn(catalog.value) === false) void this.active.own.journal.close()
    if (this.active !== null) this.active.review(this.lock.isTaken)
    else if (this.#isInUse) this.#jobs.start('take', null, () => this.#take())
    this.listener.publish()
  }

  #hear(notice: Notice): void {
    if (notice[0] === 'busy') this.lock.hear()
    if (notice[0] !== 'call') return
    const [, to, from, channel] = notice
    if (to === this.active?.own.holder) this.active.siblings.answer(from, channel)
  }

  #take(): Promise<void> {
    this.#taking ??= this.#takeLowest().finally(() => {
      this.#taking = null
    })
    return this.#taking
  }

  /** A hidden tab takes only the first journal, and only if it is free. */
  async #takeLowest(): Promise<void> {
    const { context } = this
    if (this.active !== null) return
    await this.#active?.own.journal.close()
    for (let slot = 0; this.active === null && (slot === 0 || this.#isInUse); slot += 1) {
      await context.catalog.refresh()
      if (this.lock.isTaken) {
        await context.until(() => !this.lock.isTaken)
        // The removal has freed other tabs' journals.
        slot = 0
      }
      await this.update(({ journals }) => {
        journals[slot] ??= { host: null, holder: null, drops: [] }
      })
      const journal = await HeldJournal.take(context, slot, this.#isInUse ? 'hidden' : 'nobody')
      try {
        if (journal !== null) await this.#claim(journal)
      } finally {
        if (this.active === null) await journal?.close()
      }
    }
  }

  /** Makes a journal this tab's own, unless another tab has got the lock meanwhile. */
  async #claim(journal: HeldJournal): Promise<void> {
    const { context } = this
    const holder = context.randomName()
    const isClaimed = await this.update((draft) => {
      if (this.lock.isTaken || journal.isClosed) return false
      draft.lock = null
      draft.journals[journal.slot] = { host: journal.rooms.host, holder, drops: draft.journals[journal.slot]?.drops ?? [] }
      return true
    })
    if (!isClaimed || journal.isClosed) return
    this.#active = new ActiveTab(context, new OwnJournal(context, journal, holder))
    this.#passEventsOf(journal)
  }

  #passEventsOf(journal: HeldJournal): void {
    const { listener, context: { catalog } } = this
    const withId = (room: string, tell: (id: string) => void): void => {
      const group = catalog.value.groups.find((one) => one.room === room || one.former.includes(room))
      if (group !== undefined && this.#isCurrent(catalog.value)) tell(group.id)
    }
    journal.rooms.on('change', () => listener.publish())
    journal.rooms.on('clock', (alarm) => listener.clock(alarm))
    journal.rooms.on('filling', (alarm, room) => withId(room, (id) => listener.filling(alarm, id)))
    journal.onInterrupt = (room) => {
      withId(room, (id) => listener.interrupted(id))
      // A group that was left or erased gets no `reopen`. The list makes a page unmount it before its stores close.
      listener.publish()
    }
  }
}
