/**
 * Spares two hosts the parts of a long version vector that are equal at both.
 *
 * A hash of each author's id cuts the first vector into *parts*. Each end sends a *sum*, which is a
 * short hash, of each part. Then it sends only the parts whose sums differ, and takes its other
 * entries as if the peer had sent them. So sums let a peer say nothing that a vector could not say.
 *
 * A collision of two sums would hide changes and confirm them, and a third host can choose entries
 * of both vectors. So the sums are salted with both hellos, which that host cannot know in advance.
 */
import { hashFrom } from '../log/hash-lanes.js'
import type { Author } from '../log/author.js'
import { must } from '../wire/checks.js'
import type { EntrySnapshot } from './ack-sender.js'
import type { Session } from './session.js'
import { digestOfLines, lineOf } from './vector-digest.js'

/** The feature `parts9` offers 2⁹ parts. These numbers are part of the protocol. */
const feature = 'parts'
const bitsMax = 12
const sumDigits = 12

/** A shorter vector fits into one message, and costs less than waiting for sums. */
export const partsAuthorsMin = 256

export class VectorParts {
  /** The offer in this host's hello, as the bits of a part's index; -1 if there is none. */
  #offered = -1
  /** The entries and the sum of each part, until the peer's sums have come. */
  #parts: { entries: EntrySnapshot[]; sum: string }[] | null = null
  /** This host's sums, until they are sent. */
  #unsent: string | null = null

  constructor(private readonly session: Session) {}

  /** Returns the features for this host's hello: one offer, or none. */
  offer(): string[] {
    if (this.session.replica.cautions.offersParts) this.#offered = Math.min(bitsMax, this.usefulBits())
    return this.#offered < 0 ? [] : [feature + this.#offered]
  }

  /** The number of parts, which is the lower offer of both hellos; 0 if one of them has none. */
  get count(): number {
    const theirs = this.session.peer?.greeting.features
    for (let bits = 0; bits <= bitsMax && this.#offered >= 0; bits += 1)
      if (theirs?.has(feature + bits) === true) return 2 ** Math.min(bits, this.#offered)
    return 0
  }

  /** Whether this host has sent its sums, and cannot go on without the peer's. */
  get isWaiting(): boolean {
    return this.#parts !== null && this.#unsent === null
  }

  /** Cuts the first vector into parts, and computes their sums. */
  begin(vector: readonly EntrySnapshot[]): void {
    const parts = Array.from({ length: this.count }, (): EntrySnapshot[] => [])
    for (const entry of vector) parts[hashFrom(0, entry.author.id) & (parts.length - 1)]?.push(entry)
    const salt = this.saltLine()
    this.#parts = parts.map((entries) => ({ entries, sum: this.sumOf(entries, salt) }))
    this.#unsent = this.#parts.map(({ sum }) => sum).join('')
  }

  /** Returns this host's sums once, for the caller to send. */
  takeUnsent(): string | null {
    const sums = this.#unsent
    this.#unsent = null
    return sums
  }

  /**
   * Takes the field `sums` of each of the peer's `have` messages. Records the entries of equal parts
   * as the peer's, and returns the authors of the other parts, whose entries must be sent.
   *
   * @throws GossipError `ERR_FRAME` unless the first `have`, and no other, has one sum for each part.
   */
  compare(theirs: string | undefined): Author[] {
    const parts = this.#parts
    must(theirs?.length === (parts === null ? undefined : sumDigits * parts.length), 'a.sums')
    if (parts === null || theirs === undefined) return []
    this.#parts = null
    const differing: Author[] = []
    parts.forEach(({ entries, sum }, i) => {
      if (theirs.startsWith(sum, sumDigits * i)) this.assume(entries)
      else for (const { author } of entries) differing.push(author)
    })
    return differing
  }

  /** A part has two to four authors, but the sums must fit into a frame. */
  private usefulBits(): number {
    const { log: { authorsSize }, limits: { batchBytes } } = this.session.replica
    return authorsSize < partsAuthorsMin ? -1 : 31 - Math.clz32(Math.min(authorsSize / 2, batchBytes / sumDigits))
  }

  private saltLine(): string {
    const { hello, handshake, peer } = this.session
    const hellos = [[hello.ours?.digest, handshake?.nonce], [peer?.greeting.digest, peer?.greeting.nonce]]
    return `${digestOfLines(hellos.map(([digest, nonce]) => `${digest} ${nonce ?? ''}\n`))}\n`
  }

  private sumOf(entries: readonly EntrySnapshot[], salt: string): string {
    const lines = entries.map(({ author, have, ranges }) => lineOf(author.id, have, ranges))
    return digestOfLines([salt, ...lines]).slice(0, sumDigits)
  }

  private assume(entries: readonly EntrySnapshot[]): void {
    for (const { author, have, ranges } of entries) this.session.peer?.takeEntry({ key: author.id, have, dots: ranges })
  }
}
