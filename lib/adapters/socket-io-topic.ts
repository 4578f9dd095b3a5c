/**
 * Carries the messages of Socket.IO as events, which reach every host once and in order, by any
 * path. A message is JSON with binary data. A long message is split into several events.
 */
import type { Core } from '../host/core/core.js'
import { TopicChannel } from '../host/bus/topic-channel.js'
import { GossipError } from '../base/errors.js'
import { argsOf } from '../protocol/kinds/event.js'
import type { Author } from '../protocol/log/author.js'
import { bytesOf } from '../base/utf8.js'

/** An event. `sender` tells the servers of one node apart. */
type Chunk = [sender: string, index: number, count: number, text: string]

/** How long a message waits for a host that is cut off. It must exceed the skew of clocks. */
const lifeMs = 120_000

/** A message may take this part of `bufferBytesMax`. Its events count up to four times as much. */
const bufferShare = 8

/** The bytes of an event apart from its text, at most. */
const overheadBytes = 80

export class MessageTopic<Message> {
  readonly #channel: TopicChannel
  readonly #id = crypto.randomUUID().slice(0, 8)
  /** The chunks so far of each author's current message. */
  readonly #chunks = new WeakMap<Author, string[]>()

  constructor(
    private readonly node: { core: Core; warn(error: unknown): void },
    name: string,
    private readonly onMessage: (message: Message, host: string) => void
  ) {
    const { core } = node
    this.#channel = new TopicChannel(
      core,
      name,
      { max: core.limits.bufferMax, lifeMs, replay: false, echo: true },
      {
        hear: ({ author, body }) => core.call(() => this.#receive(author, argsOf(body) as Chunk)),
        gap: ({ host, from, to }) => {
          const missed = `${to - from + 1} events of Socket.IO at "${host}" were dropped before they arrived`
          node.warn(new GossipError('ERR_LOST', `${missed}; the clients of this host miss these messages.`))
        },
        drop: () => {}
      }
    )
  }

  close(): void {
    this.#channel.close()
  }

  /** Sends a message to all other servers. Reports a failure, because Socket.IO would hide it. */
  publish(message: Message): void {
    const { bodyBytesMax, bufferBytesMax } = this.node.core.limits
    try {
      const text = JSON.stringify(message, encode)
      if (bytesOf(text) > bufferBytesMax / bufferShare) {
        const problem = `a message of Socket.IO has ${bytesOf(text)} bytes, over bufferBytesMax / ${bufferShare}`
        throw new GossipError('ERR_SIZE', `${problem}; no other server gets it. Send less, or raise the limit at every host.`)
      }
      // A character of JSON takes at most three bytes inside a string.
      const length = Math.max(1, Math.floor((bodyBytesMax - overheadBytes) / 3))
      const count = Math.ceil(text.length / length)
      for (let index = 0; index < count; index += 1) {
        const chunk: Chunk = [this.#id, index, count, text.slice(index * length, (index + 1) * length)]
        this.#channel.emit(chunk, chunk, 'a message of Socket.IO')
      }
    } catch (error) {
      this.node.warn(error)
    }
  }

  /** Ignores a message of which a chunk is missing. */
  #receive(author: Author, [sender, index, count, text]: Chunk): void {
    if (sender === this.#id) return
    const chunks = index === 0 ? [] : this.#chunks.get(author)
    this.#chunks.delete(author)
    if (chunks?.length !== index) return
    if (chunks.push(text) < count) this.#chunks.set(author, chunks)
    else this.onMessage(parse(chunks.join('')) as Message, author.host)
  }
}

/** Writes binary data as `~b` and base64. A string that begins with `~` gets `~s` before it. */
function encode(this: Record<string, unknown>, key: string, value: unknown): unknown {
  // For a Buffer, `value` is already the result of `toJSON`.
  const given = this[key]
  if (ArrayBuffer.isView(given)) return `~b${Buffer.from(given.buffer, given.byteOffset, given.byteLength).toString('base64')}`
  if (given instanceof ArrayBuffer) return `~b${Buffer.from(given).toString('base64')}`
  return typeof value === 'string' && value.startsWith('~') ? `~s${value}` : value
}

function parse(text: string): unknown {
  // A reviver makes parsing several times slower, and most messages need none.
  return JSON.parse(text, text.includes('"~') ? decode : undefined)
}

function decode(_key: string, value: unknown): unknown {
  if (typeof value !== 'string' || !value.startsWith('~')) return value
  return value.startsWith('~b') ? Buffer.from(value.slice(2), 'base64') : value.slice(2)
}
