/**
 * Delays outgoing frames until the journal has stored everything that they tell the peer. So after
 * a crash, no peer knows more about this host than its journal does.
 *
 * A frame reflects the log at the time it was built, and waits until that state is written. Sending
 * only changes that are already written would not work. A cell that changes faster than the journal
 * is written would never be sent.
 */
import type { Frame } from '../wire/message.js'
import type { Log } from '../log/log.js'
import type { JournalWriter } from '../persistence/writer.js'
import type { Session } from './session.js'

export class JournalBarrier {
  /** Frames that were built in one state of the log; null if none wait. */
  waiting: { frames: Frame[]; end: number; moves: number } | null = null

  constructor(private readonly writer: JournalWriter, private readonly log: Log) {}

  /** Whether frames wait. No others are built then. */
  get hasFrames(): boolean {
    return this.waiting !== null
  }

  /** Whether frames wait, and the journal still lacks something that they reveal. */
  get isBlocking(): boolean {
    return this.waiting !== null && isBehind(this.writer, this.waiting)
  }

  /** Whether the whole log is written, so that a new frame need not wait. */
  get isLogWritten(): boolean {
    return this.writer.keeps(this.log)
  }

  /**
   * Adds a frame that was just built, and returns it if it may be sent at once.
   *
   * `more` returns the frames that follow it, such as the claim that everything was sent. They are
   * built now, and wait together with it. Under continuous writes there would be new changes by the
   * time the journal is written, so the claim could never be made.
   */
  put(frame: Frame, more?: () => Frame | null): Frame | null {
    const { end, moves } = this.log
    const frames: Frame[] = []
    this.waiting = { frames, end, moves }
    for (let next: Frame | null | undefined = frame; next; next = more?.()) frames.push(next)
    return this.take()
  }

  /**
   * Returns the waiting frame once the journal is written. Until then, returns only frames that
   * reveal nothing about the log.
   */
  next({ counts, heartbeat, extension, afterSilence, replica, sender }: Session, now: number): Frame | null {
    const frame = this.take()
    // The peer sent a request while this frame waited. It would take the frame's claim for the
    // answer, so remove the claim. A new one follows.
    if (sender.backlog.heldBack.isClaimDue && frame !== null && 'a' in frame && frame.y !== 'these' && frame.wait !== true) {
      delete frame.y
      delete frame.p
    }
    // Pings have overtaken this frame, so the peer would take the wait for a lead of its own clock (peer-clock.ts).
    if (frame !== null && 'a' in frame && frame.now !== undefined) frame.now = Math.floor(replica.clock())
    // The first frame is the hello, and nothing may be sent before it.
    if (frame !== null || counts.framesOut === 0) return frame
    return now >= heartbeat.dueAt ? sender.ping(now) : afterSilence.next(now) ?? extension?.next(now) ?? null
  }

  /** Returns the next waiting frame, if it may be sent now. */
  take(): Frame | null {
    const { waiting } = this
    if (waiting === null || isBehind(this.writer, waiting)) return null
    if (waiting.frames.length === 1) this.waiting = null
    return waiting.frames.shift() ?? null
  }
}

/**
 * Whether the journal still lacks part of a state. False if the journal cannot be written: frames
 * do not wait then, because sessions send only what the journal already has.
 */
function isBehind(writer: JournalWriter, state: { end: number; moves: number }): boolean {
  return writer.failure === null && !writer.keeps(state)
}
