/**
 * Carries the messages of one Socket.IO server as events, which reach every host once, by any path.
 * A long message is split into several events.
 *
 * There are two topics, each in order and with its own space for hosts that are cut off. One has the
 * users' messages. The other has *signals*: heartbeats, requests, answers and volatile messages.
 *
 * If messages pass through a host without the adapter, the signals also count toward `bufferMax`
 * there.
 */
import type { Core } from '../../lib/host/core/core.js'
import { TopicChannel } from '../../lib/host/bus/topic-channel.js'
import { GossipError, reportable } from '../../lib/base/errors.js'
import { argsOf, topicOf } from '../../lib/protocol/kinds/event.js'
import type { Gap } from '../../lib/protocol/events/topic-readers.js'
import type { Author } from '../../lib/protocol/log/author.js'
import { serverPrefix } from '../../lib/protocol/log/server-names.js'
import { bytesOf } from '../../lib/base/utf8.js'
import { decode, encode } from './socket-io-codec.js'
import type { Message } from './socket-io-messages.js'

/** What the adapter needs of a node. */
export type Host = { core: Core; warn(error: unknown): void }

/** An event. `sender` is the id of a server. */
type Chunk = [sender: string, index: number, count: number, text: string]

/** How long a message waits for a host that is cut off. It must exceed the skew of clocks. */
const lifeMs = 120_000

/** A message may take this part of `bufferBytesMax`. Its events count up to four times as much. */
const bufferShare = 8

/** The bytes of an event apart from its text, at most. */
const overheadBytes = 80

/** How many signals are kept. They need only outlast the replacement of a link. */
const signalsMax = 250

export class Topics {
  readonly #messages: TopicChannel
  readonly #signals: TopicChannel

  /** `id` names this server. `onMessage` gets the messages of all others. */
  constructor(
    private readonly node: Host,
    key: string,
    private readonly id: string,
    private readonly onMessage: (message: Message, sender: string, host: string) => void
  ) {
    const name = `${serverPrefix}socket.io/${key}`
    const { bufferMax } = node.core.limits
    this.#messages = this.#open(name, bufferMax, ({ host, from, to }) => {
      const missed = `${to - from + 1} events of Socket.IO at "${host}" were dropped before they arrived`
      node.warn(new GossipError('ERR_LOST', `${missed}; the clients of this host miss these messages.`))
    })
    const signals = `${name}#signals`
    this.#signals = this.#open(signals, Math.min(bufferMax, signalsMax), () => {})
    // The last server of a cluster has nobody to broadcast or say goodbye to, which must not fail its shutdown.
    const own = [name, signals]
    node.core.attach({ close: () => node.core.gracefulClose?.overlook((change) => own.includes(topicOf(change.name.text)), own) })
  }

  close(): void {
    this.#messages.close()
    this.#signals.close()
  }

  /** Sends a message to all other servers. Reports a failure, because Socket.IO would hide it. */
  publish(message: Message, isSignal: boolean): void {
    try {
      const chunks = this.#chunksOf(textOf(message))
      // A topic makes space only among its own events. If `bufferBytesMax` is low, old messages may
      // fill all of it, and a signal must replace one of them.
      if ((isSignal && fits(this.#signals, chunks)) || fits(this.#messages, chunks)) return
      const problem = 'this host has no room for a message of Socket.IO, so no other server gets it'
      const advice = 'If a peer reads too slowly, send less or raise bufferBytesMax. If the store is full, raise its limits.'
      throw new GossipError('ERR_FULL', `${problem}. ${advice}`)
    } catch (error) {
      this.node.warn(error)
    }
  }

  #chunksOf(text: string): Chunk[] {
    const { bodyBytesMax, bufferBytesMax } = this.node.core.limits
    if (bytesOf(text) > bufferBytesMax / bufferShare) {
      const problem = `a message of Socket.IO has ${bytesOf(text)} bytes, over bufferBytesMax / ${bufferShare}`
      throw new GossipError('ERR_SIZE', `${problem}; no other server gets it. Send less, or raise the limit at every host.`)
    }
    // A character of JSON takes at most three bytes inside a string.
    const length = Math.max(1, Math.floor((bodyBytesMax - overheadBytes) / 3))
    const count = Math.ceil(text.length / length)
    return Array.from({ length: count }, (_, index) => [this.id, index, count, text.slice(index * length, (index + 1) * length)])
  }

  #open(name: string, max: number, gap: (gap: Gap) => void): TopicChannel {
    const { core } = this.node
    /** The chunks so far of each author's current message. */
    const begun = new WeakMap<Author, string[]>()
    // Ignores a message of which a chunk is missing.
    const receive = (author: Author, [sender, index, count, text]: Chunk): void => {
      if (sender === this.id) return
      const texts = index === 0 ? [] : begun.get(author)
      begun.delete(author)
      if (texts?.length !== index) return
      if (texts.push(text) < count) begun.set(author, texts)
      else this.onMessage(decode(texts.join('')), sender, author.host)
    }
    return new TopicChannel(
      core,
      name,
      { max, lifeMs, replay: false, echo: true },
      { hear: ({ author, body }) => core.call(() => receive(author, argsOf(body) as Chunk)), gap, drop: () => {} }
    )
  }
}

/** @throws GossipError `ERR_OPTION` */
function textOf(message: Message): string {
  try {
    return encode(message)
  } catch (cause) {
    const problem = `a message of Socket.IO in "${message.nsp}" is not JSON (${
      String(reportable(cause))
    }), so no other server gets it`
    throw new GossipError('ERR_OPTION', `${problem}. Leave BigInts and cycles out of arguments, answers and socket.data.`, {
      cause
    })
  }
}

/** Emits the chunks. Returns false if there was no space for all of them. */
function fits(channel: TopicChannel, chunks: readonly Chunk[]): boolean {
  try {
    for (const chunk of chunks) channel.emit(chunk, chunk, 'a message of Socket.IO')
    return true
  } catch (error) {
    if (error instanceof GossipError && error.code === 'ERR_FULL') return false
    throw error
  }
}
