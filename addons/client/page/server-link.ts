/**
 * Keeps a client's WebSocket open: dials, splits messages, notices silence, and dials again.
 */
import { withoutUserAndQuery } from '../../../lib/base/redact-address.js'
import type { GossipError } from '../../../lib/base/errors.js'
import {
  byeError,
  clientByes,
  serverLost,
  serverRefuses,
  serverSilent,
  serverUndialled,
  serverUnnamed,
  serverUnreached,
  serverUnreadable,
  unansweredDial
} from '../../../lib/base/connection-failures.js'
import { DialPause } from '../../dial/dial-pause.js'
import { usualBackoff } from '../../dial/extra-dials.js'
import { fewFeature } from '../../../lib/base/few-connections.js'
import { afterPatience } from '../../../lib/base/patience.js'
import type { Time } from '../../../lib/base/time.js'
import { subprotocol, type Answer, type Hello, type Request } from '../messages.js'
import { probeMs, watchWakes } from '../../../lib/base/wake-from-sleep.js'
import { urlOf, type Connect } from './address.js'
import { parseAnswer } from './parse-answer.js'
import type { ClientSocket, ClientSocketClass, Scope, SocketSource } from './globals.js'

/** The argument of the event `backoff`. */
export type Backoff = { waitMs: number; failures: number; error: Error | null }

/** How a link dials, and whom it calls. */
export type LinkContext = {
  Socket: SocketSource
  scope: Scope
  time: Time
  /** `dialMs` is the time from the dial to the hello. */
  hello(hello: Hello, dialMs: number): void
  answer(answer: Answer): void
  /** The server closes, and has taken no write of this visit after number `last`. `end` follows. */
  bye(visit: string, last: number): void
  /** The connection has ended. */
  end(): void
  /** The link dials again by itself. */
  backoff(address: string, backoff: Backoff): void
}

/** The default of the limit with this name. A client has no option `limits`. */
const dialMs = 10_000

/** How long a closed socket waits for the server's close. `ws` would wait 30 seconds. */
const lingerMs = 1_000

/** A server sends a message at least every second `pingMs`. */
const silentPings = 3

/** The client asks for the server's time this often. That is soon enough to spare an idle client the server's pings. */
const askPings = 3

/**
 * A long answer cannot resume, so a slow line gets more time for it. The answer may pause this many
 * times as long as its slowest message has taken, but for `pausedPingsMax` ping intervals at most.
 */
const pauseFactor = 6
const pausedPingsMax = 12

/** The characters at which a WebSocket message is full. */
const messageLength = 16_000

/** The close codes of a normal end, and of a server that refuses a page. */
const normal = 1000
const refused = 4403

export class ServerLink {
  /** The server's hello; null while there is no connection. */
  hello: Hello | null = null
  #connect: Connect
  /** The last address as it was given, without its secrets. */
  #address = ''
  /** The dial or the connection. It has no socket while `connect` is awaited. */
  #current: { socket?: ClientSocket } | null = null
  readonly #pause: DialPause
  #helloAt = 0
  /** When the socket was made, or last got data. This is the page's clock, which runs in a sleep. */
  #heardAt = 0
  /** When the last request was sent. */
  #saidAt = 0
  /** When the server's time was last asked for. This is the page's clock. */
  #askedAt = 0
  /** Cancels the timer: the next dial, or the timeout of the connection. */
  #cancelTimer = (): void => {}
  #stopWatching: (() => void) | null = null
  readonly #context: LinkContext

  constructor(connect: Connect, context: LinkContext) {
    this.#connect = connect
    this.#context = context
    this.#pause = new DialPause(context.time, usualBackoff, () => context.scope.Math.random(), context.scope)
  }

  /** Whether a connection is open or opening. */
  get isActive(): boolean {
    return this.#current !== null
  }

