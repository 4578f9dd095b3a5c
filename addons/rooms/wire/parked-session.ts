/**
 * Keeps an open room's last session *parked* after its channel was shut, so that the room still knows
 * its peer.
 *
 * A peer shuts channels when it needs the place, and sends `wake` if the room changes later. Until
 * then, what the session knows stays true, and so do `coherent`, `settled` and `peers()`. Its frames go
 * nowhere: if it has something to say, the room gets a new session. An *outdated* parked session falls
 * silent, unless that session replaces it in time.
 */
import { ignore, type SourceCallback } from '../../../lib/base/pull.js'
import type { Frame } from '../../../lib/protocol/wire/message.js'
import type { RoomSession } from '../room-session.js'

export interface ParkedSessionListener {
  /** The session has something to tell its peer, or to ask. */
  spoke(): void
  ended(): void
}

export class ParkedSession {
  #isOutdated = false
  #isClosing = false
  #isEnded = false
  readonly #unwatch: () => void

  /** @param isReading whether the channel has an open read, whose answer it will pass to `take` */
  constructor(
    private readonly session: RoomSession,
    private isReading: boolean,
    private readonly listener: ParkedSessionListener
  ) {
    // A closing room waits until the session's bye was read.
    this.#unwatch = session.onClose(() => {
      this.#isClosing = true
      this.#read()
    })
  }

  /** Call it when both ends have said that neither lacks anything. */
  confirm(): void {
    if (this.#isOutdated || this.session.isAsking) return this.listener.spoke()
    this.session.stopPinging()
    this.#read()
  }

  outdate(): void {
    this.#isOutdated = true
    this.session.standAlone()
  }

  /** Ends the session. Unless it `isReplaced`, the room emits `disconnect`. */
  end(isReplaced = false): void {
    if (this.#isEnded) return
    this.#isEnded = true
    this.#unwatch()
    this.listener.ended()
    this.session.setHidden(isReplaced)
    this.session.standAlone()
    this.session.stream.source(true, ignore)
  }

  readonly take: SourceCallback<Frame> = (end, frame) => {
    this.isReading = false
    if (end) this.end()
    else if (this.#isClosing || (this.isRoutine(frame as Frame) && this.session.isRelying)) this.#read()
    else this.listener.spoke()
  }

  /** Whether a frame only repeats what both ends know: a ping, an acknowledgement, or a signed room's digests. */
  private isRoutine(frame: Frame): boolean {
    return 't' in frame || 'a' in frame || 'digests' in frame
  }

  #read(): void {
    if (this.isReading || this.#isEnded) return
    this.isReading = true
    this.session.stream.source(null, this.take)
  }
}
