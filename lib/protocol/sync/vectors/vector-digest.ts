/**
 * Computes the digest of a version vector. Hosts with equal digests need not exchange vectors.
 *
 * The input has one line for each author with live changes: `id have from-to from-to…` and a
 * newline. Each line is cut at the author's highest live seq. The lines are sorted bytewise. The
 * digest is the first 22 base64 digits of their SHA-256. That is 132 bits, and ten bytes shorter
 * than in hexadecimal.
 */
import { toBase64 } from '../../../base/base64.js'
import { encoder } from '../../../base/json.js'
import type { Log } from '../../log/log.js'
import type { Seq } from '../../log/seq-set.js'
import { sha256Bytes } from '../../../base/sha256.js'
import { byBytes } from '../../../base/utf8.js'

/** Caches the digest until the log changes. */
export class VectorDigest {
  private made: { text: string; moves: number; drops: number } | null = null

  constructor(private readonly log: Log) {}

  get text(): string {
    const { log: { moves, drops }, made } = this
    if (made?.moves === moves && made.drops === drops) return made.text
    this.made = { text: digestOf(this.log), moves, drops }
    return this.made.text
  }
}

/** Returns the digest of the log's current version vector. */
export function digestOf(log: Log): string {
  const lines: string[] = []
  for (const author of log.everyAuthor()) {
    if (author.series.size === 0) continue
    const max = author.highest
    lines.push(lineOf(author.id, Math.min(author.held.have, max), author.withForgotten().ranges(max)))
  }
  return digestOfLines(lines)
}

/** Sorts lines in place, and returns their digest. */
export function digestOfLines(lines: string[]): string {
  lines.sort(byBytes)
  return toBase64(sha256Bytes(encoder.encode(lines.join('')))).slice(0, 22)
}

/** Returns the digest of a list's items as JSON, in any order. */
export function digestOfItems(list: readonly unknown[]): string {
  return digestOfLines(list.map((item) => `${JSON.stringify(item)}\n`))
}

/** Returns the line of one entry of a vector. */
export function lineOf(id: string, have: Seq, ranges: readonly (readonly [Seq, Seq])[]): string {
  return `${id} ${have}${ranges.map(([from, to]) => ` ${from}-${to}`).join('')}\n`
}
