/**
 * Gives a tab a journal whenever it is in use. A process of Node is a device's only tab.
 *
 * A tab takes the lowest journal that no visible tab has. So a phone has one journal, and each
 * further window has one more.
 */
import { GossipError } from '../base/errors.js'
import type { Filling } from '../host/core/history-watch.js'
import { emptyContents, type Contents, type GroupRow } from './catalog.js'
import { busyMs, Context, groupsClosed, idleMs, Jobs, type Deadline, type Notice } from './context.js'
import type { Device } from './device.js'
import { goneError, type Condition } from './list.js'
import { Member } from './member.js'
import type { GroupsOptions } from './options.js'
import type { Visit } from './pub/pub-link.js'
import { HeldJournal } from './tabs/held-journal.js'
import { Lock } from './tabs/lock.js'
import { OwnJournal } from './tabs/own-journal.js'

export interface TabListener {
  /** The list or the status may have changed. */
  publish(): void
  /** The stores of a group were closed, and can be opened again. */
  interrupted(id: string): void
  /** Another tab has erased the groups. */
  erased(): void
  filling(alarm: Filling, id: string): void
  report(error: unknown, id: string | null): void
}

export class Tab {
  readonly context: Context
  readonly lock: Lock
  readonly #jobs: Jobs
  #member: Member | null = null
  /** The catalog's epoch at the start; null before, and during this tab's `erase`. */
  #epoch: string | null = null
  /** The calls that need a journal, even if the tab is hidden. */
  #demands = 0
  #taking: Promise<void> | null = null

  constructor(device: Device, given: GroupsOptions, private readonly listener: TabListener) {
    this.context = new Context(device, given, {
      review: () => this.#review(),
      hear: (notice) => this.#hear(notice),
      report: (error, id) => listener.report(error, id)
    })
    this.lock = new Lock(this.context)
    this.#jobs = new Jobs(this.context, () => this.context.isClosed)
  }

  /** Null while this tab has no journal. */
  get member(): Member | null {
    return this.#member?.own.journal.isClosed === false ? this.#member : null
  }