  /**
   * Sets the address of later dials.
   *
   * @throws GossipError `ERR_OPTION`
   */
  redirect(connect: Connect): void {
    if (typeof connect !== 'function') urlOf(connect, this.#context.scope)
    this.#connect = connect
  }

  /** Dials now. Ends a connection that is open or opening. */
  restart(): void {
    const { scope, time } = this.#context
    this.#stopWatching ??= watchWakes(scope, time, () => this.#onWake(), () => this.#askForTime())
    this.#pause.reset()
    // The dial comes first, because a listener of the end may close the client.
    const { hello } = this
    this.#drop()
    void this.#dial()
    if (hello) this.#context.end()
  }

  /** Call at each write or wait. It may bring the next dial forward. */
  noteUse(): void {
    const ms = this.#pause.noteUse()
    if (ms !== null && this.#stopWatching !== null && !this.isActive) this.#dialAfter(ms)
  }

  send(requests: readonly Request[]): void {
    let text = ''
    for (const request of requests) {
      text += `${JSON.stringify(request)}\n\n`
      if (text.length < messageLength && request !== requests.at(-1)) continue
      this.#current?.socket?.send(text)
      text = ''
    }
    this.#saidAt = this.#context.time.now()
  }

  /** Ends the connection, and stops dialling. */
  stop(): void {
    this.#stopWatching?.()
    this.#stopWatching = null
    this.#cancelTimer()
    this.#drop()
    this.#context.end()
  }

  /** Ends a working connection, because the browser has gone offline. */
  goOffline(): void {
    if (this.hello) this.#fail(serverLost({ server: this.#server, detail: ', because the browser is offline' }))
  }

  /** The server's name in error messages. */
  get #server(): string {
    return this.#address === '' ? 'the server' : `the server at ${this.#address}`
  }

  /** Ends the connection, and dials again later. */
  #fail(error: GossipError): void {
    const [context, address] = [this.#context, this.#address]
    if (this.hello && context.time.now() >= this.#helloAt + usualBackoff.stableMs) this.#pause.reset()
    if (this.hello) this.#pause.noteLink(this.hello.f?.includes(fewFeature) === true ? this.#helloAt : null)
    const waitMs = this.#pause.next(error)
    const { failures } = this.#pause
    this.#dialAfter(waitMs)
    this.#drop()
    context.end()
    context.backoff(address, { waitMs, failures, error })
  }

  #dialAfter(ms: number): void {
    this.#cancelTimer()
    this.#cancelTimer = this.#context.time.after(ms, () => void this.#dial())
  }

  /** Never rejects. A function in `connect` is called after this turn, when its client exists. */
  async #dial(): Promise<void> {
    const [connect, current] = [this.#connect, this.#current = {}]
    this.#expect(dialMs)
    try {
      const source = this.#context.Socket
      const Socket = typeof source === 'function' ? source : await source.load()
      if (this.#current !== current) return
      const address = typeof connect === 'string' ? connect : await Promise.resolve().then(connect)
      if (this.#current === current) this.#open(Socket, address, current)
    } catch (cause) {
      // The cause itself is not passed on, because it may show the token.
      if (this.#current === current) this.#fail(serverUndialled({ server: this.#server, detail: detailOf(cause) }))
    }
  }

  #open(Socket: ClientSocketClass, address: string, current: { socket?: ClientSocket }): void {
    const { scope } = this.#context
    const url = urlOf(address, scope)
    this.#address = withoutUserAndQuery(address)
    this.#heardAt = this.#askedAt = scope.Date.now()
    const decoder = new TextDecoder()
    const socket = current.socket = new Socket(url, subprotocol)
    let rest = ''
    /** The longest time that a message of the incomplete answer has taken. */
    let slowestMs = 0
    const onEnd = (event: { code?: number; reason?: string }): void => {
      if (this.#current !== current) return
      const server = this.#server
      if (event.code === refused) this.#fail(serverRefuses({ server, why: (event.reason ?? '').replace(/\.$/, '') }))
      else this.#fail((this.hello ? serverLost : serverUnreached)({ server, detail: detailOf(event) }))
    }
    socket.binaryType = 'arraybuffer'
    // Chromium emits no `close` if a Content Security Policy forbids the dial.
    socket.addEventListener('error', onEnd)
    socket.addEventListener('close', onEnd)
    socket.addEventListener('message', ({ data }) => {
      const texts = (rest + (typeof data === 'string' ? data : decoder.decode(data as ArrayBuffer, { stream: true }))).split(
        '\n\n'
      )
      rest = texts.pop() as string
      for (const text of texts) if (this.#current === current) this.#receive(text)
      if (this.#current !== current || !this.hello) return
      const { pingMs } = this.hello
      slowestMs = rest === '' ? 0 : Math.max(slowestMs, scope.Date.now() - this.#heardAt)
      this.#heardAt = scope.Date.now()
      this.#expect(Math.max(silentPings * pingMs, Math.min(pauseFactor * slowestMs, pausedPingsMax * pingMs)))
      if (Math.abs(this.#heardAt - this.#askedAt) >= askPings * pingMs) this.#askForTime()
      // The server's ping may wait behind its other messages, so it gets this sign of life unasked.
      const isHeartbeat = rest === '' && texts.at(-1) === '{}'
      if (!isHeartbeat && this.#context.time.now() >= this.#saidAt + pingMs) this.send([{}])
    })
  }

  #askForTime(): void {
    if (!this.hello) return
    this.#askedAt = this.#context.scope.Date.now()
    this.send([{ time: this.#askedAt }])
  }

  /** Closes the socket, and ignores its later events. */
  #drop(): void {
    const socket = this.#current?.socket
    this.#current = this.hello = null
    socket?.close(normal)
    if (socket?.terminate) this.#context.time.after(lingerMs, () => socket.terminate?.(), true)
  }

  /** Dials without a backoff, or tests the connection: it may have died without a word. */
  #onWake(): void {
    const { hello } = this
    const isSilent = hello && this.#context.scope.Date.now() > this.#heardAt + silentPings * hello.pingMs
    if (this.#current === null || isSilent) return this.restart()
    this.#pause.reset()
    if (hello) this.send([{ do: [hello.visit, hello.server, 0, 1, []] }])
    this.#expect(probeMs)
  }

  #receive(text: string): void {
    let message: Answer & Partial<Hello>
    try {
      message = parseAnswer(text)
    } catch (cause) {
      return this.#fail(serverUnreadable({ server: this.#server, cause }))
    }
    const { b: bye, last, visit, ping } = message
    if (bye !== undefined) {
      if (this.hello && last !== undefined) this.#context.bye(this.hello.visit, last)
      const code = bye === 'key' ? 'ERR_KEY' : bye === 'right' ? 'ERR_RIGHT' : 'ERR_BYE'
      return this.#fail(byeError(clientByes, code, bye, { server: this.#server, cause: bye }))
    }
    if (!this.hello && visit === undefined) return this.#fail(serverUnreadable({ server: this.#server }))
    // The server counts a connection as pending until the first message.
    if (!this.hello || ping) this.send([{}])
    if (this.hello) return this.#context.answer(message)
    this.#helloAt = this.#context.time.now()
    this.#context.hello(this.hello = message as Hello, this.#context.scope.Date.now() - this.#heardAt)
  }

  #expect(ms: number): void {
    this.#cancelTimer()
    this.#cancelTimer = afterPatience(this.#context.time, ms, () => {
      if (this.hello) this.#fail(serverSilent({ server: this.#server, ms }))
      else this.#fail(this.#current?.socket ? unansweredDial({ address: this.#address, ms }) : serverUnnamed({ ms }))
    })
  }
}

/** Returns the message of an error or an error event, in brackets. Browsers give events none. */
function detailOf(cause: unknown): string {
  const message = (cause as { message?: unknown } | null | undefined)?.message
  return typeof message === 'string' && message !== '' ? ` (${withoutUserAndQuery(message)})` : ''
}
