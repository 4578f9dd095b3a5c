/**
 * Hashes the names with one text and one of some kinds. Hosts with equal hashes hold the same
 * cells, values and expiries.
 *
 * Each cell and each expiry is one line of JSON. The lines are sorted by their bytes and joined by
 * newlines. The hash is the first 32 hexadecimal digits of their SHA-256.
 *
 * `prepare` computes the hash in slices, and `read` uses that result while the names are unchanged.
 * Otherwise `read` hashes them at once: an older hash of a busy name would never match a peer's.
 */
import { encoder } from '../../base/json.js'
import { hexOf, Sha256 } from '../../base/sha256.js'
import type { Work } from '../../base/slices.js'
import { sortInSteps } from '../../base/sort-in-steps.js'
import { byBytes } from '../../base/utf8.js'
import { canonical } from '../kinds/content-hash.js'
import type { Name } from '../log/names.js'
import type { Replica } from '../replica/replica.js'
import { isExpiryCompared } from './cell-checksums.js'

/** How often `prepare` begins, if the names change meanwhile. */
const triesMax = 3

/** The characters that one step (base/slices.ts) writes or hashes. */
const stepLength = 32

/** The characters to hash before other work has its turn. */
const pieceLength = 16_384

/** A state of the names: the log's latest arrival, and their ids, sizes and expiries. */
type Version = { readonly end: number; readonly outline: string }

export class NameHash {
  private last: { hash: string; version: Version } | null = null
  /** The callbacks of `prepare`. It is running while there are any. */
  private waiting: (() => void)[] = []

  constructor(private readonly replica: Replica, readonly text: string, readonly kinds: readonly string[]) {}

  /** The present hash; null if it would have to be computed. */
  get known(): string | null {
    return this.last !== null && this.isPresent(this.last.version) ? this.last.hash : null
  }

  /** Returns the present hash. */
  read(): string {
    const { known } = this
    if (known !== null) return known
    let steps = 0
    for (const some of this.compute()) steps += some
    this.replica.slicer.spend(steps, () => {})
    return this.last?.hash as string
  }

  /** Computes the hash in slices, and then calls `done`. For a small name, that is mostly during this call. */
  prepare(done: () => void): void {
    if (this.waiting.push(done) === 1) void this.replica.slicer.run(this.hashInSteps())
  }

  /** Ends `prepare` for good, without its callbacks. */
  cancel(): void {
    this.waiting = []
  }

  private *hashInSteps(): Work {
    for (let tries = 0; tries < triesMax && this.known === null; tries += 1) {
      for (const steps of this.compute()) {
        yield steps
        if (this.waiting.length === 0) return
      }
    }
    for (const done of this.waiting.splice(0)) done()
  }

  /** Sets `last`, unless it notices that the names have changed during a pause. */
  private *compute(): Work {
    const { replica, replica: { log } } = this
    const version = { end: log.end, outline: this.outline() }
    const names = this.names()
    const lines = names.filter(isExpiryCompared).map(({ kind, expiry }) => JSON.stringify([kind, expiry?.expire ?? null]))
    for (const name of names) {
      const kind = replica.kind(name.kind)
      for (const cell of log.cellsOf(name)) {
        const { part, author, seq, expire, body, arrival } = cell
        if (arrival > version.end) return
        // The peer may have dropped it already.
        if (replica.lifetimes.isOfEarlierUse(cell)) {
          yield 1
          continue
        }
        const line = canonical([name.kind, part, author.id, seq, expire, kind.encode(body, part)])
        lines.push(line)
        yield 1 + Math.ceil(line.length / stepLength)
      }
    }
    if (!this.isPresent(version)) return
    const hash = yield* hashOfLines(yield* sortInSteps(lines, byBytes))
    this.last = { hash, version }
  }

  /** Each write gets a new arrival, and a drop alone lowers the size. So writes need not report here. */
  private isPresent({ end, outline }: Version): boolean {
    if (outline !== this.outline()) return false
    return end === this.replica.log.end ||
      this.names().every((name) => name.someCells(1, ({ arrival }) => arrival > end).length === 0)
  }

  private outline(): string {
    return JSON.stringify(this.names().map(({ id, size, expiry }) => [id, size, expiry?.expire]))
  }

  private names(): Name[] {
    const { names } = this.replica.log
    return [...new Set(this.kinds)].flatMap((kind) => names.find(kind, this.text) ?? []).filter(({ isEmpty }) => !isEmpty)
  }
}

function* hashOfLines(lines: readonly string[]): Work<string> {
  const sha = new Sha256()
  let piece = ''
  for (const [i, line] of lines.entries()) {
    piece += i === 0 ? line : `\n${line}`
    if (piece.length < pieceLength && i < lines.length - 1) continue
    sha.add(encoder.encode(piece))
    yield Math.ceil(piece.length / stepLength)
    piece = ''
  }
  return hexOf(sha.end()).slice(0, 32)
}