  async start(): Promise<void> {
    const { context } = this
    const begin = (draft: Contents): string | null => (draft.isErasing ? null : draft.epoch ??= context.randomName())
    do {
      this.#epoch = await context.catalog.update(begin)
      if (this.#epoch === null) await this.finishErasing()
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

  /** Returns a function that gives the present state of a group. */
  conditions(): (group: GroupRow) => Condition {
    const conditionOf = this.member?.conditions()
    return (group) => {
      if (group.gone !== null) return { state: 'gone', error: goneError(group.gone) }
      return conditionOf?.(group) ?? { state: 'waiting', error: this.#jobs.failureOf('take') }
    }
  }

  /** Like `Context.until`, for a condition that needs a journal. A hidden tab waits until it is used again. */
  until<Result>(condition: (member: Member) => Result | false, deadline?: Deadline): Promise<Result> {
    return this.context.until(() => {
      const [member, failure] = [this.member, this.#jobs.failureOf('take')]
      if (member === null && failure !== null) throw failure
      return member !== null && condition(member)
    }, deadline && { ...deadline, cause: () => deadline.cause?.() ?? this.#whyUnconnected() })
  }

  /** Like `until`, but a hidden tab takes a journal too. */
  demand<Result>(condition: (member: Member) => Result | false, deadline?: Deadline): Promise<Result> {
    this.#demands += 1
    this.context.reviewIn(0)
    return this.until(condition, deadline).finally(() => (this.#demands -= 1))
  }

  /** Sends a repeatable request, on each stream to the pub until one answers. */
  async ask<Result>(request: (visit: Visit, member: Member) => Promise<Result>, deadline: Deadline): Promise<Result> {
    let asked: Visit | null = null
    let answer: [Promise<Result>] | false = false
    const [result] = await this.demand((member) => {
      const { visit } = member.pub
      if (answer !== false || visit === null || visit === asked) return answer
      asked = visit
      const asking = request(visit, member)
      asking.then(() => (answer = [asking]), () => member.pub.isOpen(visit.stream) && (answer = [asking]))
      return false
    }, deadline)
    return result
  }

  /** Runs the change that records an `erase`, and then empties all journals. This tab closes only afterwards. */
  async erase(record: () => Promise<void>): Promise<void> {
    const epoch = this.#epoch
    this.#epoch = null
    try {
      await record()
      await this.member?.own.journal.close()
      await this.finishErasing()
    } finally {
      this.#epoch = epoch
      this.context.reviewIn(0)
    }
  }

  async close(): Promise<void> {
    const { context, member } = this
    context.close()
    // A missing record only makes a later `leave` ask for the pub, or for `discard`.
    await Promise.allSettled([member?.sent.flush(), this.#taking])
    try {
      if (this.member === null) await this.#member?.own.journal.close()
      else await this.member.own.journal.rooms.close()
    } finally {
      await context.device.close()
    }
  }

  /** Several tabs may do this at once. Each empties a journal only while the same `erase` is still recorded. */
  private async finishErasing(): Promise<void> {
    const { context, context: { catalog } } = this
    const { epoch, journals } = catalog.value
    const isDue = (contents: Contents): boolean => contents.isErasing && contents.epoch === epoch
    for (let slot = 0; slot < journals.length && isDue(catalog.value); await catalog.refresh()) {
      const journal = await HeldJournal.take(context, slot, 'anybody')
      try {
        if (journal !== null && isDue(catalog.value)) await journal.dropAll().then(() => (slot += 1))
      } catch (error) {
        if (journal?.isClosed !== true) throw error
      } finally {
        await journal?.close()
      }
    }
    await catalog.update((draft) => isDue(draft) && Object.assign(draft, emptyContents()))
  }

  get #isInUse(): boolean {
    return this.#demands > 0 || this.context.device.isVisible()
  }

  #whyUnconnected(): Error | null {
    const pub = this.member?.pub
    if (pub === undefined) return new GossipError('ERR_LOCKED', 'another tab has the groups, until this tab is shown.')
    if (pub.connection !== null || pub.visit !== null) return pub.failure
    return new GossipError('ERR_OPTION', 'no stream leads to a pub: pass the option connect, or pipe createStream().')
  }

  #isCurrent({ epoch, isErasing }: Contents): boolean {
    return epoch === this.#epoch && !isErasing
  }

  #review(): void {
    const { context, context: { catalog } } = this
    if (this.#epoch === null) return
    if (!this.#isCurrent(catalog.value)) return this.listener.erased()
    if (this.member?.own.isHolderIn(catalog.value) === false) void this.member.own.journal.close()
    if (this.member !== null) this.member.review(this.lock.isTaken)
    else if (this.#isInUse) this.#jobs.start('take', null, () => this.#take())
    this.listener.publish()
    const conditionOf = this.conditions()
    const isBusy = catalog.value.groups.map(conditionOf).some(({ state, error }) => state === 'syncing' && error === null)
    context.reviewIn(isBusy ? busyMs : idleMs)
  }

  #hear(notice: Notice): void {
    if (notice[0] === 'busy') this.lock.hear()
    else if (notice[0] === 'call' && notice[1] === this.member?.own.holder) this.member.siblings.answer(notice[2], notice[3])
  }

  #take(): Promise<void> {
    return this.#taking ??= this.#takeLowest().finally(() => (this.#taking = null))
  }

  /** A hidden tab takes only the first journal, and only if it is free. */
  async #takeLowest(): Promise<void> {
    const { context } = this
    if (this.member !== null) return
    await this.#member?.own.journal.close()
    for (let slot = 0; this.member === null && (slot === 0 || this.#isInUse); slot += 1) {
      await context.catalog.refresh()
      if (this.lock.isTaken) slot = await context.until(() => !this.lock.isTaken && 0)
      // The catalog lists a journal before it exists, so that `erase` finds it.
      await this.update(({ journals }) => (journals[slot] ??= { host: null, holder: null, drops: [] }))
      const journal = await HeldJournal.take(context, slot, this.#isInUse ? 'hidden' : 'nobody')
      try {
        if (journal !== null) await this.#claim(journal)
      } finally {
        if (this.member === null) await journal?.close()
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
    this.#member = new Member(context, new OwnJournal(context, journal, holder))
    this.#passEventsOf(journal)
  }

  #passEventsOf(journal: HeldJournal): void {
    const { listener, context: { catalog } } = this
    const withId = (room: string, tell: (id: string) => void): void => {
      const group = catalog.value.groups.find((one) => one.room === room || one.former.includes(room))
      if (group !== undefined && this.#isCurrent(catalog.value)) tell(group.id)
    }
    journal.rooms.on('change', () => listener.publish())
    journal.rooms.on('filling', (alarm, room) => withId(room, (id) => listener.filling(alarm, id)))
    journal.onInterrupt = (room) => withId(room, (id) => listener.interrupted(id))
  }
}
