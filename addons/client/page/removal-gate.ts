/**
 * Knows whether the server holds the additions that other servers have confirmed to this page.
 *
 * A server removes only the elements and increments that it has. So after a switch of servers, a
 * removal must wait until the new server has caught up with the page.
 *
 * An addition is forgotten once a second server has it. A server that joins later may never reach its
 * seq, because the author's last changes may have been overwritten by then.
 *
 * Each removal carries what the page waits for, so that `keep` passes the wait on to the next page.
 *
 * After a minute of waiting (wait-timer.ts), the client emits `unsure`, and sends the removal
 * anyway.
 */
import { hasFeature, type Answer, type Hello } from '../messages.js'
import type { Pending, Write } from './pending-writes.js'
import { isOver, WaitTimer, type Wait } from './wait-timer.js'

/** What all removals of a page wait for. */
export type SharedWait = Pick<Pending, 'after' | 'waits'>

export class RemovalGate {
  /** The seq of each author that has confirmed an addition. */
  readonly #seqs = Object.create(null) as Record<string, number>
  /** How long removals have waited for each of those authors, since the last time that none was held. */
  #waits = Object.create(null) as Record<string, Wait>
  readonly #timer = new WaitTimer()

  get shared(): SharedWait {
    return { after: this.#seqs, waits: this.#waits }
  }

  /** Call with each write that enters the outbox. */
  share(one: Pending): void {
    if (!isRemoval(one.write)) return
    for (const [author, seq] of Object.entries(one.after ?? {})) this.note(author, seq)
    for (const [author, wait] of Object.entries(one.waits ?? {})) this.#waits[author] ??= wait
    Object.assign(one, this.shared)
  }

  /** Returns a request for each author whose additions this server may lack. Removals wait while there is one. */
  questions({ server, f }: Hello): { has: [author: string, seq: number] }[] {
    const host = server.slice(0, server.indexOf('~') + 1)
    return f?.includes(hasFeature) ? Object.entries(this.#seqs).flatMap((has) => has[0].startsWith(host) ? [] : { has }) : []
  }

  /** `answered` are the writes that this answer covers. */
  receive({ made, has = [] }: Answer, answered: readonly Write[]): void {
    if (made?.[1] && answered.some(isAddition)) this.note(...made)
    for (const author of has) this.#forget(author)
  }

  /**
   * Notes that removals still wait for the authors that this server lacks, `ms` after the last call.
   * Returns whether it has given up on one of them, which may be gone permanently.
   */
  wait(hello: Hello, ms: number): boolean {
    const authors = this.questions(hello).map(({ has }) => has[0])
    this.#timer.advance(authors.map((author) => this.#waits[author] ??= {}), ms)
    const lost = authors.filter((author) => isOver(this.#waits[author] as Wait))
    for (const author of lost) this.#forget(author)
    return lost.length > 0
  }

  /** Notes that no removal is held, so that the next one gets its whole time. */
  endWaits(): void {
    this.#waits = Object.create(null) as Record<string, Wait>
  }

  /** Makes removals wait until their server has this seq. */
  note(author: string, seq: number): void {
    this.#seqs[author] = Math.max(seq, this.#seqs[author] ?? 0)
  }

  #forget(author: string): void {
    delete this.#seqs[author]
    delete this.#waits[author]
  }
}

export function isAddition(write: Write | null): boolean {
  return write !== null && write.kind !== 'register' && !isRemoval(write)
}

/** The deletion of a register is no removal, because its stamp also wins against writes that arrive later. */
export function isRemoval(write: Write | null): boolean {
  return write?.action === 'remove' || (write?.action === 'delete' && write.kind !== 'register')
}
