/**
 * Builds the frames that leave a member: changes become boxes, and all other messages are
 * rebuilt from a list of fields.
 *
 * Whatever is not listed stays here. So a field that the protocol gains cannot leak.
 */
import { asAscii, askForAscii, isPacked, unpack } from '../../lib/protocol/wire/ascii-escape.js'
import type { Limits } from '../../lib/base/limits.js'
import { readQuoted } from '../../lib/protocol/kinds/counter-markers.js'
import { startIn } from '../../lib/protocol/log/tags.js'
import { eventKind } from '../../lib/protocol/kinds/event.js'
import { unmarked } from '../../lib/protocol/log/marker-names.js'
import type { Ask, Bye, Changes, Forget, Frame, Have, Hello, KeyProof, Message, Ping } from '../../lib/protocol/wire/message.js'
import { parseBodies } from '../../lib/protocol/wire/unparsed-json.js'
import { AuthorNumbers } from './author-numbers.js'
import { boxKind, type Boxes, type Content, type ClearFields } from './boxes.js'
import { after, all, type Soon } from './cipher.js'
import type { Address, EventRing } from './event-ring.js'

/**
 * The fields that may leave, by message. The first one identifies the message. None has anything
 * of a name, part or body. A ping's checksums are left out on purpose. An ask's names leave as hashes.
 */
const listed = [
  ['v', 'h', 'i', 'x', 'net', 'nonce', 'f'] satisfies (keyof Hello)[],
  ['a', 'd', 'ranges', 'u', 'r', 'late', 'o', 'y', 'p', 'wait', 'sums', 'tally'] satisfies (keyof Have)[],
  ['t'] satisfies (keyof Ping)[],
  ['w', 'd'] satisfies (keyof Ask)[],
  ['b', 'leave'] satisfies (keyof Bye)[],
  ['proof'] satisfies (keyof KeyProof)[]
]

export class Encryptor {
  private readonly numbers = new AuthorNumbers(this.limits.authorsMax)

  constructor(private readonly boxes: Boxes, private readonly limits: Limits, private readonly ring?: EventRing) {}

  /** The given frame is not modified, because other sessions may send it too. */
  encrypt(frame: Frame): Soon<Frame> {
    // Packing for a peer that has asked for ASCII hides nothing.
    if (isPacked(frame)) return after(this.encrypt(unpack(frame, this.limits.frameDepthMax) as Frame), asAscii)
    parseBodies(frame)
    const messages = [frame].flat().flatMap((message) => ('c' in message ? this.boxed(message) : this.rebuilt(message) ?? []))
    return after(all<Message>(messages), (encrypted) => (Array.isArray(frame) ? encrypted : encrypted[0] ?? []))
  }

  /** Returns null for a message that is not listed. */
  private rebuilt(message: Message): Soon<Message> | null {
    if ('forget' in message) return this.#blinded(message)
    const fields = this.fieldsOf(message)
    if (fields === undefined) return null
    const vector = 'a' in message ? message.a : 'w' in message ? message.w : {}
    for (const key of Object.keys(vector)) this.numbers.noteKey(key)
    const copy = Object.fromEntries(Object.entries(message).filter(([field]) => fields.includes(field))) as Message
    if ('v' in copy) askForAscii(copy)
    if (!('w' in message) || message.n === undefined) return copy
    const hashes = all(message.n.map((name) => this.boxes.nameOf(...name)))
    return after(hashes, (names): Ask => ({ ...copy as Ask, n: names.map((name) => [boxKind, name]) }))
  }

  #blinded({ forget, kept }: Forget): Soon<Forget> {
    const names = forget.map(([, , name, , kind = '']) => this.boxes.nameOf(kind, name))
    const parts = forget.map(([, , name, part, kind = '']) => this.boxes.partOf(kind, name, part))
    return after(all([all(names), all(parts)]), ([n = [], p = []]): Forget => ({
      forget: forget.map(([author, seq, , , , start], i) => [author, seq, n[i] as string, dated(p[i] as string, start)]),
      ...kept && { kept }
    }))
  }

  private fieldsOf(message: Message): readonly string[] | undefined {
    return listed.find(([first = '']) => first in message)
  }

  /** One change is one box, so that the counts of sent changes stay right. */
  private boxed(message: Changes): Soon<Changes> {
    const { s, k, q, p, e } = message
    const changes = this.changesOf(message)
    const starts = changes.map(([content]) => startOf(content))
    const addresses = changes.map(([content, fields], i): Address => {
      // The quote of a use shares its counter's name, so that the pub drops both together.
      if (starts[i] !== 0 && k !== unmarked(k)) return [unmarked(k), content[1], content[2]]
      return (k === eventKind ? this.ring?.addressOf(content, fields) : null) ?? [k, content[1], content[2]]
    })
    const parts = addresses.map((address) => this.boxes.partOf(...address))
    const columns = all([all(this.namesOf(addresses)), all(parts), all(changes.map((change) => this.boxes.seal(...change)))])
    return after(columns, ([names = [], hashedParts = [], bodies = []]) => {
      const encrypted: Changes = { s, k: boxKind, q, n: names, c: bodies }
      if (p !== undefined || starts.some(Boolean)) encrypted.p = hashedParts.map((part, i) => dated(part, starts[i]))
      if (e !== undefined) encrypted.e = e
      const timeline = this.timelineOf(message)
      if (timeline !== undefined) encrypted.i = timeline
      return encrypted
    })
  }

  /** The elements of a set follow each other, so their name is hashed once. */
  private namesOf(addresses: readonly Address[]): Soon<string>[] {
    let hash: Soon<string> = ''
    return addresses.map(([kind, name], i) => {
      if (name !== addresses[i - 1]?.[1] || kind !== addresses[i - 1]?.[0]) hash = this.boxes.nameOf(kind, name)
      return hash
    })
  }

  private changesOf({ s, k, q, n, p, e, c }: Changes): [Content, ClearFields][] {
    const author = typeof s === 'number' ? this.numbers.idOf(s, null) : this.numbers.idOf(...s)
    let seq = 0
    return q.map((step, i) => {
      seq += step
      const expire = e?.[i] ?? null
      const said = Array.isArray(expire) ? expire[0] : expire
      return [[k, n[i] as string, p?.[i] ?? '', c[i]], { author, seq, said }]
    })
  }

  /** A timeline has only random tokens and seqs. An honest pub reveals an old journal by it. */
  private timelineOf({ i }: Changes): Changes['i'] {
    return i
  }
}

/** The start of the use that a change tells, from its wire form; 0 if it tells none. */
function startOf([kind, , part]: Content): number {
  if (kind === 'set') return startIn(part)
  return unmarked(kind).startsWith('counter') ? startIn(readQuoted(part).part) : 0
}

function dated(part: string, start = 0): string {
  return start === 0 ? part : `@${start}.${part}`
}
