/**
 * Implements the handle of a budget: an amount that hosts never overspend, even while they are
 * disconnected.
 */
import { abortSignal } from '../../../lib/base/abort.js'
import { checkOptions, span } from '../../../lib/base/option-rules.js'
import { GossipError, shown, shownWrong } from '../../../lib/base/errors.js'
import { BudgetKind, EscrowCell, takenFrom } from './budget-kind.js'
import { isWhole } from '../../../lib/base/limits.js'
import { latest, momentOf, type Expire } from '../../../lib/protocol/log/expire-time.js'
import type { Name } from '../../../lib/protocol/log/names.js'
import type { StoreKind } from '../../../lib/host/store/added-kinds.js'
import { BudgetKeeper } from './budget-keeper.js'
import type { BasicStore } from '../../../lib/host/store/basic-store.js'
import { Handle } from '../../../lib/host/store/handles/handle.js'
import type { Until, WriteOptions } from '../../../lib/host/store/handles/handle.js'
import type { Reading } from '../../../lib/host/store/handles/listenable.js'

/** The value of a budget, as known to this host. */
export type BudgetValue = {
  /** The amount that this host may spend immediately. */
  available: number
  /** The amount that is left at all hosts together. */
  left: number
}

/**
 * How long `spend` waits for rights from other hosts. With only a `signal`, it waits until that is
 * aborted.
 */
export type SpendOptions =
  | { timeoutMs: number; signal?: AbortSignal | undefined }
  | { timeoutMs?: undefined; signal: AbortSignal }

const remedy = 'use a new name for the next period'

/**
 * A handle on one budget. Creating it writes nothing.
 *
 * The amount is divided among the hosts, and a host's share is called its rights (escrow). A host
 * spends only its own rights, so it needs no coordination. If it has too few, other hosts transfer
 * some of theirs.
 */
export class Budget extends Handle<BudgetKind, BudgetValue> {
  constructor(
    name: string,
    kind: BudgetKind,
    store: BasicStore,
    private readonly keeper: BudgetKeeper,
    /** The default options of `grant`. */
    private readonly options: WriteOptions | undefined
  ) {
    super(name, kind, store)
  }

  /** The amount that this host may spend immediately. */
  get available(): number {
    const name = this.found()
    return name === undefined ? 0 : Math.max(0, this.kind.rights(name, this.store.replica.own.id))
  }

  /** The amount that is left at all hosts together, as known to this host. */
  get left(): number {
    const name = this.found()
    return name === undefined ? 0 : this.kind.left(name)
  }

  /** The total that all hosts have granted, as known to this host. */
  get granted(): number {
    const name = this.found()
    return name === undefined ? 0 : this.kind.granted(name)
  }

  get initial(): BudgetValue {
    return { available: 0, left: 0 }
  }

  /** `available` and `left`. Once `subscribe` was used, it is the same object until they change. */
  get value(): BudgetValue {
    return this.stable({ available: this.available, left: this.left })
  }

  /**
   * Adds `n` to the budget. This host may spend it immediately.
   *
   * The first grant sets the expiry. A later grant cannot change it, or revive an expired budget.
   *
   * @throws GossipError `ERR_OPTION` if `n` is not a whole number above zero, or for a different
   * `expire`; `ERR_RANGE`, `ERR_EXPIRED`, `ERR_FULL`, `ERR_CLOSED`.
   */
  grant(n: number, options = this.options): Reading<BudgetValue> {
    const amount = this.checked(n)
    const until = this.beginWrite(options)
    const name = this.found()
    // Expiries are stored in whole milliseconds.
    if (name !== undefined && Math.floor(momentOf(latest(this.end, until))) !== momentOf(this.end)) {
      throw this.misuse(`keeps the expiry of its first grant: omit expire, or ${remedy}`)
    }
    if (name === undefined && this.known() !== undefined) {
      throw new GossipError('ERR_EXPIRED', `${this.title} has ended: ${remedy}; nothing was changed.`)
    }
    const { granted, spent } = this.escrow
    this.write(granted + amount, spent, 0, this.left + amount, until)
    return this.read()
  }

  /**
   * Spends `n` (default 1) of this host's rights, and returns whether it had enough. If other hosts
   * have the rights, it requests them.
   *
   * With `options` it waits for the rights, and resolves with false after `timeoutMs`. If `signal`
   * is aborted first, it rejects with the signal's reason, and nothing is spent.
   *
   * @throws GossipError `ERR_OPTION` if `n` is not a whole number above zero, including an explicit
   * `undefined`; `ERR_RANGE`, `ERR_CLOSED`, `ERR_DISK`, `ERR_FULL`. Nothing is spent then.
   */
  spend(n: number, options: SpendOptions): Promise<boolean>
  spend(n?: number): boolean
  spend(...given: [n?: number, options?: SpendOptions]): boolean | Promise<boolean> {
    const [n, options] = given.length === 0 ? [1] : given
    if (options === undefined) return this.take(this.checked(n))
    return this.wait(n, options)
  }

