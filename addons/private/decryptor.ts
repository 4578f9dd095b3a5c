/**
 * Builds the messages that a member's session gets: boxes become changes, and all other messages
 * are rebuilt from a list of fields.
 *
 * The peer may be a dishonest pub. Only the content of a box, and its clear fields, are authentic.
 */
import type { Limits } from '../../lib/base/limits.js'
import { latest, type Expire } from '../../lib/protocol/log/expire-time.js'
import type { Parsed } from '../../lib/protocol/wire/parse.js'
import { AuthorNumbers } from './author-numbers.js'
import { boxKind, type Boxes, type Content, type ClearFields } from './boxes.js'
import { after, all, type Soon } from './cipher.js'

type Of<Type extends Parsed['type']> = Extract<Parsed, { type: Type }>

/** A received change. `content` is null for a bad box. */
export type Opened = ClearFields & { content: Content | null }

export class Decryptor {
  readonly numbers = new AuthorNumbers(this.limits.authorsMax)

  constructor(private readonly boxes: Boxes, private readonly limits: Limits) {}

  /** Takes the validated messages of one frame. */
  decrypt(messages: readonly Parsed[]): Soon<Parsed[]> {
    const lists = messages.map((message): Soon<Parsed[]> => {
      return message.type === 'change' ? this.unboxed(message) : [this.rebuilt(message)]
    })
    return after(all(lists), (opened) => this.withKnown(opened.flat()))
  }

  /** A message that is not listed becomes `unknown`, which the session counts. */
  private rebuilt(message: Parsed): Parsed {
    for (const { key } of 'stated' in message ? message.stated : []) this.numbers.noteKey(key)
    switch (message.type) {
      case 'hello': {
        const { type, version, host, life, net, digest, features, nonce } = message
        return { type, version, host, life, net, digest, features, nonce }
      }
      case 'proof':
        return { type: 'proof', proofs: message.proofs }
      case 'have': {
        const { type, stated, sent, refused, late, claim, partial, waits, more, gauge, sketched } = message
        return { type, stated, sent, refused, late, claim, partial, waits, more, gauge, sketched, distances: [] }
      }
      case 'ping':
        return { type: 'ping', sentAt: message.sentAt, echo: message.echo, held: message.held, sum: null }
      case 'ask':
        return { type: 'ask', stated: message.stated, names: [], closing: null }
      case 'bye':
        // With `leave`, the member would be coherent without its pub.
        return { type: 'bye', code: message.code, leave: false, ends: false }
      default:
        return { type: 'unknown' }
    }
  }

  /** The outer names and parts are not authentic, and are not read. */
  private unboxed(message: Of<'change'>): Soon<Parsed[]> {
    const author = this.numbers.idOf(message.number, message.id)
    let seq = 0
    const changes = message.seqs.map((step, i) => {
      seq += step
      // A change in clear counts as a bad box.
      return { author, seq, said: message.expires?.said[i] ?? null, box: message.kind === boxKind ? message.bodies[i] : null }
    })
    return after(this.boxes.open(changes), (contents) => {
      return this.byKind(
        message,
        changes.map((one, i) => ({ author, seq: one.seq, said: one.said, content: contents[i] ?? null }))
      )
    })
  }

  /** Bad boxes get a message too, which the session counts, refuses and reports. */
  private byKind(message: Of<'change'>, changes: readonly Opened[]): Parsed[] {
    const kinds = new Map<string | undefined, Opened[]>()
    for (const change of changes) {
      const kind = change.content?.[0]
      const list = kinds.get(kind)
      if (list === undefined) kinds.set(kind, [change])
      else list.push(change)
    }
    return Array.from(kinds, ([kind, list]) => this.messageOf(message, kind, list))
  }

  private messageOf({ number, timeline }: Of<'change'>, kind: string | undefined, changes: readonly Opened[]): Of<'change'> {
    return {
      type: 'change',
      number,
      // The session must not resolve the number by itself: the boxes were opened for this id.
      id: this.numbers.idOf(number, null),
      kind: kind ?? boxKind,
      seqs: changes.map(({ seq }, i) => seq - (changes[i - 1]?.seq ?? 0)),
      names: changes.map(({ content }) => content?.[1] ?? ''),
      parts: changes.map(({ content }) => content?.[2] ?? ''),
      bodies: changes.map(({ content }) => content?.[3]),
      expires: kind === undefined || changes.every(({ said }) => said === null)
        ? null
        : { said: changes.map(({ said }) => said), known: null },
      timeline,
      seal: undefined,
      isForged: kind === undefined
    }
  }

  /**
   * Gives each change the latest authentic expiry of its name in this frame. The peer's own `known`
   * could end any name. Without any, a change whose name was extended would be dropped as expired.
   */
  private withKnown(messages: Parsed[]): Parsed[] {
    const ends = new Map<string, Expire>()
    for (const message of messages) {
      if (message.type !== 'change') continue
      message.expires?.said.forEach((said, i) => {
        const key = JSON.stringify([message.kind, message.names[i]])
        ends.set(key, latest(said, ends.get(key) ?? null))
      })
    }
    if (ends.size === 0) return messages
    return messages.map((message) => {
      if (message.type !== 'change') return message
      const known = message.names.map((name) => ends.get(JSON.stringify([message.kind, name])) ?? null)
      return { ...message, expires: { said: message.expires?.said ?? known.map(() => null), known } }
    })
  }
}
