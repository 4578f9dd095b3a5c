/**
 * Says how a list names and sorts its rows. A list chooses its naming once, in `namingOf`.
 *
 *     naming      a row's name               its sort key
 *     plain       PREFIX DIGITS              POSITION DIGITS
 *     owned       PREFIX DIGITS              POSITION DIGITS; the prefix begins with the author
 *     timeline    AUTHOR / PREFIX DIGITS     STAMP DIGITS AUTHOR
 *
 * Most rows have no position or stamp before their digits. Their key is *bare*.
 */
import { hex, idDigits, stampDigits, stampOf } from './format.js'
import { copyOf, identityIn, ownerOf, stampsPerMs, type Identity, type Port } from './port.js'

/** What a sort key depends on, beside the row's name. `stamp` is that of the inserted row's register. */
export type Sorting = { readonly position: string; readonly stamp: number }

/** The naming of a store that is not signed. */
export class RowNaming {
  readonly sort: 'plain' | 'owned' | 'timeline' = 'plain'
  /** The characters of a name before its prefix. */
  readonly offset: number = 0
  /** The length of a bare key. */
  readonly bareChars: number = idDigits

  constructor(protected readonly port: Port) {}

  /** What precedes the prefix in the names that this host writes. */
  get ownStart(): string {
    return ''
  }

  /** Whether a name can be part of a list. */
  accepts(_name: string): boolean {
    return true
  }

  /** The only identity that can write an accepted name, or a prefix; null if there is none. */
  authorOf(_name: string): Identity | null {
    return null
  }

  nameOf(prefix: string, id: string): string {
    return prefix + id.slice(0, idDigits)
  }

  /** The ID for users. It includes the author, because one identity can copy the digits of another. */
  idOf(name: string): string {
    return name.slice(-idDigits) + (this.authorOf(name) ?? '')
  }

  nameAt(prefix: string, key: string): string {
    return this.nameOf(prefix, key.slice(-this.bareChars))
  }

  bareKeyOf(name: string): string {
    return copyOf(name.slice(-idDigits))
  }

  keyOf(name: string, { position }: Sorting): string {
    return position + this.bareKeyOf(name)
  }

  /** Whether a row needs another key, because the clock has moved. */
  isOutdated(_key: string): boolean {
    return false
  }
}

/** Lists the rows of one identity of a signed store. */
class OwnedNaming extends RowNaming {
  override readonly sort: RowNaming['sort'] = 'owned'

  /** Any identity can write a name that has no owner. */
  override accepts(name: string): boolean {
    return ownerOf(name) !== null
  }

  override authorOf(name: string): Identity | null {
    return ownerOf(name)
  }
}

const identityChars = 53

/** A timeline believes a row's time up to this far ahead. That covers a wrong time zone. */
const aheadMsMax = 86_400_000

/** Sorts before all digits. */
const futureMark = '-'

/**
 * Lists the rows of all identities of a signed store. It ignores positions, and puts rows from the
 * future first. Otherwise one identity could keep its row the newest for good.
 */
class TimelineNaming extends OwnedNaming {
  override readonly sort = 'timeline'
  override readonly offset = identityChars + 1
  override readonly bareChars = idDigits + identityChars

  override get ownStart(): string {
    return `${this.port.identity}/`
  }

  override nameOf(prefix: string, id: string): string {
    return `${id.slice(idDigits)}/${super.nameOf(prefix, id)}`
  }

  override bareKeyOf(name: string): string {
    return name.slice(-idDigits) + identityIn(name)
  }

  /** The register's stamp counts if it is far below the ID's, as after the repair of a fast clock. */
  override keyOf(name: string, { stamp }: Sorting): string {
    const idStamp = stampOf(name.slice(-idDigits))
    const isCorrected = idStamp - stamp > this.port.limits.skewMsMax * stampsPerMs
    const key = (isCorrected ? hex(stamp, stampDigits) : '') + this.bareKeyOf(name)
    return this.#isInFuture(isCorrected ? stamp : idStamp) ? futureMark + key : key
  }

  override isOutdated(key: string): boolean {
    const isMarked = key.startsWith(futureMark)
    return isMarked !== this.#isInFuture(stampOf(isMarked ? key.slice(futureMark.length) : key))
  }

  #isInFuture(stamp: number): boolean {
    return stamp / stampsPerMs > this.port.clock() + aheadMsMax
  }
}

export function namingOf(port: Port, prefix: string): RowNaming {
  if (port.identity === null) return new RowNaming(port)
  return ownerOf(prefix) === null ? new TimelineNaming(port) : new OwnedNaming(port)
}
