/**
 * Keeps a client's WebSocket open: dials, splits messages, notices silence, and dials again.
 */
import { GossipError, type GossipErrorCode } from '../../base/errors.js'
import type { Time } from '../../base/time.js'
import { subprotocol, type Answer, type Hello, type Request } from '../../protocol/wire/client-messages.js'
import type { ClientSocket, ClientSocketClass, Scope } from './scope.js'

/** The argument of the event `backoff`. */
export type Backoff = { waitMs: number; failures: number; error: Error | null }

/** What a link dials, and whom it calls. */
export type LinkContext = {
  url: string
  Socket: ClientSocketClass
  scope: Scope
  time: Time
  hello(hello: Hello): void
  answer(answer: Answer): void
  /** The connection has ended. `backoff` is null unless the link dials again by itself. */
  end(backoff: Backoff | null): void
}

/** The defaults of the limits with these names. A client has no option `limits`. */
const dialMs = 10_000
const backoffMsMin = 200
const backoffMsMax = 30_000
const stableMs = 10_000

/** A server sends a message at least every second `pingMs`. */
const silentPings = 3

/** The characters at which a WebSocket message is full. */
const messageLength = 16_000

/** The close codes of a normal end, and of a server that refuses a page. */
const normal = 1000
const refused = 4403

/** The errors for the reasons in a server's bye. Any other reason is `ERR_BYE`. */
const byeCodes: Record<string, GossipErrorCode> = { key: 'ERR_KEY', right: 'ERR_RIGHT' }

export class ServerLink {
  /** The server's hello; null while there is no connection. */
  hello: Hello | null = null
  #socket: ClientSocket | null = null
  #failures = 0
  #helloAt = 0
  /** Cancels the timer: the next dial, or the timeout of the connection. */
  #cancelTimer = (): void => {}
  readonly #context: LinkContext

  constructor(context: LinkContext) {
    this.#context = context
  }

  /** Whether a connection is open or opening. */
  get isActive(): boolean {
    return this.#socket !== null
  }

  /** Dials now, unless a connection is open or opening. */
  dial(): void {
    if (this.#socket !== null) return
    const socket = this.#socket = new this.#context.Socket(this.#context.url, subprotocol)
    const decoder = new TextDecoder()
    let rest = ''
    socket.binaryType = 'arraybuffer'
    // A close event follows every error. Without this listener, `ws` would throw the error.
    socket.addEventListener('error', () => {})
    socket.addEventListener('close', ({ code, reason }) => {
      if (this.#socket !== socket) return
      if (code === refused) this.fail('ERR_RIGHT', `refused this client: ${reason.replace(/\.$/, '')}`)
      else this.fail('ERR_RESET', this.hello ? 'was lost' : 'was not reached')
    })
    socket.addEventListener('message', ({ data }) => {
      const chunk = typeof data === 'string' ? data : decoder.decode(data as ArrayBuffer, { stream: true })
      const texts = (rest + chunk).split('\n\n')
      rest = texts.pop() as string
      for (const text of texts) if (this.#socket === socket) this.#receive(text)
      if (this.#socket === socket && this.hello) this.#expect(silentPings * this.hello.pingMs)
    })
    this.#expect(dialMs)
  }

  /** Dials now, and restarts the backoff, because the network may be back. */
  hurry(): void {
    this.#failures = 0
    this.dial()
  }

  send(requests: readonly Request[]): void {
    let text = ''
    for (const request of requests) {
      text += `${JSON.stringify(request)}\n\n`
      if (text.length < messageLength && request !== requests.at(-1)) continue
      this.#socket?.send(text)
      text = ''
    }
  }

  /** Ends the connection, and stops dialling. */
  stop(backoff: Backoff | null = null): void {
    const socket = this.#socket
    if (backoff === null) this.#cancelTimer()
    this.#socket = this.hello = null
    socket?.close(normal)
    this.#context.end(backoff)
  }

  /** Ends the connection, and dials again later. `what` continues "the server at … ". */
  fail(code: GossipErrorCode, what: string, cause?: unknown): void {
    if (this.hello && this.#context.time.now() >= this.#helloAt + stableMs) this.#failures = 0
    const waitMs = Math.ceil(this.#context.scope.Math.random() * Math.min(backoffMsMax, backoffMsMin * 2 ** this.#failures))
    // The query may hold a token.
    const [address] = this.#context.url.split('?')
    const error = new GossipError(code, `the server at ${address} ${what}; writes wait for the next dial.`, { cause })
    this.#setTimer(waitMs, () => this.dial())
    this.stop({ waitMs, failures: this.#failures += 1, error })
  }

  #receive(text: string): void {
    let message: Answer & Partial<Hello>
    try {
      message = { ...JSON.parse(text) as Answer }
    } catch (cause) {
      return this.fail('ERR_FRAME', 'sent a message that is not JSON', cause)
    }
    const { b: bye, visit, ping } = message
    if (bye !== undefined) return this.fail(byeCodes[bye] ?? 'ERR_BYE', `ended the connection: ${bye}`, bye)
    if (!this.hello && visit === undefined) return this.fail('ERR_VERSION', 'takes no clients: update its pull-gossip')
    // The server counts a connection as pending until the first message.
    if (!this.hello || ping) this.send([{}])
    if (this.hello) return this.#context.answer(message)
    this.#helloAt = this.#context.time.now()
    this.#context.hello(this.hello = message as Hello)
  }

  #expect(ms: number): void {
    this.#setTimer(ms, () => this.fail('ERR_TIMEOUT', `sent nothing for ${ms} ms`))
  }

  #setTimer(ms: number, run: () => void): void {
    this.#cancelTimer()
    this.#cancelTimer = this.#context.time.after(ms, run)
  }
}
