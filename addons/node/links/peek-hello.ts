/**
 * Reads who is at the other end of a dialled connection, before this node has sent anything.
 *
 * A node that looks for more hosts at an address mostly finds one that it has a link to. If it hangs
 * up before its own hello, neither end emits an event, calls `authorize` or syncs a second time.
 */
import { answeringOnce } from '../../../lib/base/answering-once.js'
import { isObject } from '../../../lib/base/json.js'
import { ignore, type Source, type SourceCallback } from '../../../lib/base/pull.js'
import type { Time } from '../../../lib/base/time.js'
import { doubleline } from '../../../lib/protocol/wire/codec.js'
import { copyOfCarrier, type Connection } from '../../../lib/transport/connection.js'

/**
 * Calls `done` once, with the name that the peer claims, and a connection that still has all bytes.
 * The name is null if the peer refuses or ends the connection, and undefined after `waitMs` or an abort.
 */
export function peekHello(
  connection: Connection,
  { time, waitMs, signal }: { time: Time; waitMs: number; signal: AbortSignal },
  done: (host: string | null | undefined, rewound: Connection) => void
): void {
  const input = new RewindableSource(answeringOnce((abort, cb) => connection.source(abort, cb)))
  const finish = (host: string | null | undefined): void => {
    cancelTimer()
    signal.removeEventListener('abort', giveUp)
    done(host, { ...copyOfCarrier(connection), source: input.rewind() })
  }
  const giveUp = (): void => finish(undefined)
  const cancelTimer = time.after(waitMs, giveUp)
  signal.addEventListener('abort', giveUp)
  doubleline.parse()(input.peek)(
    null,
    (_end, frame) => finish(isObject(frame) && typeof frame['h'] === 'string' ? frame['h'] : null)
  )
}

/** Ends an unused connection without an error at the other end. */
export function hangUp(connection: Connection): void {
  connection.sink((abort, cb) => cb(abort || true))
  connection.source(true, ignore)
}

/** Lets a second reader start from the beginning. The first one then gets no more answers. */
class RewindableSource {
  readonly #answers: Parameters<SourceCallback<Uint8Array>>[] = []
  /** Takes the answer to the first reader's open read; null if none is open. */
  #onAnswer: SourceCallback<Uint8Array> | null = null

  constructor(private readonly read: Source<Uint8Array>) {}

  readonly peek: Source<Uint8Array> = (abort, cb) => {
    if (abort) return cb(abort)
    this.#onAnswer = (...answer) => {
      this.#answers.push(answer)
      cb(...answer)
    }
    this.read(null, (...answer) => {
      const onAnswer = this.#onAnswer
      this.#onAnswer = null
      onAnswer?.(...answer)
    })
  }

  rewind(): Source<Uint8Array> {
    this.#onAnswer &&= (...answer) => void this.#answers.push(answer)
    return (abort, cb) => {
      if (abort) return this.read(abort, cb)
      const answer = this.#answers.shift()
      if (answer !== undefined) cb(...answer)
      else if (this.#onAnswer !== null) this.#onAnswer = cb
      else this.read(null, cb)
    }
  }
}
