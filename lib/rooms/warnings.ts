/**
 * Turns the rooms' events about problems into process warnings, for programs without a listener.
 *
 * An error without a listener must not end the process, because one bad room would stop all others.
 */
import { shown } from '../base/errors.js'
import type { Time } from '../base/time.js'
import { warn } from '../base/warn.js'
import type { RoomsEvents } from './events.js'

/** Each kind of problem brings one warning in this time. A peer can cause some of them at will. */
const quietMs = 60_000

export class Warnings {
  readonly #warnedAt = new Map<string, number>()

  constructor(private readonly host: string, private readonly time: Time) {}

  tell<K extends keyof RoomsEvents>(event: K, args: RoomsEvents[K]): void {
    if (event === 'error') {
      const [error, name] = args as RoomsEvents['error']
      this.#warn(event, event, name, error instanceof Error ? error.message : shown(error))
    } else if (event === 'refused') {
      const [{ code, message }, name] = args as RoomsEvents['refused']
      this.#warn(event, code, name, message)
    } else if (event === 'filling' || event === 'clock') {
      const [{ message }, name] = args as RoomsEvents['filling' | 'clock']
      this.#warn(event, event, name, message)
    } else if (event === 'forbidden' || event === 'stalled') {
      const [{ name, stream, reason, error }] = args as RoomsEvents['stalled']
      this.#warn(event, reason, name, `it is not in sync with ${stream ?? 'a peer'}: ${error?.message ?? `${reason}.`}`)
    }
  }

  #warn(event: string, kind: string, name: string | null, text: string): void {
    const now = this.time.now()
    if (now < (this.#warnedAt.get(kind) ?? -Infinity) + quietMs) return
    this.#warnedAt.set(kind, now)
    const subject = name === null ? 'the rooms' : `room ${shown(name)}`
    warn(`${subject} of "${this.host}": ${text} Listen to the rooms' event "${event}", to hear of each case.`)
  }
}
