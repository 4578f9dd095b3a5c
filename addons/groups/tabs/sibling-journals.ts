/**
 * Gets the changes of the device's other journals: by a link if their tab is visible, and otherwise
 * by collecting them.
 */
import type { RoomsPeer, Survey } from '../../rooms/port/peer.js'
import type { GroupsContext } from '../context.js'
import type { OwnJournal } from './own-journal.js'
import { SiblingLink } from './sibling-link.js'

/** The time that a tab has to answer a call, or to take its journal again after a reload. */
const patienceMs = 3_000

export class SiblingJournals {
  /** By the other journal's holder. */
  readonly #links = new Map<string, SiblingLink>()
  /** For each holder that has no working link: when its journal is taken, unless the holder is visible. */
  readonly #dueAt = new Map<string, number>()

  constructor(private readonly context: GroupsContext, private readonly own: OwnJournal) {}

  /** Returns a test of whether this journal has all that the device's other journals have of a room. */
  coverage(): (room: string) => boolean {
    const linked: { peer: RoomsPeer; survey: Survey }[] = []
    for (const { holder } of this.context.catalog.value.journals) {
      if (holder === null || holder === this.own.holder) continue
      const peer = this.#links.get(holder)?.peer
      if (!peer?.isGreeted) return () => false
      linked.push({ peer, survey: peer.survey() })
    }
    // What the others lack of this journal does not matter here.
    return (room) => linked.every(({ peer, survey }) => survey.pendingOf(room) === null || peer.isReceived(room))
  }

  review(): void {
    const { catalog: { value: { journals } }, device, time } = this.context
    const holders = new Set(journals.map(({ holder }) => holder))
    for (const [holder, link] of this.#links) {
      if (!device.isVisible() || (link.peer === null && !holders.has(holder))) link.end()
      if (!link.isEnded) continue
      this.#links.delete(holder)
      this.#dueAt.set(holder, time.now() + patienceMs)
      this.context.reviewAt(time.now() + patienceMs)
    }
    for (const holder of this.#dueAt.keys()) if (!holders.has(holder)) this.#dueAt.delete(holder)
    journals.forEach(({ holder, drops }, slot) => {
      if (holder === this.own.holder || (holder === null && drops.length === 0) || this.#isLinked(holder)) return
      if (time.now() < (this.#dueAt.get(holder ?? '') ?? -Infinity)) return
      this.own.jobs.start(`collect ${slot}`, null, () => this.#reach(slot, holder))
    })
  }

  /** Answers a call. If two tabs call each other, the call of the lower name counts. */
  answer(caller: string, channel: string): void {
    const known = this.#links.get(caller)
    const isCalling = known?.peer === null && !known.isEnded
    if (this.context.device.isVisible() && !(isCalling && this.own.holder < caller)) this.#link(caller, channel).begin()
  }

  close(): void {
    for (const link of this.#links.values()) link.end()
  }

  #isLinked(holder: string | null): boolean {
    return holder !== null && (this.#links.get(holder)?.peer ?? null) !== null
  }

  async #reach(slot: number, holder: string | null): Promise<void> {
    const { context, own } = this
    const from = holder === null || this.#dueAt.has(holder) ? 'hidden' : 'nobody'
    if (await own.collect(slot, from) !== null) return
    const dueAt = context.time.now() + patienceMs
    context.reviewAt(dueAt)
    // Without a holder, another tab is collecting the journal.
    if (holder === null) return void await context.until(() => context.time.now() >= dueAt)
    this.#dueAt.set(holder, dueAt)
    if (!context.device.isVisible() || own.journal.isClosed || this.#isLinked(holder)) return
    const channel = context.randomName()
    this.#link(holder, channel)
    context.tell(['call', holder, own.holder, channel])
  }

  #link(holder: string, channel: string): SiblingLink {
    this.#links.get(holder)?.end()
    const link = new SiblingLink(this.context, this.own.journal, channel)
    this.#links.set(holder, link)
    return link
  }
}
