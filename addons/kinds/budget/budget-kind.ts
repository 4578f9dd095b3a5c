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
import type { Json } from '../../../lib/base/json.js'
import { isCount } from '../../../lib/base/limits.js'
import { readAuthor, type Author } from '../../../lib/protocol/log/author.js'
import type { Tracker } from '../../../lib/protocol/log/cell-index.js'
import type { Change } from '../../../lib/protocol/log/change.js'
import type { Name } from '../../../lib/protocol/log/names.js'
import type { Kind } from '../../../lib/protocol/kinds/kind.js'
import { ExactSum, integer } from '../../../lib/protocol/kinds/numbers.js'

/** An author's totals: granted, spent, and requested from others (0 if it lacks no rights). */
export class EscrowCell {
  constructor(
    readonly granted: number,
    readonly spent: number,
    readonly needed: number
  ) {}
}

/** What the cells of a budget mean for one author. */
export type Share = {
  /**
   * The amount that the author may spend. It is negative if the same rights were spent twice, for
   * example after a start from an old copy of a journal.
   */
  readonly rights: number
  /** The total that other authors transferred to it. */
  readonly received: number
  /** The amount that it still wants to receive. */
  readonly lacks: number
}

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

  /** The earlier life may have handed on a grant that `own` now holds. `own` must not spend that too. */
  repayment(name: Name, own: Author, before: Author): { part: string; body: number } | undefined {
    const [debt, part] = [-this.rights(name, before.id), givenTo(before.id)]
    return debt > 0 ? { part, body: capped(((name.find(own, part)?.body as number | undefined) ?? 0) + debt) } : undefined
  }

  /** The amount that an author may spend now. */
  rights(name: Name, id: string): number {
    return this.shares(name).get(id)?.rights ?? 0
  }

  /** The total of all grants. */
  granted(name: Name): number {
    return capped(keptLedger(name)?.granted.value ?? integer.sum(escrowsOf(name).map(({ granted }) => granted)))
  }

  /** The total granted minus the total spent. */
  left(name: Name): number {
    return capped(keptLedger(name)?.left.value ?? integer.sum(escrowsOf(name).map(({ granted, spent }) => granted - spent)))
  }

  /** The total that other authors transferred to an author. */
  received(name: Name, id: string): number {
    if (name.isCrowded) return this.shares(name).get(id)?.received ?? 0
    return capped(integer.sum(name.cells(givenTo(id)).map(({ body }) => body as number)))
  }

  /** The share of each author, by id. Call it again after a write. */
  shares(name: Name): ReadonlyMap<string, Share> {
    return (keptLedger(name) ?? new BudgetLedger(name)).accounts
  }

  /** The ids of a host's lives that have a share. */
  livesOf(name: Name, host: string): readonly string[] {
    return (keptLedger(name) ?? new BudgetLedger(name)).livesOf(host)
  }
}

class BudgetAccount implements Share {
  readonly balance = new ExactSum()
  readonly transfers = new ExactSum()
  readonly needed = new ExactSum()
  /** How many cells name the author. */
  mentions = 0

  get rights(): number {
    return capped(this.balance.value)
  }

  get received(): number {
    return capped(this.transfers.value)
  }

  get lacks(): number {
    return Math.max(0, this.needed.value - this.received)
  }
}

/** Adds up the cells of a budget for each author. */
class BudgetLedger implements Tracker {
  readonly accounts = new Map<string, BudgetAccount>()
  readonly granted = new ExactSum()
  readonly left = new ExactSum()
  /** The results of `livesOf`; null once an account has come or gone. */
  #lives: Map<string, string[]> | null = null

  constructor(name: Name) {
    for (const cell of name.cells()) this.#book(cell, cell.body, 1)
  }

  change(cell: Change, before: unknown, after: unknown): void {
    // The new body comes first, so that the cell's accounts stay open.
    if (after !== undefined) this.#book(cell, after, 1)
    if (before !== undefined) this.#book(cell, before, -1)
  }

  livesOf(host: string): string[] {
    const lives = this.#lives?.get(host) ?? [...this.accounts.keys()].filter((id) => isLifeOf(host, id))
    ;(this.#lives ??= new Map()).set(host, lives)
    return lives
  }

  /** Adds a cell's body to the sums, or takes it back. */
  #book({ author, part }: Change, body: unknown, sign: 1 | -1): void {
    const own = this.#mention(author.id, sign)
    if (body instanceof EscrowCell) {
      own.balance.add(sign * (body.granted - body.spent))
      own.needed.add(sign * body.needed)
      this.left.add(sign * (body.granted - body.spent))
      this.granted.add(sign * body.granted)
      return
    }
    const [id, isTransfer, amount] = [part.slice(1), part.startsWith('>'), sign * (body as number)]
    const other = this.#mention(id, sign)
    const given = isTransfer ? amount : isLifeOf(author.host, id) ? -amount : 0
    own.balance.add(-given)
    if (isTransfer) other.transfers.add(amount)
    if (other !== own) other.balance.add(given)
  }

  #mention(id: string, sign: 1 | -1): BudgetAccount {
    let account = this.accounts.get(id)
    if (account === undefined) this.accounts.set(id, account = new BudgetAccount())
    if (account.mentions === 0 || account.mentions + sign === 0) this.#lives = null
    account.mentions += sign
    if (account.mentions === 0) this.accounts.delete(id)
    return account
  }
}

/** The ledger that a budget with many cells keeps up to date; null for other budgets. */
function keptLedger(name: Name): BudgetLedger | null {
  return name.tracker('ledger', newLedger)
}

function newLedger(name: Name): BudgetLedger {
  return new BudgetLedger(name)
}

function escrowsOf(name: Name): EscrowCell[] {
  return name.cells('').map(({ body }) => body as EscrowCell)
}

/** The part that holds the total transferred to an author. */
export function givenTo(id: string): string {
  return `>${id}`
}

/** The part that holds the total taken back from an author. */
export function takenFrom(id: string): string {
  return `<${id}`
}

/** Caps a sum at the greatest safe integer. The cap can only reduce spending. */
function capped(sum: number): number {
  return Math.min(sum, Number.MAX_SAFE_INTEGER)
}

function isLifeOf(host: string, id: string): boolean {
  return id[host.length] === '~' && id.startsWith(host)
}

function isAuthorPart(part: string): boolean {
  return (part.startsWith('>') || part.startsWith('<')) && readAuthor(part.slice(1)) !== null
}
