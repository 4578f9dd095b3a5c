/**
 * Lists the expiring values of which a member may lack old cells, although its version vector covers them.
 *
 * A member drops a cell that is over by its own expiry, unless it knows that the value was extended. In a
 * catch-up, the extension may come many frames later. No anchor need show the loss, so the member asks for
 * each such value again. Until the answer has come, its anchor has a note, which outlasts a restart.
 */
import type { Change } from '../../../lib/protocol/log/change.js'
import { isMarkerKind } from '../../../lib/protocol/log/marker-names.js'
import type { Expiry } from '../../../lib/protocol/log/name-expiry.js'
import type { Name } from '../../../lib/protocol/log/names.js'
import { endsAt } from '../../../lib/protocol/replica/lifetime.js'
import { isHiddenKind } from '../../../lib/protocol/replica/name-visibility.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'
import { anchorsIn } from './anchor.js'

/** A value's kind and name. */
export type Address = [kind: string, text: string]

export class PartialValues {
  readonly #values = new Map<Expiry, Address>()

  /** `onTurn` is called when `isEmpty` has changed. */
  constructor(private readonly replica: Replica, private readonly onTurn: () => void) {
    const { log, own } = replica
    const anchors = anchorsIn(log)
    const lives = anchors.has(own) ? [own] : log.livesOf(own.host)
    // The note does not say which values were meant.
    if (lives.some((life) => anchors.get(life)?.hasPartial)) { for (const name of log.names) this.#addIfPartial(name, 0) }
  }

  get isEmpty(): boolean {
    return this.#values.size === 0
  }

  /** Call for each change of a catch-up that began at `beganAt`. */
  take({ name, arrival }: Change, beganAt: number): void {
    const { isEmpty } = this
    // A change that joins an earlier use to the value revives that use.
    this.#addIfPartial(name, name.expiry?.notes.oldCellArrival === arrival ? 0 : beganAt)
    if (isEmpty !== this.isEmpty) this.onTurn()
  }

  get addresses(): Address[] {
    return [...this.#values.values()]
  }

  /** Call when a peer has sent these items of `addresses` again. */
  noteWhole(addresses: readonly Address[]): void {
    const [{ isEmpty }, whole] = [this, new Set(addresses)]
    for (const [expiry, address] of this.#values) if (whole.has(address)) this.#values.delete(expiry)
    if (isEmpty !== this.isEmpty) this.onTurn()
  }

  /** Adds a value that is new or revived here since that time, if it began before a change that this host has dropped. */
  #addIfPartial(name: Name, since: number): void {
    const { replica, replica: { clockSetback, lifetimes } } = this
    const { expiry, kind } = name
    if (expiry === null || expiry.since < since || endsAt(name) === Infinity) return
    // A register's latest cell is its whole value, and some kinds never extend a name.
    if (kind === 'register' || replica.kind(kind).graces === 0 || isHiddenKind(kind) || isMarkerKind(kind)) return
    if (lifetimes.overAt(kind, Math.max(expiry.lastStart, 1)) <= clockSetback.overAt) this.#values.set(expiry, [kind, name.text])
  }
}