  /**
   * Takes over the rights of this host's earlier lives, and returns the amount. A host without a
   * journal starts as a new life with no rights.
   *
   * This is safe only if no earlier life is still running, and this host knows all that they spent.
   * See docs/addons/budgets.md.
   */
  reclaim(): number {
    this.store.checkOpen()
    const name = this.found()
    if (name === undefined) return 0
    const { own } = this.store.replica
    let sum = 0
    for (const id of this.kind.livesOf(name, own.host)) {
      if (id === own.id) continue
      // Read the rights only now, because a listener may have called `reclaim` too.
      const rights = this.kind.rights(name, id)
      if (rights <= 0) continue
      const part = takenFrom(id)
      this.put(part, ((this.mine(part)?.body as number | undefined) ?? 0) + rights, null)
      sum += rights
    }
    const { granted, spent, needed } = this.escrow
    if (sum > 0 && needed > 0) this.write(granted, spent, 0)
    return sum
  }

  /** @throws GossipError `ERR_OPTION` always, because the first grant sets the expiry. */
  override extend(at: Until): void {
    throw this.misuse(`keeps the expiry of its first grant, and cannot be extended to ${shown(at)}: ${remedy}`)
  }

  private get escrow(): EscrowCell {
    return (this.mine('')?.body as EscrowCell | undefined) ?? this.kind.empty
  }

  /**
   * Writes this host's totals. Peers refuse numbers beyond the safe integers, so `needed` is
   * capped. If another number is too large, this throws `ERR_RANGE`. `left` is only checked, not
   * written.
   */
  private write(granted: number, spent: number, needed: number, left = 0, until: Expire = null): void {
    if (![granted, spent, left].every(Number.isSafeInteger)) {
      throw new GossipError('ERR_RANGE', `${this.title} would exceed 2^53 - 1, the largest exact number; nothing was changed.`)
    }
    this.put('', new EscrowCell(granted, spent, Math.min(needed, Number.MAX_SAFE_INTEGER)), until)
  }

  private take(n: number): boolean {
    this.store.checkOpen()
    const name = this.found()
    if (name === undefined) return false
    const { kind, keeper, escrow: { granted, spent, needed } } = this
    const { id } = this.store.replica.own
    const [available, left, received] = [kind.rights(name, id), kind.left(name), kind.received(name, id)]
    if (n <= available) {
      const asks = this.isLow(name, available - n, left - n) && keeper.mayAsk(name)
      this.write(granted, spent + n, asks ? received + 1 : needed > received ? needed : 0)
      keeper.recordSpend(name, true)
      return true
    }
    // Requesting more than is left would only take rights from hosts that can use them.
    const request = received + n - available
    const again = n <= left && keeper.mayAsk(name)
    if (n <= left && (again || request > needed)) this.write(granted, spent, request)
    if (n <= left) keeper.recordSpend(name, false)
    if (again) keeper.warnIfStuck(name, left - n)
    return false
  }

  /**
   * Whether this host has less than a quarter of an even share. It then requests more before it
   * runs out.
   */
  private isLow(name: Name, available: number, left: number): boolean {
    const hosts = name.sizeAt('')
    return hosts > 1 && 4 * hosts * available < left
  }

  private async wait(n: number | undefined, options: SpendOptions): Promise<boolean> {
    checkOptions(options, { timeoutMs: span, signal: abortSignal }, `the spending of ${this.title}`)
    const amount = this.checked(n)
    if (options.timeoutMs === undefined && options.signal === undefined) {
      throw this.misuse('needs the option timeoutMs or signal, because it may have to wait for other hosts')
    }
    return this.keeper.waitForRights(this.name, options, () => this.take(amount))
  }

  private checked(n: number | undefined): number {
    if (isWhole(n)) return n
    throw this.misuse(`takes whole numbers from 1 to 2^53 - 1, not ${shownWrong(n)}`)
  }
}

/** Budgets, for `createStore({ kinds: [budget] })` and `store.use(budget, name)`. */
export const budget: StoreKind<Budget> = {
  kind: 'budget',
  create: () => new BudgetKind(),
  open: (store, kind) => {
    const keeper = BudgetKeeper.of(store.core, kind as BudgetKind)
    return { handle: (name, options) => new Budget(name, kind as BudgetKind, store, keeper, options) }
  }
}
