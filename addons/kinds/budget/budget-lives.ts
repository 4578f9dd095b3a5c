/**
 * Keeps the rights of budgets away from ended lives.
 *
 * Rights belong to one life of a host, so rights sent to an ended life are lost. A new life therefore
 * announces itself, by writing a cell in each budget where an earlier life has a request. Peers then
 * ignore that request. If the new life began because the clock was corrected, it also takes over the
 * previous life's rights.
 */
import { takenFrom, type BudgetKind, type EscrowCell } from './budget-kind.js'
import type { Change } from '../../../lib/protocol/log/change.js'
import type { Name } from '../../../lib/protocol/log/names.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'
import type { BudgetWriter } from './budget-writer.js'

export class BudgetLives {
  constructor(private readonly replica: Replica, private readonly kind: BudgetKind, private readonly writer: BudgetWriter) {}

  /**
   * Whether the author `id` was replaced by another life of its host, and so must get no rights.
   *
   * That is so if `id` is marked as ended (`isOver`). It is also so if a later life that is not
   * marked has a share in the budget, or is connected. Ids sort by the start time of their lives.
   */
  isSucceeded(name: Name, id: string): boolean {
    const host = id.slice(0, id.indexOf('~') + 1)
    const lives = [...this.kind.livesOf(name, host.slice(0, -1)), ...this.#connected()]
    return isOver(name, id) || lives.some((other) => other.startsWith(host) && other > id && !isOver(name, other))
  }

  /** The ended lives that still have rights in a budget, with those rights. A connected life may yet hand them over. */
  stuckIn(name: Name): [id: string, rights: number][] {
    const connected = this.#connected()
    return [...this.kind.shares(name)].flatMap(([id, { rights }]): [string, number][] => {
      return rights > 0 && id !== this.replica.own.id && !connected.includes(id) && this.isSucceeded(name, id)
        ? [[id, rights]]
        : []
    })
  }

  #connected(): string[] {
    return [...this.replica.sessions].flatMap(({ peer }) => (peer === null ? [] : [`${peer.host}~${peer.life}`]))
  }

  /**
   * Takes over the previous life's rights, if the new life began because this process's clock was
   * corrected, or while it was cut off. No other process can spend them then. After a start from an old copy of
   * a journal, they may be spent already.
   */
  takeOver(before: string): void {
    const { clock, clockSetback, log, unsent } = this.replica
    if (unsent.endedLife !== before && !clockSetback.isEarly(clock(), log.author(before)?.lostAt)) return
    for (const name of [...log.names]) {
      const rights = name.kind === this.kind.kind ? this.kind.rights(name, before) : 0
      if (rights > 0) this.writer.put(name, takenFrom(before), rights)
    }
  }

  /** Announces this life in every budget in which an earlier life of this host has a request. */
  announceEverywhere(): void {
    const { log, own } = this.replica
    for (const author of log.everyAuthor()) {
      if (author.host !== own.host || author === own) continue
      author.series.after(0, (change) => {
        this.appear(change)
        return true
      })
    }
  }

  /**
   * If the change is a request by any life of this host, makes sure that the current life has a
   * cell in that budget. Peers then see that the earlier lives have ended (`isSucceeded`).
   *
   * An earlier life can have an id that sorts later: if its clock was ahead, or if it ran without
   * the journal. This life then marks it as ended, by writing that it took back 0 rights from it.
   */
  appear({ name, part, body }: Change): void {
    const { own } = this.replica
    if (name.kind !== this.kind.kind || part !== '' || (body as EscrowCell).needed === 0) return
    for (const id of this.kind.livesOf(name, own.host)) {
      if (id <= own.id || marksAsEnded(name, own.id, id)) continue
      if (!isOver(name, id) || marksAsEnded(name, id, own.id)) this.writer.put(name, takenFrom(id), 0)
    }
    if (name.find(own, '') === undefined) this.writer.put(name, '', this.kind.empty)
  }
}

/**
 * Whether another life of the same host has marked the life `id` as ended. If two lives have marked
 * each other, the one whose id sorts first has not ended: it runs again from its journal.
 */
function isOver(name: Name, id: string): boolean {
  return name.cells(takenFrom(id)).some(({ author }) => (
    id.startsWith(`${author.host}~`) && !(id < author.id && marksAsEnded(name, id, author.id))
  ))
}

/** Whether the life `id` has marked the life `other` as ended, by taking back rights (even 0). */
function marksAsEnded(name: Name, id: string, other: string): boolean {
  return name.cells(takenFrom(other)).some(({ author }) => author.id === id)
}
