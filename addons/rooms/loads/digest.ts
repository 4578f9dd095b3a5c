/**
 * Computes the digest of a room: a hash of its live cells. Rooms with equal digests need no session.
 *
 * The input has a line for each author with cells, sorted bytewise: `id from-to from-to… sum`. The
 * ranges are the seqs of the cells. `sum` adds up the 32-bit hashes of their places and contents.
 * The digest is the first 22 base64 digits of the SHA-256.
 *
 * So no author can hide the changes of another. `sum` reveals two different changes under one seq,
 * which only an audit can repair.
 *
 * Hosts that hold different changes of a room, because of `read` filters or different follows, have
 * different digests, so both must load the room at each reconnect to compare it.
 */
import { toBase64 } from '../../../lib/base/base64.js'
import { encoder } from '../../../lib/base/json.js'
import { Sha256 } from '../../../lib/base/sha256.js'
import type { Work } from '../../../lib/base/slices.js'
import { sortInSteps } from '../../../lib/base/sort-in-steps.js'
import { byBytes } from '../../../lib/base/utf8.js'
import { hashOfNumber, hashOfPair, hashSaid } from '../../../lib/protocol/kinds/content-hash.js'
import type { Author } from '../../../lib/protocol/log/author.js'
import { hashFrom, seedOf } from '../../../lib/protocol/log/hash-lanes.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'

/** The steps (base/slices.ts) between two pauses. A cell takes two, and one more for each `stepBytes`. */
const portionSteps = 500
const stepBytes = 128

/** The digest of a room without cells. */
export const emptyDigest = '47DEQpj8HBSa+/TImW+5JC'

/** Returns the digest. It means nothing if the log changes before the work is done. */
export function* digestOf(replica: Replica): Work<string> {
  const hash = new Sha256()
  const authors = [...replica.log.everyAuthor()].filter(({ series }) => series.size > 0)
  for (const author of yield* sortInSteps(authors, (a, b) => byBytes(a.id, b.id))) yield* addLine(hash, replica, author)
  return toBase64(hash.end()).slice(0, 22)
}

function* addLine(hash: Sha256, replica: Replica, { id, series }: Author): Work {
  let text = id
  let last = 0
  let sum = 0
  for (let isAll = false; !isAll;) {
    let steps = 2
    isAll = series.after(last, (change) => {
      const { seq, name, part, body } = change
      const kind = replica.kind(name.kind)
      if (last === 0) text += ` ${seq}`
      else if (seq > last + 1) text += `-${last} ${seq}`
      last = seq
      const place = hashFrom(hashFrom(seedOf(name.kind) ^ hashOfNumber(seq), name.text), part)
      sum = (sum + hashOfPair(place, hashSaid(kind, change))) >>> 0
      steps += 2 + (typeof body === 'number' ? 0 : kind.weight(body) / stepBytes)
      return steps < portionSteps
    })
    hash.add(encoder.encode(isAll ? `${text}-${last} ${sum}\n` : text))
    text = ''
    yield steps
  }
}
