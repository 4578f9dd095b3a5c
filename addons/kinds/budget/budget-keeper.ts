/**
 * Moves the rights of budgets between hosts in the background, and wakes the `spend` calls that
 * wait for them. A host's rights are the amount that it may spend (see addons/kinds/budget/budget-kind.ts).
 *
 * Requests: a host that needs more rights writes a request into its own cell. The host with the
 * most rights gives immediately. The others wait, and give only if the request is still open,
 * because the richest may be unreachable.
 *
 * budget-lives.ts handles restarts, and budget-closing.ts the rights of a host that closes.
 */
import type { Core } from '../../../lib/host/core/core.js'
import type { PeerEvents } from '../../../lib/host/core/events.js'
import type { CoreSubscriber } from '../../../lib/host/core/subscriber.js'
import { Waiters, type WaitOptions } from '../../../lib/base/wait.js'
import { GossipError, shown } from '../../../lib/base/errors.js'
import { warnOnce } from '../../../lib/base/warn.js'
import type { BudgetKind, EscrowCell, Share } from './budget-kind.js'
import type { Change } from '../../../lib/protocol/log/change.js'
import type { Name } from '../../../lib/protocol/log/names.js'
import { BudgetClosing } from './budget-closing.js'
import { BudgetLives } from './budget-lives.js'
import { BudgetWriter } from './budget-writer.js'

/**
 * Hosts answer a request in turns, the richest in turn 0. A turn lasts `turnMs`. Normally no host
 * waits for more than `turnsMax` turns.
 */
const turnMs = 250
const turnsMax = 4

/** The minimum interval before a host repeats a request. */
const askMs = 1_000

/** How long a received request stays valid. A host that still needs rights repeats it. */
const requestMs = 10_000

const keepers = /* @__PURE__ */ new WeakMap<Core, BudgetKeeper>()

export class BudgetKeeper implements CoreSubscriber {
  /**
   * Returns the keeper of a core. Its stores share one, because a second keeper would give away the
   * rights that the first requested.
   */
  static of(core: Core, kind: BudgetKind): BudgetKeeper {
    const known = keepers.get(core)
    if (known !== undefined) return known
    const keeper = new BudgetKeeper(core, kind)
    keepers.set(core, keeper)
    core.attach(keeper)
    return keeper
  }

  /** The budgets that have changed since the last `review`, by name. */
  private readonly changed = new Set<string>()
  /**
   * For each budget that waits for this host's turn to give, the function that cancels the timer.
   */
  private readonly later = new Map<string, () => void>()
  /** For each name, the requesting authors and when their requests expire. */
  private readonly requests = new Map<string, Map<string, number>>()
  /** When this host last requested rights, by name id. */
  private readonly asked = new Map<number, number>()
  /** When a local `spend` last failed, by name id. A successful `spend` removes the entry. */
  private readonly refused = new Map<number, number>()
  /** Null until this host closes. */
  #closing: BudgetClosing | null = null
  readonly #writer: BudgetWriter
  readonly #lives: BudgetLives
  /** The callers that wait for rights, by name. */
  private readonly waiters = new Map<string, Waiters>()

