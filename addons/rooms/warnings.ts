/**
 * Words the warnings of rooms, for programs without a listener.
 *
 * An error without a listener must not end the process, because one bad room would stop all others.
 */
import type { Time } from '../../lib/base/time.js'
import { shown } from '../../lib/base/errors.js'
import { warn, WarningPace } from '../../lib/base/warn.js'
import type { PendingReason, PendingRoom, RoomsEvents } from './events.js'

/** The cause and the remedy, for a room whose `error` does not give them. */
const pendingTexts: Partial<Record<PendingReason, string>> = {
  forbidden: "The peer's option allow must admit this room.",
  limit: "Sync fewer rooms, or raise the peer's limits wantsMax, allWantsMax, createdMax or roomsMax.",
  busy: 'One end has too many rooms open or loading. If this lasts, open fewer rooms at a time, or raise its limits.',
  failed: "One end cannot load the room. See the peer's log.",
  unfinished: "The peer has not taken all changes. See peers() of the room's store."
}

export class Warnings {
  private readonly pace: WarningPace

  constructor(private readonly host: string, time: Time) {
    this.pace = new WarningPace(time)
  }

  /** Each `cause` brings one warning a minute, in whichever room. `name` is that of the room. */
  tell(event: keyof RoomsEvents, name: string | null, text: string, cause: string = event): void {
    if (!this.pace.take(cause)) return
    const subject = name === null ? 'the rooms' : `room ${shown(name)}`
    warn(`${subject} of "${this.host}": ${text} Listen to the rooms' event "${event}", to hear of each case.`)
  }

  tellPending(event: 'forbidden' | 'stalled', { name, stream, reason, error }: PendingRoom): void {
    const why = error?.message ?? `${reason}. ${pendingTexts[reason] ?? ''}`
    this.tell(event, name, `it is not in sync with ${stream ?? 'a peer'}: ${why}`, reason)
  }
}
