/**
 * Stands between a member's session and its stream. It encrypts what leaves, and decrypts what arrives.
 */
import { isGossipError } from '../../lib/base/errors.js'
import type { SessionEncryption } from '../../lib/host/stream/session-stream.js'
import type { Session } from '../../lib/protocol/sync/session.js'
import type { Frame } from '../../lib/protocol/wire/message.js'
import type { Parsed } from '../../lib/protocol/wire/parse.js'
import { withoutAnchors } from './anchors/refused-anchors.js'
import type { Boxes } from './boxes.js'
import { after, isLater, type Soon } from './cipher.js'
import { ClockCheck } from './clock-check.js'
import { EventRing } from './event-ring.js'
import { Decryptor } from './decryptor.js'
import type { PubGauge } from './pub-gauge.js'
import { Encryptor } from './encryptor.js'

export class BoxedSession implements SessionEncryption {
  readonly changeSteps = 10
  readonly #encryptor: Encryptor
  readonly #decryptor: Decryptor
  readonly #clocks: ClockCheck

  constructor(
    private readonly session: Session,
    boxes: Boxes,
    private readonly gauge: PubGauge,
    private readonly onMessage: (message: Parsed) => void
  ) {
    this.#encryptor = new Encryptor(boxes, session.replica.limits, new EventRing(gauge, session.replica.clock))
    this.#decryptor = new Decryptor(boxes, session.replica.limits)
    this.#clocks = new ClockCheck(session, gauge, (key) => this.#decryptor.numbers.idOfKey(key))
  }

  send(frame: Frame, done: (frame: Frame | null) => void): void {
    this.#run(() => this.#encryptor.encrypt(frame), done)
  }

  receive(frame: unknown, done: (messages: Parsed[]) => void): void {
    const { session } = this
    if (session.state !== 'open') return done([])
    this.#run(
      () => after(this.#decryptor.decrypt(session.parse(frame)), (messages) => messages.map((message) => this.#take(message))),
      (messages) => done(messages ?? [])
    )
  }

  /** Nothing is believed before the peer has proved the ticket. */
  #take(message: Parsed): Parsed {
    this.onMessage(message)
    if (this.session.peer === null || this.session.state !== 'open') return message
    if (message.type === 'ping') this.#clocks.review()
    if (message.type !== 'have') return message
    if (message.gauge !== undefined) this.gauge.take(message.gauge)
    const { refused } = message
    return this.#clocks.edit(refused === null ? message : { ...message, refused: withoutAnchors(this.session, refused) })
  }

  /** If the work fails, the session ends, and `done` gets null. */
  #run<Result>(work: () => Soon<Result>, done: (result: Result | null) => void): void {
    const fail = (error: unknown): null => {
      this.session.fail(error as Error)
      if (!isGossipError(error)) this.session.replica.listener.fault(error)
      return null
    }
    let result: Soon<Result> | null
    try {
      result = work()
    } catch (error) {
      result = fail(error)
    }
    if (isLater(result)) void result.catch(fail).then(done)
    else done(result)
  }
}