  constructor(
    private readonly core: Core,
    private readonly kind: BudgetKind
  ) {
    this.#writer = new BudgetWriter(core.replica, kind)
    this.#lives = new BudgetLives(core.replica, kind, this.#writer)
    core.time.soon(() => this.#lives.announceEverywhere())
  }

  change(change: Change): void {
    const { name: { kind, text }, author, part, body } = change
    if (kind !== this.kind.kind) return
    const isRequest = part === '' && (body as EscrowCell).needed > 0
    if (isRequest && author.host === this.core.host) this.core.time.soon(() => this.#lives.appear(change))
    const { replica } = this.core
    // A budget that arrives expired is not reported to `expire`. Whoever has asked in an export may
    // have ended long ago.
    if (isRequest && author !== replica.own && replica.lifetimes.isLive(change.name) && !replica.isImported(change)) {
      const requests = this.requests.get(text) ?? new Map<string, number>()
      this.requests.set(text, requests.set(author.id, this.core.time.now() + requestMs))
    }
    this.#closing?.change(change)
    if (this.changed.size === 0) this.core.time.soon(() => this.review())
    this.changed.add(text)
  }

  expire({ id, kind, text }: Name): void {
    if (kind === this.kind.kind) this.requests.delete(text)
    this.asked.delete(id)
    this.refused.delete(id)
  }

  notify<Event extends keyof PeerEvents>(event: Event, ...args: PeerEvents[Event]): void {
    if (event !== 'life') return
    const [{ before }] = args as PeerEvents['life']
    this.#lives.takeOver(before)
    this.#lives.announceEverywhere()
  }

  /** Rejects all waits. Rights that this host cannot use again go to a peer. */
  close(leave: boolean): void {
    for (const cancel of this.later.values()) cancel()
    this.later.clear()
    const { replica } = this.core
    const error = new GossipError(
      'ERR_CLOSED',
      'this host was closed while it waited for other hosts to hand over their share of the budget; nothing was spent.'
    )
    for (const waiters of this.waiters.values()) waiters.rejectAll(error)
    const closing = this.#closing = new BudgetClosing(replica, this.kind, this.#writer, leave)
    closing.begin()
    this.core.gracefulClose?.waitFor(() => {
      closing.handover.review()
      this.review()
      return closing.handover.isDone
    })
  }

  /**
   * Calls `spend` now, whenever the budget changes, and every `askMs` so that it can ask again.
   * Resolves with whether it succeeded in time.
   */
  async waitForRights(text: string, limits: Omit<WaitOptions<boolean>, 'onTimeout'>, spend: () => boolean): Promise<boolean> {
    const waiters = this.waiters.get(text) ?? new Waiters(this.core.time)
    this.waiters.set(text, waiters)
    try {
      return await waiters.waitUntil(spend, { ...limits, pollMs: askMs, onTimeout: () => false })
    } finally {
      if (this.waiters.get(text)?.size === 0) this.waiters.delete(text)
    }
  }

  /** Records whether a local `spend` succeeded. */
  recordSpend({ id }: Name, isSpent: boolean): void {
    if (isSpent) this.refused.delete(id)
    else this.refused.set(id, this.core.time.now())
  }

  /** Warns if a `spend` has failed that only the rights of ended lives could pay for. `spare` is what it would leave. */
  warnIfStuck(name: Name, spare: number): void {
    const stuck = this.#lives.stuckIn(name)
    const sum = stuck.reduce((all, [, rights]) => all + rights, 0)
    if (sum <= spare) return
    const host = shown(stuck[0]?.[0].split('~')[0])
    const problem =
      `${sum} of the budget ${shown(name.text)} cannot be spent, because an earlier run of the host ${host} holds it. ` +
      'That happens after a crash, or a move of the journal.'
    warnOnce(this.core, 'stuck', `${problem} If that run has ended, call reclaim() on each budget at ${host}.`)
  }

  /** Whether this host may repeat its request now. If so, records the time. */
  mayAsk(name: Name): boolean {
    const now = this.core.time.now()
    if (now < (this.asked.get(name.id) ?? -Infinity) + askMs) return false
    this.asked.set(name.id, now)
    return true
  }

  private review(): void {
    const texts = [...this.changed]
    this.changed.clear()
    // Rights may still arrive after this host has withdrawn its requests.
    if (this.#closing !== null) return this.#closing.review(texts)
    for (const text of texts) {
      this.waiters.get(text)?.review()
      this.give(text, 0)
    }
  }

  /** Transfers rights to requesting hosts, if it is this host's turn. The richest has turn 0. */
  private give(text: string, turn: number): void {
    const askers = this.askersOf(text)
    const { replica } = this.core
    const name = askers.length === 0 ? undefined : replica.log.names.find(this.kind.kind, text)
    if (name === undefined || replica.lifetimes.phase(name) !== 'live') return
    const shares = this.kind.shares(name)
    const mine = shares.get(replica.own.id)
    let isEarly = false
    for (const asker of askers) {
      if (mine === undefined || mine.rights <= 0) return
      const lacks = shares.get(asker)?.lacks ?? 0
      if (lacks === 0 || lacks > rightsOfOthers(shares, asker) || this.#lives.isSucceeded(name, asker)) continue
      // Two hosts that both lack rights would swap them forever. So the host whose id sorts first
      // waits twice `turnsMax`. By then, the other host has had its turn to give.
      const goesLast = this.wasRefused(name) && replica.own.id < asker
      if (turn < (goesLast ? 2 * turnsMax : Math.min(turnsMax, richerThan(shares, replica.own.id, asker)))) {
        isEarly = true
        continue
      }
      // Give the missing amount plus half of this host's remaining rights, because the requesting
      // host will probably spend more.
      const amount = lacks >= mine.rights ? mine.rights : lacks + Math.floor((mine.rights - lacks) / 2)
      // A listener may spend during the write, so recompute the shares for the next request.
      if (this.#writer.hand(name, asker, amount)) this.give(text, turn)
      return
    }
    if (isEarly) this.lookLater(text, turn + 1)
  }

  /**
   * Whether a local `spend` failed in the last `askMs`. If so, its caller may retry, and this host
   * needs its rights itself.
   */
  private wasRefused({ id }: Name): boolean {
    return this.core.time.now() < (this.refused.get(id) ?? -Infinity) + askMs
  }

  /** The authors with a valid request for a name, in the same order at all hosts. */
  private askersOf(text: string): string[] {
    const requests = this.requests.get(text)
    if (requests === undefined) return []
    for (const [id, until] of requests) if (until <= this.core.time.now()) requests.delete(id)
    if (requests.size === 0) this.requests.delete(text)
    return [...requests.keys()].sort()
  }

  private lookLater(text: string, turn: number): void {
    if (this.later.has(text)) return
    this.later.set(
      text,
      this.core.time.after(turnMs, () => {
        this.later.delete(text)
        this.give(text, turn)
      }, true)
    )
  }
}

/** The total rights of all authors except one. */
function rightsOfOthers(shares: ReadonlyMap<string, Share>, except: string): number {
  let sum = 0
  for (const [id, { rights }] of shares) if (id !== except && rights > 0) sum += rights
  return sum
}

/**
 * The number of authors that give before `id`: those with more rights, or with equal rights and a
 * lower id. `asker` is not counted.
 */
function richerThan(shares: ReadonlyMap<string, Share>, id: string, asker: string): number {
  const mine = shares.get(id)?.rights ?? 0
  const others = [...shares].filter(([other]) => other !== asker)
  return others.filter(([other, { rights }]) => rights > mine || (rights === mine && other < id)).length
}
