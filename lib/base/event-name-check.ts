/**
 * Warns when a user listens to an event that an emitter does not have, such as a misspelt one.
 *
 * It is no error, and the listener is added: released versions accept any name, and a program may
 * emit events of its own on our objects. A bus has no such check, because users name its events.
 */
import { shown } from './errors.js'
import { didYouMean } from './typos.js'
import { warn } from './warn.js'

/** A program that makes up its event names must not fill the log. */
const warningsMax = 10

/** The events of one class of emitters. */
export class EventNameCheck<E> {
  /** Each name is reported once for the whole class, because rooms create stores all the time. */
  private readonly reported = new Set<string>()

  /**
   * @param owner The emitter in a message, such as "a store".
   * @param names The compiler rejects a table that lacks an event. `false` marks an internal one.
   * @param advice Where to find the events that users tend to look for here.
   */
  constructor(
    private readonly owner: string,
    private readonly names: Readonly<Record<keyof E, boolean>>,
    private readonly advice = ''
  ) {}

  /** Warns if `event` is unknown. A symbol is always a program's own event. */
  check(event: PropertyKey): void {
    if (typeof event === 'symbol' || Object.hasOwn(this.names, event)) return
    const name = String(event)
    if (this.reported.has(name) || this.reported.size >= warningsMax) return
    this.reported.add(name)
    const known = Object.keys(this.names).filter((one) => this.names[one as keyof E])
    const hint = didYouMean(name, known)
    const advice = hint === '' && this.advice !== '' ? ` ${this.advice}` : ''
    warn(`${shown(event)} is not an event of ${this.owner}${hint}.${advice} The events are: ${known.join(', ')}.`)
  }
}
