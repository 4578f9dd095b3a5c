/**
 * Implements `leave` and `erase`, which destroy nothing that the pub lacks, unless the caller says `discard`.
 *
 * Both stop this tab's writes, take every other journal, and wait for the pub. One change of the
 * catalog then records the removal, and any later start finishes it.
 *
 * Only the pub's word during the call counts, because it may have lost a group since its last one.
 */
import { GossipError, isGossipError, reasonIn, shown } from '../../lib/base/errors.js'
import { AsyncQueue } from '../common/async-queue.js'
import { turnOf } from '../../lib/base/turns.js'
import type { Survey } from '../rooms/port/peer.js'
import { groupIn, type Contents } from './catalog.js'
import { isMoving, roomsOf, type GroupRow } from './group-row.js'
import type { ActiveTab } from './active-tab.js'
import { lastCopyError } from './last-copy-error.js'
import { timeoutMsDefault, type RemovalOptions } from './options.js'
import type { Tab } from './tab.js'
import { takenError } from './tabs/held-journal.js'
import type { LockedUpdate } from './tabs/removal-lock.js'

/** A tab that was about to take a journal may win it once, before it sees the lock. */
const triesMax = 3

/** Chooses the groups that are removed. */
type Choice = (group: GroupRow) => boolean

export class GroupRemoval {
  readonly #queue = new AsyncQueue()
  readonly #running = new Set<Choice>()

  constructor(private readonly tab: Tab) {}

  isRemoving(group: GroupRow): boolean {
    return this.#running.size > 0 && [...this.#running].some((isChosen) => isChosen(group))
  }

  leave(id: string, { discard = false, timeoutMs = timeoutMsDefault }: RemovalOptions): Promise<void> {
    const isChosen: Choice = (group) => group.id === id
    return this.#locked(isChosen, async (active, update) => {
      groupIn(this.tab.context.catalog.value, id)
      if (!discard) {
        await this.collectAll(active)
        await this.#send(active, isChosen, timeoutMs)
      }
      await update((draft) => {
        if (!discard) this.#checkSent(active, draft, isChosen)
        for (const { drops } of draft.journals) drops.push(...roomsOf(groupIn(draft, id)))
        draft.groups = draft.groups.filter((group) => !isChosen(group))
      })
      // The group is left. If a drop fails, later reviews repeat and report it.
      await Promise.allSettled([active.own.prepare(), this.collectAll(active), active.sent.flush()])
    })
  }

  erase({ discard = false, timeoutMs = timeoutMsDefault }: RemovalOptions): Promise<void> {
    const all: Choice = () => true
    return this.#locked(all, async (active, update) => {
      if (!discard) {
        const [other] = await this.collectAll(active)
        if (other !== undefined) throw unsentError(`the journal has the room ${shown(other)}, which belongs to no group`, null)
        await this.#send(active, all, timeoutMs)
      }
      await this.tab.erase(() => update((draft) => {
        if (!discard) this.#checkSent(active, draft, all)
        draft.isErasing = true
      }))
    })
  }

  /** Resolves with the rooms of all journals that belong to no group. */
  private async collectAll({ own }: ActiveTab): Promise<string[]> {
    await own.prepare()
    const others = own.journal.otherRooms
    for (const slot of this.tab.context.catalog.value.journals.keys()) {
      let rooms: string[] | null = slot === own.journal.slot ? [] : null
      for (let tries = 0; rooms === null && tries < triesMax; tries += 1) rooms = await own.collect(slot, 'anybody')
      if (rooms === null) throw takenError()
      others.push(...rooms)
    }
    return others
  }

  private isRemovable({ sent }: ActiveTab, group: GroupRow, survey: Survey): boolean {
    return !isMoving(group) && sent.isSent(group, survey)
  }

  #locked(isChosen: Choice, work: (active: ActiveTab, update: LockedUpdate) => Promise<void>): Promise<void> {
    const { tab } = this
    this.#running.add(isChosen)
    return this.#queue.run(async () => {
      const active = await tab.demand((one) => !tab.lock.isTaken && one)
      await tab.lock.hold(active.own, (update) => work(active, update))
    }).finally(() => this.#running.delete(isChosen))
  }

  /** Waits until the pub has all writes, or until waiting is useless. */
  async #send(active: ActiveTab, isChosen: Choice, timeoutMs: number): Promise<void> {
    const { context } = this.tab
    const { own, pub, sent } = active
    // Rooms tell of a write only after its turn.
    await turnOf(context.time)
    const chosen = (): GroupRow[] => context.catalog.value.groups.filter(isChosen)
    const failures = await sent.examine(chosen())
    for (const { room } of chosen()) pub.askAgain(room)
    await context.until(() => {
      own.journal.checkHeld()
      const conditionOf = this.tab.conditions()
      const survey = pub.survey()
      return chosen().every((group) => {
        // The pub may be about to say that it has lost the group.
        if (pub.isConnecting && group.gone === null) return false
        if (this.isRemovable(active, group, survey)) return true
        const failure = failures.get(group.room)
        if (failure !== undefined) throw unsentError(`the group ${shown(group.id)} cannot be read`, failure)
        const isAsking = group.gone === null && pub.connection?.answers.has(group.room) === false
        const isUnderWay = group.move === null && (isAsking || pub.connection?.peer.isSending(group.room))
        return !isUnderWay && conditionOf(group).error !== null
      })
    }, { timeoutMs, outcome: 'nothing was removed' }).catch((error: unknown) => {
      if (!isGossipError(error) || error.code !== 'ERR_TIMEOUT') throw error
    })
  }

  #checkSent(active: ActiveTab, { groups }: Contents, isChosen: Choice): void {
    const survey = active.pub.survey()
    const kept = groups.filter((one) => isChosen(one) && !this.isRemovable(active, one, survey))
    if (kept.length > 0) throw lastCopyError(active, kept, this.tab.conditions())
  }
}

function unsentError(problem: string, cause: Error | null): GossipError {
  const rest = cause === null ? 'Or try again when all is saved.' : `The reason: ${reasonIn(cause)}`
  const remedy = `To destroy those writes, pass { discard: true }. ${rest}`
  return new GossipError('ERR_UNSENT', `${problem}; nothing was removed. ${remedy}`, { cause: cause ?? undefined })
}
