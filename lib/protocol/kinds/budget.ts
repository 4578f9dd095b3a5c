/**
 * Implements budgets: all hosts together never spend more than was granted, even while disconnected
 * (a bounded counter with escrow, Balegas et al. 2015).
 *
 * An author's rights are the amount that it may spend. A grant creates rights for its author, which
 * can transfer them to other authors. An author writes only its own actions, as running totals. So
 * it knows everything that reduced its rights. It may not know yet of a transfer to it, but that
 * only makes it spend less.
 *
 * An author has these cells:
 * - The empty part holds `[granted, spent, needed]`. `needed` requests rights: an author that has
 *   received 10 so far and wants 3 more writes 13. Because it is a total, each request is met only
 *   once.
 * - Part `>AUTHOR` holds the total transferred to that author.
 * - Part `<AUTHOR` holds the total taken back from that author, an earlier life of the same host.
 */
import type { Json } from '../../base/json.js'
import { isCount } from '../../base/limits.js'
import { readAuthor } from '../log/author.js'
import type { Change } from '../log/change.js'
import type { Name } from '../log/names.js'
import type { Kind } from './kind.js'
import { integer } from './numbers.js'

/** An author's totals: granted, spent, and requested from others (0 if it lacks no rights). */
export class EscrowCell {
  constructor(
    readonly granted: number,
    readonly spent: number,
    readonly needed: number
  ) {}
}

/**
 * `rights` is the amount that an author may spend. It is negative if the same rights were spent
 * twice, for example after a start from an old copy of a journal. `lacks` is the amount that the
 * author still wants to receive.
 */
export type Share = { rights: number; lacks: number }

/**
 * The amounts that `shares` collects for one author. `rights` lists its gains and losses, `given`
 * lists the transfers to it, and `needed` is the total that it requested.
 */
type Sums = { readonly rights: number[]; readonly given: number[]; needed: number }

export class BudgetKind implements Kind {
  readonly kind = 'budget'
  readonly empty = new EscrowCell(0, 0, 0)

  decode(body: unknown, part: string): unknown {
    if (part !== '') return isAuthorPart(part) && isCount(body) ? body + 0 : undefined
    if (!Array.isArray(body) || body.length !== 3 || !body.every(isCount)) return undefined
    const [granted, spent, needed] = body as [number, number, number]
    return new EscrowCell(granted + 0, spent + 0, needed + 0)
  }

  isBookkeeping(part: string): boolean {
    return part !== ''
  }

  encode(kept: unknown): Json {
    return kept instanceof EscrowCell ? [kept.granted, kept.spent, kept.needed] : (kept as number)
  }

  bytes(kept: unknown): number {
    return kept instanceof EscrowCell ? 52 : 16
  }

  weight(kept: unknown): number {
    return kept instanceof EscrowCell ? 48 : 0
  }

  /**
   * The new author writes only the amounts that were added since `was`. If these spent rights of
   * the old author, the new author's rights become negative.
   */
  reissue(kept: unknown, was: unknown): unknown {
    if (!(kept instanceof EscrowCell)) return (kept as number) - ((was as number | undefined) ?? 0)
    const before = (was as EscrowCell | undefined) ?? this.empty
    return new EscrowCell(kept.granted - before.granted, kept.spent - before.spent, 0)
  }

  /** The amount that an author may spend now. */
  rights(name: Name, id: string): number {
    return this.shares(name).get(id)?.rights ?? 0
  }

  /** The total of all grants. */
  granted(name: Name): number {
    return total(name.cells('').map(({ body }) => (body as EscrowCell).granted))
  }

  /** The total granted minus the total spent. */
  left(name: Name): number {
    return total(name.cells('').flatMap(({ body }) => [(body as EscrowCell).granted, -(body as EscrowCell).spent]))
  }

  /** The total that other authors transferred to an author. */
  received(name: Name, id: string): number {
    return total(name.cells(givenTo(id)).map(({ body }) => body as number))
  }

  /**
   * The share of each author, by id. It needs only one pass over the cells, because hundreds of
   * hosts may share a budget.
   */
  shares(name: Name): Map<string, Share> {
    const sums = new Map<string, Sums>()
    const of = (id: string): Sums => {
      let one = sums.get(id)
      if (one === undefined) sums.set(id, one = { rights: [], given: [], needed: 0 })
      return one
    }
    for (const change of name.cells()) {
      const { author, part, body } = change
      const own = of(author.id)
      own.rights.push(ownSum(change))
      if (part === '') {
        own.needed = (body as EscrowCell).needed
        continue
      }
      const [id, isTransfer, sum] = [part.slice(1), part.startsWith('>'), body as number]
      const other = of(id)
      if (isTransfer) other.given.push(sum)
      if (id !== author.id) other.rights.push(isTransfer ? sum : hostOf(id) === author.host ? -sum : 0)
    }
    return new Map([...sums].map(([id, { rights, given, needed }]) => {
      return [id, { rights: total(rights), lacks: needed === 0 ? 0 : Math.max(0, needed - total(given)) }]
    }))
  }
}

/** The part that holds the total transferred to an author. */
export function givenTo(id: string): string {
  return `>${id}`
}

/** The part that holds the total taken back from an author. */
export function takenFrom(id: string): string {
  return `<${id}`
}

/** The effect of a cell on the rights of its own author. */
function ownSum({ author, part, body }: Change): number {
  if (part === '') return (body as EscrowCell).granted - (body as EscrowCell).spent
  if (part.startsWith('>')) return -(body as number)
  return hostOf(part.slice(1)) === author.host ? (body as number) : 0
}

/** The exact sum, capped at the greatest safe integer. The cap can only reduce spending. */
function total(sums: readonly number[]): number {
  return Math.min(integer.sum(sums), Number.MAX_SAFE_INTEGER)
}

function hostOf(id: string): string | undefined {
  return readAuthor(id)?.host
}

function isAuthorPart(part: string): boolean {
  return (part.startsWith('>') || part.startsWith('<')) && readAuthor(part.slice(1)) !== null
}
