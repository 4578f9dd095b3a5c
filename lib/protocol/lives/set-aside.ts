/**
 * Keeps the changes of expired names that were dropped while the clock was not trusted yet.
 *
 * A write to such a name must begin a new value at once, because its process may live only seconds.
 * But the clock may be ahead. So the old changes stay in the journal, and return if the clock is set
 * back (clock-setback.ts). They are removed once it is trusted.
 */
import { CounterKind } from '../kinds/counter.js'
import type { Author } from '../log/author.js'
import type { Expire } from '../log/expire-time.js'
import type { Name } from '../log/names.js'
import type { Seq } from '../log/seq-set.js'
import type { JournalWriter, JournalWriterOptions } from '../persistence/writer.js'
import type { Incoming } from '../replica/incoming.js'
import type { Replica } from '../replica/replica.js'

type Place = [kind: string, text: string, part: string, author: string, seq: Seq]

/**
 * `known` is the expiry of the change's name, which was over at `overAt`. `rest` is the part of a
 * count that was not deleted.
 */
type Content = [overAt: number, known: Expire, expire: Expire, body: unknown, rest?: unknown]

export class SetAside {
  /** The journal's entries of the letter `d`. */
  readonly entries = new Map<string, string>()
  #cancel: (() => void) | null = null

  constructor(
    private readonly replica: Replica,
    private readonly writer: JournalWriter,
    private readonly after: JournalWriterOptions['after']
  ) {}

  /** Takes the entries that the journal had at the start. */
  restore(entries: Iterable<readonly [key: string, value: string]>): void {
    for (const [key, value] of entries) this.entries.set(key, value)
    this.putBack()
    this.#review()
  }

  /** Call before a name that is over is dropped, with its markers. */
  keep(name: Name): void {
    const { replica } = this
    const kind = replica.kind(name.kind)
    const known = name.expiry?.expire ?? null
    const overAt = replica.lifetimes.overAt(name.kind, known)
    if (kind.fleeting === true || this.#isTrusted(overAt)) return
    if (name.markers !== undefined && replica.lifetimes.isOver(name.markers)) this.keep(name.markers)
    const quotes = kind instanceof CounterKind ? kind.markers.highest(name) : null
    for (const { part, author, seq, expire, body } of name.cells()) {
      const place: Place = [name.kind, name.text, part, author.id, seq]
      const content: Content = [overAt, known, expire, kind.encode(body, part)]
      if (kind instanceof CounterKind && quotes !== null) content.push(kind.encode(kind.above(body, quotes.get(author.id))))
      const [key, value] = [`d${JSON.stringify(place)}`, JSON.stringify(content)]
      this.entries.set(key, value)
      this.writer.note(key, () => value)
    }
    this.#reviewLater()
  }

  /** Stores the changes again that were dropped too early. Call it after the new life has begun. */
  putBack(): void {
    const { replica } = this
    if (!replica.isWritable) return
    for (const [key, value] of [...this.entries]) {
      const [overAt, known, expire, body, rest = body] = JSON.parse(value) as Content
      if (!replica.clockSetback.isEarly(replica.clock(), overAt)) continue
      const [kind, text, part, id, seq] = JSON.parse(key.slice(1)) as Place
      const author = replica.log.meet(id) as Author
      this.#store({
        author,
        seq,
        kind: replica.kind(kind),
        text,
        part,
        expire,
        known,
        body,
        from: 0,
        repairs: null,
        permit: null
      }, rest)
      this.#remove(key)
    }
  }

  /** Gives up all changes, whether the clock is right or not. */
  clear(): void {
    for (const key of this.entries.keys()) this.#remove(key)
  }

  close(): void {
    this.#cancel?.()
  }

  /**
   * This host may have written the same cell anew, and peers may hold that write. The old content
   * then becomes a write of the new life. An element of a set needs none: the new write decides.
   */
  #store(change: Incoming, rest: unknown): void {
    const { replica } = this
    const { author, seq, kind, text, part, known } = change
    const name = replica.log.names.find(kind.kind, text)
    const isReplaced = author.host === replica.own.host && (name?.find(author, part)?.seq ?? seq) !== seq
    if (!isReplaced || kind.mentions !== undefined) return void replica.learn(change)
    const body = kind.decode(rest, part)
    if (body === undefined) return
    if (name?.find(replica.own, part) !== undefined) replica.beginNewLife()
    replica.write(kind, text, part, known, body)
  }

  #isTrusted(overAt: number): boolean {
    return this.replica.clock() >= this.replica.clockSetback.dropAt(overAt)
  }

  #review(): void {
    for (const [key, value] of this.entries) if (this.#isTrusted((JSON.parse(value) as Content)[0])) this.#remove(key)
    this.#reviewLater()
  }

  #reviewLater(): void {
    if (this.entries.size === 0) return
    this.#cancel ??= this.after(this.replica.limits.skewMsMax, () => {
      this.#cancel = null
      this.#review()
    })
  }

  #remove(key: string): void {
    this.entries.delete(key)
    this.replica.noteErasure()
    this.writer.removeLast(key)
  }
}
