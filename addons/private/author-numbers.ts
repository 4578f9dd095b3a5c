/**
 * Keeps the authors' numbers of one direction of a session. A box is bound to its author's id, but
 * a message mostly has only the number.
 */
import { overLimit } from '../../lib/base/connection-failures.js'
import { readAuthor } from '../../lib/protocol/log/author.js'
import { must } from '../../lib/protocol/wire/checks.js'

export class AuthorNumbers {
  /** The keys are strings, because the peer chooses them and only strings are hashed with a seed. */
  private readonly ids = new Map<string, string>()

  constructor(private readonly authorsMax: number) {}

  /**
   * Returns the id of a message's author. A non-null `id` introduces the number.
   *
   * @throws GossipError `ERR_FRAME`, `ERR_SIZE`
   */
  idOf(number: number, id: string | null): string {
    if (id !== null) this.introduce(String(number), id)
    const known = this.ids.get(String(number))
    must(known !== undefined, 'author number, which it never introduced')
    return known
  }

  /** Notes the introduction in the key of a vector, if it has one. */
  noteKey(key: string): void {
    const [, number, id] = /^(\d+)~(.*~.*)$/s.exec(key) ?? []
    if (number !== undefined && id !== undefined) this.introduce(number, id)
  }

  /** Returns the author id in the key of a vector. Call `noteKey` first. */
  idOfKey(key: string): string {
    return this.ids.get(/^(\d+)(?:~.*~.*)?$/s.exec(key)?.[1] ?? '') ?? key
  }

  private introduce(number: string, id: string): void {
    if (this.isTaken(number)) return
    must(Number.isSafeInteger(Number(number)) && String(Number(number)) === number && readAuthor(id) !== null, 'author')
    // Forgotten authors keep their numbers until the session ends.
    if (this.ids.size >= 2 * this.authorsMax)
      throw overLimit({ what: 'more than twice as many authors as fit', limit: 'authorsMax', max: this.authorsMax })
    this.ids.set(number, id)
  }

  /** A number's first introduction stands. */
  private isTaken(number: string): boolean {
    return this.ids.has(number)
  }
}
