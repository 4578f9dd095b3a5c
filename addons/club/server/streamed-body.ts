/**
 * Sends the body of a route's `Response` as it comes, and stops its source when the caller leaves.
 */
import type { ServerResponse } from 'node:http'
import { cancelSource } from './cancel-source.js'

/** The time that a source gets for its first bytes, and to become idle before it is cancelled. */
const graceMs = 1_000

export class StreamedBody {
  readonly #reader: ReadableStreamDefaultReader<Uint8Array>
  readonly #graceMs: number
  #next: ReturnType<ReadableStreamDefaultReader<Uint8Array>['read']>
  #isStopped = false
  #onStop = (): void => {}

  constructor(stream: ReadableStream<Uint8Array>, contentType: string, private readonly response: ServerResponse) {
    // Server-sent events often begin with silence, and never end, so a wait would gain nothing.
    this.#graceMs = /^text\/event-stream/i.test(contentType) ? 0 : graceMs
    this.#reader = stream.getReader()
    // Even HEAD needs a read, because Node does not close a file that is cancelled unread.
    this.#next = this.#reader.read()
    this.#next.catch(() => {})
    const { req: request, req: { socket } } = response
    const stopIfLeft = (): void => {
      if (response.destroyed || socket?.destroyed) this.#stop()
    }
    response.once('close', () => this.#stop())
    // An answer that is queued behind another one on its connection gets no `close`.
    request.once('close', stopIfLeft)
    stopIfLeft()
  }

  /** Resolves when the source has ended, failed or been cancelled. */
  get ended(): Promise<void> {
    return this.#reader.closed.catch(() => {})
  }

  /** Cancels the source without a pause, because the pub is closing. */
  cancel(): void {
    this.#stop()
    cancelSource(this.#reader)
  }

  /** Waits briefly for the first bytes. Rejects if the source fails first, as a missing file does. */
  async begin(): Promise<void> {
    let timer: ReturnType<typeof setTimeout> | undefined
    const timeout = new Promise((resolve) => timer = setTimeout(resolve, this.#graceMs))
    await Promise.race([this.#next, timeout]).finally(() => clearTimeout(timer))
  }

  /** Resolves when the body has ended, or the caller has left. Rejects if the source fails. */
  async send(): Promise<void> {
    const { response } = this
    if (response.req.method === 'HEAD') return void response.end()
    response.flushHeaders()
    for (;;) {
      const { done, value } = await this.#next
      if (this.#isStopped) return
      if (done) return void response.end()
      if (!response.write(value)) await this.#drained()
      if (this.#isStopped) return
      this.#next = this.#reader.read()
    }
  }

  #drained(): Promise<void> {
    return new Promise((resolve) => {
      this.#onStop = resolve
      this.response.once('drain', resolve)
    })
  }

  #stop(): void {
    if (this.#isStopped) return
    this.#isStopped = true
    this.#onStop()
    const timer = setTimeout(() => cancelSource(this.#reader), this.#graceMs)
    void this.ended.then(() => clearTimeout(timer))
  }
}
