/**
 * Decodes the frames of one direction of a connection, for checks that inspect the traffic.
 */
import type { Json } from '../../../lib/base/json.js'
import { parseJson } from '../../../lib/base/parse-json.js'
import type { Changes, Frame, Message } from '../../../lib/protocol/wire/message.js'

/** A change as it appears on the wire. */
export type WireChange = {
  author: string
  seq: number
  kind: string
  name: string
  part: string
  expire: NonNullable<Changes['e']>[number]
  body: Json
}

const decoder = new TextDecoder()

/** Parses the bytes of one frame into its messages. */
export function messagesIn(bytes: Uint8Array): Message[] {
  const frame = parseJson(decoder.decode(bytes)) as Frame
  return Array.isArray(frame) ? frame : [frame]
}

/** Reads the messages of one sender, and remembers the number that it assigns to each author. */
export class MessageReader {
  private readonly numbers = new Map<string, string>()
  private opposite: MessageReader | null = null

  /** Pass the reader of the connection's other direction, so that both can read negative keys. */
  constructor(opposite?: MessageReader) {
    if (opposite === undefined) return
    this.opposite = opposite
    opposite.opposite = this
  }

  /** Records the authors that a message introduces, and returns the changes that it carries. */
  changes(message: Message): WireChange[] {
    const vector = 'a' in message ? message.a : 'w' in message ? message.w : {}
    for (const key of Object.keys(vector)) this.author(key)
    if (!('c' in message)) return []
    const { s, k, q, n, p, e, c } = message
    const author = this.author(Array.isArray(s) ? s.join('~') : String(s))
    let seq = 0
    return q.map((step, i) => {
      seq += step
      return { author, seq, kind: k, name: n[i] as string, part: p?.[i] ?? '', expire: e?.[i] ?? null, body: c[i] as Json }
    })
  }

  /** Returns the author for a key of a version vector, or '' for an unknown number. */
  author(key: string): string {
    if (/^-\d+$/.test(key)) return this.opposite?.numbers.get(key.slice(1)) ?? ''
    const [first, second, third] = key.split('~') as [string, string?, string?]
    if (second === undefined) return this.numbers.get(first) ?? ''
    if (third === undefined) return key
    this.numbers.set(first, `${second}~${third}`)
    return `${second}~${third}`
  }
}
