/**
 * Lists the events of an emitter, each with what happens if nothing listens. So no event can be
 * added without a decision on whether it is a failure.
 *
 * Also warns when a user listens to an event that the emitter does not have, such as a misspelt one.
 * It is no error, and the listener is added: a program may emit events of its own on our objects.
 * A bus has no such check, because users name its events.
 */
import { shown } from './errors.js'
import { didYouMean } from './typos.js'
import { warn } from './warn.js'

/** A program that makes up its event names must not fill the log. */
const warningsMax = 10

/**
 * What happens if nothing listens to an event.
 *
 * - `'news'`: nothing, because it is no failure.
 * - `'internal'`: nothing, and users do not know the event.
 * - `'ownRule'`: it is a failure, and the code that finds it decides on the warning.
 * - A function: it is a failure, and this function warns of it.
 */
export type Unheard<Self, Arguments extends unknown[]> =
  | 'news'
  | 'internal'
  | 'ownRule'
  | ((emitter: Self, ...args: Arguments) => void)

export type EventTable<E, Self> = { readonly [K in keyof E]: Unheard<Self, Extract<E[K], unknown[]>> }

/** The events of one class of emitters. */
export class EventNameCheck<E, Self = object> {
  /** Each name is reported once for the whole class, because rooms create stores all the time. */
  private readonly reported = new Set<string>()

  /**
   * @param owner The emitter in a message, such as "a store".
   * @param names The compiler rejects a table that lacks an event.
   * @param advice Where to find the events that users tend to look for here.
   */
  constructor(
    private readonly owner: string,
    private readonly names: EventTable<E, Self>,
    private readonly advice = ''
  ) {}

  /** Returns the function that warns of `event`, if the table has one. It runs at each `emit`. */
  warningOf(event: keyof E): ((emitter: object, ...args: unknown[]) => void) | undefined {
    const rule = this.names[event] as Unheard<object, unknown[]> | undefined
    return typeof rule === 'function' && Object.hasOwn(this.names, event) ? rule : undefined
  }

  /** Warns if `event` is unknown. A symbol is always a program's own event. */
  check(event: PropertyKey): void {
    if (typeof event === 'symbol' || Object.hasOwn(this.names, event)) return
    const name = String(event)
    if (this.reported.has(name) || this.reported.size >= warningsMax) return
    this.reported.add(name)
    const known = Object.keys(this.names).filter((one) => this.names[one as keyof E] !== 'internal')
    const hint = didYouMean(name, known)
    const advice = hint === '' && this.advice !== '' ? ` ${this.advice}` : ''
    warn(`${shown(event)} is not an event of ${this.owner}${hint}.${advice} The events are: ${known.join(', ')}.`)
  }
}
