/**
 * Records the traffic that adversaries receive and send.
 *
 * Adversaries use the record to build believable lies. Checks use it to skip forged data. A change
 * that no host ever sent counts as forged, and so does the expiry that it carries.
 */
import type { Message } from '../../../lib/protocol/wire/message.js'
import type { MessageReader } from './message-reader.js'
import type { WireChange } from './message-reader.js'
import type { Place } from '../checks/check.js'

/** Limits of the record for replays: changes, frames per connection, and connections. */
const cellsMax = 2_000
export const framesMax = 200
const recordingsMax = 20

/** The frames that a host sent over one connection, starting with its hello. */
export type Recording = { host: string; frames: Message[][] }

export class TrafficRecord {
  /** The authors that hosts mentioned, each with the highest sequence number claimed or sent. */
  readonly authors = new Map<string, number>()
  /** Recent changes that hosts sent. */
  readonly cells: WireChange[] = []
  /** Recordings of the latest connections. */
  readonly tapes: Recording[] = []
  /** The authors whose changes were forged. */
  readonly forged = new Set<string>()
  /** The names whose expiry or content was forged, as "kind name". */
  readonly touched = new Set<string>()
  /** The authors that appear in the claims of adversaries. */
  readonly stated = new Set<string>()
  private readonly genuine = new Set<string>()

  /** Records a message from a host. */
  hear(message: Message, reader: MessageReader): void {
    if ('v' in message) this.authors.set(`${message.h}~${message.i}`, this.authors.get(`${message.h}~${message.i}`) ?? 0)
    if ('a' in message) {
      for (const [key, have] of Object.entries(message.a)) this.noteAuthor(reader.author(key), have)
    }
    for (const change of reader.changes(message)) {
      this.genuine.add(fingerprintOf(change))
      this.noteAuthor(change.author, change.seq)
      this.cells[this.cells.length < cellsMax ? this.cells.length : change.seq % cellsMax] = change
    }
  }

  /** Starts the recording of a connection, and returns the array for its frames. */
  record(host: string): Message[][] {
    const frames: Message[][] = []
    if (this.tapes.push({ host, frames }) > recordingsMax) this.tapes.shift()
    return frames
  }

  /** Records a frame from an adversary. The frame may be malformed. */
  say(frame: unknown, reader: MessageReader): void {
    for (const message of Array.isArray(frame) ? frame : [frame]) {
      try {
        this.noteSent(message as Message, reader)
      } catch {
        // The message is malformed, so no host can use it either.
      }
    }
  }

  /** Whether a forgery may conflict with a change at this place, or be part of its value. */
  taints({ author, kind, name }: Place): boolean {
    return this.forged.has(author) || this.touched.has(`${kind} ${name}`)
  }

  private noteSent(message: Message, reader: MessageReader): void {
    if ('a' in message) {
      for (const key of Object.keys(message.a)) this.stated.add(reader.author(key))
    }
    for (const change of reader.changes(message)) {
      if (this.genuine.has(fingerprintOf(change))) continue
      this.forged.add(change.author)
      this.touched.add(`${change.kind} ${change.name}`)
    }
  }

  private noteAuthor(author: string, seq: number): void {
    this.authors.set(author, Math.max(seq, this.authors.get(author) ?? 0))
  }
}

function fingerprintOf({ author, seq, kind, name, part, expire, body }: WireChange): string {
  return JSON.stringify([author, seq, kind, name, part, expire, body])
}
