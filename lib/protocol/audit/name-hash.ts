/**
 * Compares single names with a peer. One host asks, and the other answers with a hash of the name's
 * content.
 */
import { encoder } from '../../base/json.js'
import { canonical } from '../kinds/content-hash.js'
import { sha256 } from '../../base/sha256.js'
import { byBytes } from '../../base/utf8.js'
import type { Audit as Message } from '../wire/message.js'
import type { Replica } from '../replica/replica.js'

/**
 * Maximum number of unanswered questions. A peer drops questions beyond `messagesMax` (audit.ts).
 */
const askedMax = 64

export class NameQuestions {
  /** Callbacks for the answers, by question number. */
  private readonly open = new Map<number, (hash: string | null) => void>()
  /** Questions that are not sent yet. */
  private readonly waiting: Message[] = []
  #asked = 0

  constructor(private readonly replica: Replica) {}

  /**
   * Asks the peer for the hash of a name. `done` receives whether both hosts held the same content
   * when the answer arrived. It receives null if the session ends first.
   */
  ask(text: string, kinds: readonly string[], done: (isEqual: boolean | null) => void): void {
    this.#asked += 1
    this.open.set(this.#asked, (hash) => done(hash === null ? null : hash === nameHash(this.replica, text, kinds)))
    this.waiting.push({ g: [0, this.#asked], r: [text, [...kinds]] })
  }

  /** The questions that can be sent now. */
  get ready(): Message[] {
    return this.open.size - this.waiting.length < askedMax ? this.waiting : []
  }

  answered(number: number, hash: string): void {
    this.open.get(number)?.(hash)
    this.open.delete(number)
  }

  /** Fails all open questions, because the session has ended. */
  close(): void {
    for (const done of this.open.values()) done(null)
    this.open.clear()
  }
}

/**
 * Returns a hash of the names with this text and one of these kinds. Hosts with equal hashes hold
 * the same cells, values and expiries.
 *
 * Each cell and each expiry is one line of JSON. The lines are sorted by their bytes and joined by
 * newlines. The hash is the first 32 hexadecimal digits of their SHA-256.
 */
export function nameHash(replica: Replica, text: string, kinds: readonly string[]): string {
  const lines: string[] = []
  for (const kind of new Set(kinds)) {
    const name = replica.log.names.find(kind, text)
    if (name === undefined || name.isEmpty) continue
    for (const { part, author, seq, expire, body } of name.cells()) {
      lines.push(canonical([kind, part, author.id, seq, expire, replica.kind(kind).encode(body, part)]))
    }
    lines.push(JSON.stringify([kind, name.expiry?.expire ?? null]))
  }
  return sha256(encoder.encode(lines.sort(byBytes).join('\n'))).slice(0, 32)
}
