/**
 * Lists the expiring values that may be incomplete at this member, because it may have dropped their old cells.
 * Its version vector still covers those cells, so no peer sends them again unless it is asked.
 *
 * A member drops a cell that is over by its own expiry, unless it knows that the value was extended. In a
 * catch-up, the extension may come many frames later. No anchor need show the loss, so the member asks for
 * each such value again. Until the answer has come, its anchor has a note, which outlasts a restart.
 */
import { byBytes } from '../../../lib/base/utf8.js'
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
  /** `source` is the host that has brought the value; null if that was before a restart. */
  readonly #values = new Map<Expiry, { address: Address; source: string | null }>()

  /** `onTurn` is called when `isEmpty` has changed. */
  constructor(private readonly replica: Replica, private readonly onTurn: () => void) {
    const { log, own } = replica
    const anchors = anchorsIn(log)
    const lives = log.livesOf(own.host).filter((life) => anchors.has(life)).toSorted((a, b) => byBytes(a.id, b.id))
    const anchor = anchors.get(own) ?? anchors.get(lives.at(-1) ?? own)
    // The note does not say which values were meant.
    if (anchor?.hasPartial === true) { for (const name of log.names) this.#addIfPartial(name, 0, null) }
  }

  get isEmpty(): boolean {
    return this.#values.size === 0
  }

  /** Call for each change of a catch-up from the host `source` that began at `beganAt`. */
  take({ name, arrival }: Change, source: string, beganAt: number): void {
    const { isEmpty } = this
    // A change that joins an earlier use to the value revives that use.
    this.#addIfPartial(name, name.expiry?.notes.oldCellArrival === arrival ? 0 : beganAt, source)
    if (isEmpty !== this.isEmpty) this.onTurn()
  }

  /**
   * The values to ask a host for: those that it has brought. Another peer may hold nothing of them. So only a pub
   * or a writer of the value stands in for a source that is gone.
   */
  addressesFor(host: string, isPub: boolean): Address[] {
    const { log, sessions } = this.replica
    const isWriter = (address: Address): boolean =>
      log.names.find(...address)?.someCells(1, ({ author }) => author.host === host).length === 1
    const canAnswer = ({ address, source }: { address: Address; source: string | null }): boolean =>
      source === host || ((source === null || sessions.with(source).length === 0) && (isPub || isWriter(address)))
    return [...this.#values.values()].filter(canAnswer).map(({ address }) => address)
  }

  /** Call when a peer has sent these items of `addressesFor` again. Values that were dropped meanwhile go too. */
  noteWhole(addresses: readonly Address[]): void {
    const [{ isEmpty }, whole] = [this, new Set(addresses)]
    for (const [expiry, { address }] of this.#values)
      if (whole.has(address) || this.replica.log.names.find(...address)?.expiry !== expiry) this.#values.delete(expiry)
    if (isEmpty !== this.isEmpty) this.onTurn()
  }

  /** Adds a value that is new or revived here since that time, if it began before a change that this host has dropped. */
  #addIfPartial(name: Name, since: number, source: string | null): void {
    const { replica, replica: { clockSetback, lifetimes } } = this
    const { expiry, kind } = name
    if (expiry === null || expiry.since < since || endsAt(name) === Infinity) return
    // A register's latest cell is its whole value, and some kinds never extend a name.
    if (kind === 'register' || replica.kind(kind).graces === 0 || isHiddenKind(kind) || isMarkerKind(kind)) return
    if (lifetimes.overAt(kind, Math.max(expiry.lastStart, 1)) <= clockSetback.overAt)
      this.#values.set(expiry, { address: [kind, name.text], source })
  }
}
