/**
 * Turns one change into a *box* and back (spec/private-groups.md, "Boxes").
 *
 * Change this construction only after a fresh review: stored boxes and their names depend on it.
 */
import { placeOf } from '../../lib/protocol/log/tags.js'
import { parseJson } from '../../lib/base/parse-json.js'
import { bytesOf } from '../../lib/base/utf8.js'
import type { Expire } from '../../lib/protocol/log/expire-time.js'
import type { Seq } from '../../lib/protocol/log/seq-set.js'
import { isToken } from '../../lib/protocol/wire/checks.js'
import { after, all, nonceBytes, tagBytes, type Cipher, type Soon } from './cipher.js'

export { boxKind } from '../../lib/protocol/kinds/json-body.js'

/** The clear text is padded to a multiple of this, so that a box hides the length of a short value. */
const padBytes = 32

/** What a box hides. */
export type Content = [kind: string, name: string, part: string, body: unknown]

/** What a change keeps in clear. Its box opens only with these. */
export type ClearFields = { author: string; seq: Seq; said: Expire }

export class Boxes {
  constructor(private readonly cipher: Cipher) {}

  /** Equal for all changes of a name, so that a pub expires whole names. */
  nameOf(kind: string, name: string): Soon<string> {
    return this.cipher.hash(JSON.stringify([kind, name]))
  }

  /**
   * Equal for all changes of a part, so that a pub keeps only each author's latest. Of a set's tag,
   * the seq stays in clear, and the caller adds the start.
   */
  partOf(kind: string, name: string, part: string): Soon<string> {
    const place = kind === 'set' ? placeOf(part) : part
    const hash = place === '' ? '' : this.cipher.hash(JSON.stringify([kind, name, place]))
    if (place === part) return hash
    const seq = part.slice(part.indexOf('.') + 1, part.length - place.length)
    return after(hash, (hashed) => (hashed === '' ? seq : `${seq}=${hashed}`))
  }

  seal(content: Content, fields: ClearFields): Soon<string> {
    const clear = this.padded(JSON.stringify(content))
    const bound = this.boundOf(fields)
    return this.cipher.seal(clear, bound, this.nonceSeedOf(bound, clear))
  }

  /**
   * Returns the content of each change's box, or null unless a member has sealed that box with the
   * change's clear fields. It takes a list, because further promises for each box are slow in a page.
   */
  open(changes: readonly (ClearFields & { box: unknown })[]): Soon<(Content | null)[]> {
    const clears = changes.map((one) => (typeof one.box === 'string' ? this.cipher.open(one.box, this.boundOf(one)) : null))
    return after(all(clears), (texts) => texts.map((clear) => (clear === null ? null : contentOf(clear))))
  }

  private boundOf({ author, seq, said }: ClearFields): string {
    return JSON.stringify([author, seq, said])
  }

  /**
   * A change always gives the same box. With random nonces, each send would spend one of the key's
   * 2³², and a pub decides how often a change is sent.
   */
  private nonceSeedOf(bound: string, clear: string): string {
    return `${bound}\n${clear}`
  }

  private padded(text: string): string {
    return text + ' '.repeat(padBytes - 1 - (bytesOf(text) + padBytes - 1) % padBytes)
  }
}

/** The most characters of a box whose content has this many bytes of JSON. */
export function boxBytesFor(contentBytes: number): number {
  return 4 * Math.ceil((nonceBytes + contentBytes + padBytes + tagBytes) / 3)
}

/** A member's faulty program must not end the sessions of the others, so its box counts as a bad one. */
function contentOf(clear: string): Content | null {
  try {
    const [kind, name, part, body] = parseJson(clear) as unknown[]
    return isToken(kind) && typeof name === 'string' && typeof part === 'string' ? [kind, name, part, body] : null
  } catch {
    return null
  }
}
