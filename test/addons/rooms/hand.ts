/**
 * A peer of rooms whose frames a test writes by hand.
 */
import type { SessionError } from '../../../lib/base/errors.js'
import type { Abort, SourceCallback } from '../../../lib/base/pull.js'
import type { PendingRoom, RoomsStream, RoomsStreamOptions } from '../../../addons/entries/rooms.js'
import type { Host } from './world.js'
import { messageOf } from './world/wire.js'

export class Hand {
  readonly stream: RoomsStream
  /** The frames that the host has sent. */
  readonly frames: unknown[] = []
  /** The code that `onEnd` got; null for a normal end, and undefined before. */
  end: string | null | undefined
  /** The frames that the host has not read yet. */
  readonly unread: unknown[] = []
  #openRead: SourceCallback<unknown> | null = null

  /** A peer that `isDeaf` never reads. One that `isMute` does not even say `hi`. */
  constructor(host: Host, options: RoomsStreamOptions = { allow: true }, { isDeaf = false, isMute = false } = {}) {
    const onEnd = (error: SessionError | null): void => void (this.end = error === null ? null : error.code)
    this.stream = host.rooms.createStream({ ...options, onEnd })
    this.stream.sink((abort, cb) => {
      if (abort) cb(abort)
      else if (this.unread.length > 0) cb(null, this.unread.shift())
      else this.#openRead = cb
    })
    const onFrame = (end: Abort, frame?: unknown): void => {
      if (end) return
      this.frames.push(frame)
      this.stream.source(null, onFrame)
    }
    if (!isDeaf) this.stream.source(null, onFrame)
    if (!isMute) this.say('hi', 1, 'hand')
  }

  send(frame: unknown): this {
    const cb = this.#openRead
    this.#openRead = null
    if (cb === null) this.unread.push(frame)
    else cb(null, frame)
    return this
  }

  say(...message: unknown[]): this {
    return this.send({ $: message })
  }

  /** Wants rooms with a digest that equals nothing. */
  want(...names: string[]): this {
    return this.say('want', names, names.map(() => ''))
  }

  /** The fields of the host's messages of one type. */
  heard(type: string): unknown[][] {
    return this.frames.map(messageOf).filter(([first]) => first === type).map(([, ...fields]) => fields)
  }
}

export function namesOf(count: number, prefix = 'r'): string[] {
  return Array.from({ length: count }, (_, i) => `${prefix}${i}`)
}

/** Collects the events `forbidden` and `stalled` of a host, as `event name reason`. */
export function alarmsOf({ rooms }: Host): string[] {
  const alarms: string[] = []
  for (const event of ['forbidden', 'stalled'] as const) {
    rooms.on(event, ({ name, reason }: PendingRoom) => void alarms.push(`${event} ${name} ${reason}`))
  }
  return alarms
}

/** The rows of `pending()`, as `name reason`. */
export function pendingOf({ rooms }: Host): string[] {
  return rooms.pending().map(({ name, reason }) => `${name} ${reason}`).sort()
}

/** Resolves with the code with which a promise rejects; null if it resolves. */
export function rejection(promise: Promise<unknown>): Promise<string | null> {
  return promise.then(() => null, (error: { code?: string; message: string }) => error.code ?? error.message)
}
