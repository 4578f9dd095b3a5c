/**
 * Simulates a connection between two threads.
 */
import type { SourceCallback } from '../../../../lib/base/pull.js'
import { pump } from '../../../../lib/base/pump.js'
import type { Connection } from '../../../../lib/transport/connection.js'
import type { Thread } from './thread.js'

const latencyMs = 10

export class Socket implements Connection {
  peer: Socket = this
  readonly #inbox: Uint8Array[] = []
  #openRead: SourceCallback<Uint8Array> | null = null
  #isEnded = false

  constructor(private readonly thread: Thread, private readonly onSend: (bytes: Uint8Array) => void) {}

  readonly source: Connection['source'] = (abort, cb) => {
    if (abort) {
      this.destroy()
      return cb(abort)
    }
    this.#openRead = cb
    this.#serve()
  }

  readonly sink: Connection['sink'] = (read) => {
    pump(read, () => false, (bytes, next) => {
      if (this.thread.state !== 'dead') this.#send(Buffer.from(bytes as Uint8Array))
      next()
    }, () => this.peer.#arrive(null))
  }

  destroy(): void {
    for (const end of [this, this.peer]) end.#arrive(null)
  }

  #send(bytes: Uint8Array): void {
    this.onSend(bytes)
    this.peer.#arrive(bytes)
    this.thread.onStep()
  }

  #arrive(bytes: Uint8Array | null): void {
    this.thread.after(latencyMs, () => {
      if (bytes === null) this.#isEnded = true
      else if (!this.#isEnded) this.#inbox.push(bytes)
      this.#serve()
    })
  }

  #serve(): void {
    const cb = this.#openRead
    if (cb === null || (this.#inbox.length === 0 && !this.#isEnded)) return
    this.#openRead = null
    if (this.#inbox.length > 0) cb(null, this.#inbox.shift())
    else cb(true)
  }
}
