/**
 * Imitates what other packages' carriers do, for tests that need only Node. test/system/streams
 * runs the real ones.
 */
import { EventEmitter } from 'node:events'
import type { AnyStream } from '../../../../addons/entries/stream.js'

export type Ends = [AnyStream, AnyStream]

/** A port of Electron's main process, which has `on` in place of `addEventListener`. */
export function electronPorts(): Ends {
  const { port1, port2 } = new MessageChannel()
  const main = new EventEmitter()
  const start = (): void => {
    port1.on('message', (data: unknown) => main.emit('message', { data })).on('close', () => main.emit('close'))
  }
  return [Object.assign(main, { start, postMessage: port1.postMessage.bind(port1), close: port1.close.bind(port1) }), port2]
}

/** A socket of messages without a half close. It delivers in the next turn. */
abstract class Messages extends EventEmitter {
  other: Messages = this
  readyState = 'open'
  readonly writeBuffer: Uint8Array[] = []

  send(bytes: Uint8Array): void {
    this.writeBuffer.push(bytes)
    setImmediate(() => {
      this.other.receive(this.writeBuffer.shift())
      if (this.writeBuffer.length === 0) this.emit('drain')
    })
  }

  close(): void {
    setImmediate(() => {
      for (const end of [this, this.other]) {
        if (end.readyState === 'closed') continue
        end.readyState = 'closed'
        end.emit('close', 'transport close')
      }
    })
  }

  protected abstract receive(bytes: unknown): void
}

function pairOf(make: () => Messages): Messages[] {
  const [near, far] = [make(), make()]
  near.other = far
  far.other = near
  return [near, far]
}

/** The client of engine.io has `addEventListener` as an alias, but its events are not those of the DOM. */
class EngineSocket extends Messages {
  readonly addEventListener = this.on.bind(this)

  protected receive(bytes: unknown): void {
    this.emit('message', bytes)
  }
}

export const engineSockets = (): Ends => pairOf(() => new EngineSocket()) as unknown as Ends

/** A reliable data channel whose unset limits read as `unset`. It emits no `bufferedamountlow`. */
export function dataChannels(unset: number): Ends {
  class Channel extends Messages {
    protected receive(data: unknown): void {
      this.emit('message', { data })
    }
  }
  return pairOf(() => new Channel()).map((inner) => ({
    ordered: true,
    maxRetransmits: unset,
    maxPacketLifeTime: unset,
    send: inner.send.bind(inner),
    close: inner.close.bind(inner),
    addEventListener: inner.on.bind(inner),
    get readyState() {
      return inner.readyState
    },
    get bufferedAmount() {
      return inner.writeBuffer.reduce((sum, { length }) => sum + length, 0)
    }
  })) as unknown as Ends
}

type Topic = { id: Uint8Array }
type Handlers = { messages: { onmessage(bytes: Uint8Array): void }[]; onclose(): void }

/** A Protomux. Like the real one, it rejects a channel that nobody has asked for. */
export class Mux {
  other: Mux = this
  readonly stream = Object.assign(new EventEmitter(), { destroyed: false })
  /** The bytes of all messages that this end has sent. */
  sentBytes = 0
  readonly #pairs = new Map<string, () => void>()
  readonly #channels = new Map<string, Handlers & { opened: boolean }>()

  static pair(): [Mux, Mux] {
    const [near, far] = [new Mux(), new Mux()]
    near.other = far
    far.other = near
    return [near, far]
  }

  get channels(): number {
    return this.#channels.size
  }

  pair({ id }: Topic, notify: () => void): void {
    this.#pairs.set(String(id), notify)
  }

  unpair({ id }: Topic): void {
    this.#pairs.delete(String(id))
  }

  createChannel(options: Topic & Handlers): object | null {
    const [key, { other }] = [String(options.id), this]
    if (this.stream.destroyed || this.#channels.has(key)) return null
    const send = (type: number) => (bytes: Uint8Array) => {
      this.sentBytes += bytes.length
      setImmediate(() => other.#channels.get(key)?.messages[type]?.onmessage(bytes))
      return true
    }
    const own = { ...options, opened: false }
    this.#channels.set(key, own)
    return {
      get opened() {
        return own.opened
      },
      messages: options.messages.map((_, type) => ({ send: send(type) })),
      open: () =>
        setImmediate(() => {
          if (!other.#channels.has(key)) other.#pairs.get(key)?.()
          own.opened = other.#channels.has(key)
          if (!own.opened) this.#close(key)
        }),
      close: () => {
        this.#close(key)
        setImmediate(() => other.#close(key))
      }
    }
  }

  /** Closes the socket at both ends. */
  destroy(): void {
    for (const end of [this, this.other]) {
      end.stream.destroyed = true
      for (const key of end.#channels.keys()) end.#close(key)
      end.stream.emit('close')
    }
  }

  #close(key: string): void {
    const channel = this.#channels.get(key)
    this.#channels.delete(key)
    channel?.onclose()
  }
}
