/**
 * Carries a line over a channel of Protomux, so that a store shares a socket with corestore.
 *
 * The protocol is `pull-gossip`, and the channel's id is its name in UTF-8. The messages are raw:
 *
 * | type | content | meaning |
 * |---|---|---|
 * | 0 | up to 64 KiB | bytes of a session |
 * | 1 | none | the mark that ends the sender's output of a session |
 * | 2 | none | a credit: the sender has read another `creditBytes` |
 *
 * Protomux cannot pause one channel, and a paused socket would stall the other protocols. So a
 * sender stops while `windowBytes` are unread.
 *
 * Protomux rejects a channel that the other side has not asked for yet. The side that comes second
 * then opens the channel, and `pair` tells the first.
 */
import { misuse, shown } from '../../../lib/base/errors.js'
import { noChannel } from '../../../lib/base/connection-failures.js'
import { encoder } from '../../../lib/base/json.js'
import { broken } from '../../../lib/transport/connection.js'
import { ConditionSignal } from './drivers.js'
import { ReusableLine, type Wire } from './reusable-line.js'
import { has } from './duck-typing.js'

type Topic = { protocol: string; id: Uint8Array }
type Message = { send(bytes: Uint8Array): boolean }
type Channel = { readonly opened: boolean; readonly messages: [Message, Message, Message]; open(): void; close(): void }
type Handlers = { messages: { onmessage(bytes: Uint8Array): void }[]; onclose(): void; ondrain(): void }

type Mux = {
  readonly stream: { readonly destroyed: boolean; on(type: 'close', listener: () => void): void }
  /** Returns null if the socket is closed, or the channel is open already. */
  createChannel(options: Topic & Handlers): Channel | null
  pair(topic: Topic, notify: () => void): void
  unpair(topic: Topic): void
}

const protocol = 'pull-gossip'
const creditBytes = 1 << 18
const windowBytes = 1 << 20
export const muxBytesMax = 1 << 16
const empty = /* @__PURE__ */ new Uint8Array(0)

/** The lines of each Protomux, by the names of their channels. */
const linesByMux = /* @__PURE__ */ new WeakMap<Mux, Map<string, ReusableLine>>()

/** Returns the carrier if it is a Protomux, or else the Protomux that reads it, or null. */
export function muxOf(carrier: Record<string, unknown>): Mux | null {
  return [carrier, carrier['userData']].find((one) => has(one, 'createChannel', 'pair')) as Mux | undefined ?? null
}

/**
 * Returns the function that takes the channel.
 *
 * @throws GossipError `ERR_OPTION` if the channel is in use.
 */
export function prepareChannel(mux: Mux, name: string): () => ReusableLine {
  if (linesByMux.get(mux)?.get(name)?.isKept === true) {
    throw misuse(
      `the channel ${shown(name)} of this Protomux is in use: give each store its own option channel, the same at both ends`
    )
  }
  return () => {
    const lines = linesOf(mux)
    // A line that was released may still wait for a credit.
    lines.get(name)?.close()
    const line = new ReusableLine((own) => new ChannelWire(mux, name, own, () => lines.delete(name)))
    lines.set(name, line)
    return line
  }
}

function linesOf(mux: Mux): Map<string, ReusableLine> {
  const lines = linesByMux.get(mux) ?? new Map<string, ReusableLine>()
  if (!linesByMux.has(mux)) mux.stream.on('close', () => lines.forEach((line) => line.close(new Error('the socket was closed'))))
  linesByMux.set(mux, lines)
  return lines
}

class ChannelWire implements Wire {
  readonly isShared = true
  readonly canVanish = false
  readonly #topic: Topic
  readonly #writable = new ConditionSignal()
  #channel: Channel | null = null
  /** The bytes that were sent, and those that were received, without a credit for them. */
  #sentBytes = 0
  #receivedBytes = 0
  /** Whether the socket has asked to wait for `drain`. */
  #isFull = false

  constructor(
    private readonly mux: Mux,
    private readonly name: string,
    private readonly line: ReusableLine,
    private readonly onClose: () => void
  ) {
    this.#topic = { protocol, id: encoder.encode(name) }
    mux.pair(this.#topic, () => line.call())
  }

  begin(): void {
    if (this.#channel !== null) return
    this.#sentBytes = this.#receivedBytes = 0
    this.#isFull = false
    const channel = this.#channel = this.mux.createChannel({
      ...this.#topic,
      messages: [
        { onmessage: (bytes) => this.#onBytes(bytes) },
        { onmessage: () => this.line.endInput() },
        { onmessage: () => this.#onCredit() }
      ],
      onclose: () => this.#onChannelClose(),
      ondrain: () => {
        this.#isFull = false
        this.#writable.wake()
      }
    })
    if (channel === null) queueMicrotask(() => this.line.close(new Error('the socket is closed, or the channel is in use')))
    else channel.open()
  }

  request(): void {
    for (; this.#receivedBytes >= creditBytes; this.#receivedBytes -= creditBytes) this.#channel?.messages[2].send(empty)
  }

  send(bytes: Uint8Array): Promise<void> | undefined {
    this.#isFull = this.#channel?.messages[0].send(bytes) === false
    this.#sentBytes += bytes.length
    return this.#canSend() ? undefined : this.#writable.until(() => this.#canSend())
  }

  sendEnd(): void {
    this.#channel?.messages[1].send(empty)
  }

  close(): void {
    const channel = this.#channel
    this.#channel = null
    this.mux.unpair(this.#topic)
    channel?.close()
    this.onClose()
  }

  #canSend(): boolean {
    return this.#channel === null || (!this.#isFull && this.#sentBytes < windowBytes)
  }

  #onBytes(bytes: Uint8Array): void {
    this.#receivedBytes += bytes.length
    if (this.#receivedBytes > 2 * windowBytes) this.line.close(new Error('the peer sent more than it had credit for'))
    else if (bytes.length > 0) this.line.put(bytes)
  }

  #onCredit(): void {
    this.#sentBytes = Math.max(0, this.#sentBytes - creditBytes)
    this.#writable.wake()
  }

  #onChannelClose(): void {
    const channel = this.#channel
    if (channel === null) return
    this.#channel = null
    this.#writable.wake()
    const { destroyed } = this.mux.stream
    this.line.interrupt(
      destroyed || channel.opened
        ? broken(new Error(`the ${destroyed ? 'socket' : 'channel'} was closed`))
        : noChannel({ channel: this.name, protocol })
    )
  }
}
