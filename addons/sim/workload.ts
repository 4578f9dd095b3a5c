/**
 * Generates a random workload of writes for a simulated network.
 *
 * There are three groups of names:
 * - Permanent counters, registers and sets. The first name of each kind gets the most writes.
 * - Names that expire, are extended near their expiry, and are created again.
 * - Names that expire and are never used again.
 */
import { isGossipError } from '../../lib/base/errors.js'
import { limits } from '../../lib/base/limits.js'
import type { Until, WriteOptions } from '../../lib/host/store/handles/handle.js'
import { budget } from '../kinds/budget/budget.js'
import { distinct } from '../kinds/distinct/distinct.js'
import { slidingWindow } from '../kinds/window/window.js'
import type { AddedKind } from '../../lib/host/core/known-kinds.js'
import { checkKeys } from '../../lib/base/option-rules.js'
import { CounterAccounts } from './counter-accounts.js'
import { checkNumber } from './check-number.js'
import { replicaOf } from './checks/check.js'
import type { Chance } from './chance.js'
import type { SimHost } from './host.js'
import type { Network } from './network.js'

/** The relative frequency of each operation. */
export type Weights = {
  /** Increment a counter, or sometimes decrement it. */
  count: number
  /** Write a register. */
  write: number
  /** `add`, `delete` and `clear` are the operations of sets. */
  add: number
  delete: number
  clear: number
  /** Write to an expiring name, with or without a new expiry. */
  mortal: number
  /** Write to a new name that expires soon. */
  brief: number
  /** Emit a few events. */
  emit: number
  /**
   * `spend` uses budgets, `recent` sliding windows, and `visit` distinct counts.
   * Hosts get these three kinds if any of the three weights is above 0.
   */
  spend: number
  recent: number
  visit: number
}

export type WorkOptions = {
  /** The number of hosts that write. Default 10, or all if there are fewer. */
  writers?: number | undefined
  /** Writes per second of all writers together. Default 20. */
  rate?: number | undefined
  weights?: Partial<Weights> | undefined
  /** The number of names of each kind. Default 8. */
  names?: number | undefined
  /** The probability that a write goes to the first name instead of a random one. Default 0.5. */
  hot?: number | undefined
  /** Must equal the hosts' limit `graceMs`. */
  graceMs?: number | undefined
}

const defaultWeights: Weights = {
  count: 8,
  write: 3,
  add: 3,
  delete: 1,
  clear: 0.1,
  mortal: 3,
  brief: 1,
  emit: 0,
  spend: 0,
  recent: 0,
  visit: 0
}

/** Returns the optional kinds that hosts need for these weights. */
export function kindsFor({ spend = 0, recent = 0, visit = 0 }: Partial<Weights> = {}): readonly AddedKind[] {
  return spend + recent + visit > 0 ? [budget, distinct, slidingWindow] : []
}

/** The number of possible elements of each set. */
const elements = 12

/** The fraction of counter writes that are decrements. */
const downShare = 0.2

type Kind = 'counter' | 'register' | 'set'

const kinds: readonly Kind[] = ['counter', 'register', 'set']

export class Work {
  /** The hosts that write. */
  readonly writers: readonly SimHost[]
  /** The number of refused writes, by error code. */
  readonly refused = new Map<string, number>()
  private readonly chance: Chance
  private readonly rate: number
  private readonly names: number
  private readonly hot: number
  private readonly graceMs: number
  private readonly acts: [keyof Weights, number][]
  private isRunning = false
  /** The number of `start` calls. Timers of an earlier start do nothing. */
  private starts = 0
  private briefNames = 0
  private readonly accounts: CounterAccounts
  /** The number of events that each author emitted. */
  readonly emitted = new Map<string, number>()
  /** Restarted hosts that may not have caught up yet. */
  private readonly restarted = new Set<SimHost>()

  /** @throws GossipError `ERR_OPTION` for an unknown or invalid option. */
  constructor(private readonly network: Network, options: WorkOptions = {}) {
    checkKeys(options, ['writers', 'rate', 'weights', 'names', 'hot', 'graceMs'], 'Work')
    const { hosts, chance } = network
    const { writers = Math.min(10, hosts.length), rate = 20, weights = {} } = options
    const { names = 8, hot = 0.5, graceMs = limits.graceMs } = options
    checkKeys(weights, Object.keys(defaultWeights), 'weights')
    this.acts = Object.entries({ ...defaultWeights, ...weights }) as [keyof Weights, number][]
    for (const [act, weight] of this.acts) checkNumber(act, weight, 0, 1e6)
    this.chance = chance
    this.writers = chance.shuffled(hosts).slice(0, checkNumber('writers', writers, 0, hosts.length, true))
    this.rate = checkNumber('rate', rate, 0, 1e6)
    this.names = checkNumber('names', names, 1, 1e6, true)
    this.hot = checkNumber('hot', hot, 0, 1)
    this.graceMs = checkNumber('graceMs', graceMs, 1, Number.MAX_SAFE_INTEGER, true)
    this.accounts = new CounterAccounts(network)
    network.watch({ start: (host) => this.restarted.add(host) })
  }

  start(): void {
    if (this.isRunning) return
    this.isRunning = true
    this.starts += 1
    this.next(this.starts)
  }

  stop(): void {
    this.isRunning = false
  }

  /** Lets restarted hosts write to expiring names again. Call it after all hosts have caught up. */
  welcome(): void {
    this.restarted.clear()
  }

  /**
   * Returns the number of wrong counters, added up over all running hosts.
   *
   * A counter must include all writes of running lives. It may lack writes of ended lives.
   */
  miscounted(): number {
    return this.accounts.miscounted()
  }

  private next(shift: number): void {
    if (this.rate === 0 || this.writers.length === 0) return
    this.network.clock.after(this.chance.span(1_000 / this.rate), () => {
      if (!this.isRunning || this.starts !== shift) return
      this.runOn(this.chance.pick(this.writers), (host) => this.act(host))
      this.next(shift)
    })
  }

  /** Schedules `act` on a host if it is running. Counts refused writes. */
  private runOn(host: SimHost, act: (host: SimHost) => void): void {
    if (!host.running) return
    host.soon(() => {
      try {
        act(host)
      } catch (error) {
        if (!isGossipError(error) || (error.code !== 'ERR_EXPIRED' && error.code !== 'ERR_FULL')) throw error
        this.refused.set(error.code, (this.refused.get(error.code) ?? 0) + 1)
      }
    })
  }

  private act(host: SimHost): void {
    const { chance } = this
    const { store } = host
    const act = this.pickOperation()
    if (act === 'count') this.count(host, `calls-${this.pickName()}`)
    else if (act === 'write') store.register(`flag-${this.pickName()}`).write({ by: host.name, n: chance.whole(0, 999) })
    else if (act === 'add') store.set(`members-${this.pickName()}`).add(`e${chance.whole(1, elements)}`)
    else if (act === 'delete') store.set(`members-${this.pickName()}`).delete(`e${chance.whole(1, elements)}`)
    else if (act === 'clear') store.set(`members-${this.pickName()}`).clear()
    else if (act === 'emit') this.emit(host)
    else if (act === 'spend') this.spend(host, `budget-${this.pickName()}`)
    else if (act === 'recent') store.use(slidingWindow, `recent-${this.pickName()}`).add()
    else if (act === 'visit') store.use(distinct, `visitors-${this.pickName()}`).add(`visitor ${chance.whole(1, 5_000)}`)
    else if (act === 'mortal') this.writeExpiring(host, this.pickName())
    else this.writeBrief(host)
  }

  private pickOperation(): keyof Weights {
    const sum = this.acts.reduce((all, [, weight]) => all + weight, 0)
    let left = this.chance.next() * sum
    for (const [act, weight] of this.acts) {
      if (left < weight) return act
      left -= weight
    }
    return 'count'
  }

  /** Returns the number of a random name. Name 1 is the most likely. */
  private pickName(): number {
    return this.chance.odds(this.hot) ? 1 : this.chance.whole(1, this.names)
  }

  private count(host: SimHost, name: string): void {
    const n = this.chance.whole(1, 9)
    const down = this.chance.odds(downShare)
    const counter = host.store.counter(name)
    if (down) counter.decrement(n)
    else counter.increment(n)
    this.accounts.add(host, name, down ? [0, n] : [n, 0])
  }

  private spend({ store }: SimHost, name: string): void {
    const { chance } = this
    if (chance.odds(0.1)) store.use(budget, name).grant(chance.whole(1, 50))
    else store.use(budget, name).spend(chance.whole(1, 5))
  }

  /** Emits events that carry their author and a running number. */
  private emit({ store, bus }: SimHost): void {
    const author = replicaOf(store).own.id
    for (let left = this.chance.whole(1, 4); left > 0; left -= 1) {
      const number = (this.emitted.get(author) ?? 0) + 1
      bus.emit('work', author, number)
      this.emitted.set(author, number)
    }
  }

  /**
   * Writes to an expiring name.
   *
   * Half of the writes set an expiry. A random writer then often extends the name, near the expiry
   * or near the end of the grace period.
   */
  private writeExpiring(host: SimHost, number: number): void {
    // Known limit: a restarted host that lacks an expiring name would create it again. Hosts would
    // then differ until they compare the name by content.
    if (this.restarted.has(host)) return
    const { chance, graceMs } = this
    const [kind, name] = [kinds[number % kinds.length] as Kind, `lease-${number}`]
    const spans = [1, 50, 300, 1_000, graceMs, 2 * graceMs]
    const expire = chance.odds(0.5) ? host.now + chance.pick(spans) : undefined
    this.put(host, kind, name, { expire })
    if (expire === undefined || chance.odds(0.5)) return
    const moments = [expire, expire + graceMs].flatMap((end) => [-50, -1, 0, 1, 50].map((ms) => end + ms))
    const at = chance.pick(moments) - host.now
    this.network.clock.after(Math.max(0, at), () => {
      if (this.isRunning) {
        this.runOn(chance.pick(this.writers), (other) => this.extend(other, kind, name, other.now + chance.pick(spans)))
      }
    })
  }

  private extend(host: SimHost, kind: Kind, name: string, until: Until): void {
    if (this.restarted.has(host)) return
    if (kind === 'counter') host.store.counter(name).extend(until)
    else if (kind === 'register') host.store.register(name).extend(until)
    else host.store.set(name).extend(until)
  }

  private writeBrief(host: SimHost): void {
    this.briefNames += 1
    this.put(host, this.chance.pick(kinds), `call-${this.briefNames}`, { expire: host.now + this.chance.span(5_000) + 1 })
  }

  private put({ name: by, store }: SimHost, kind: Kind, name: string, options: WriteOptions): void {
    const { chance } = this
    if (kind === 'counter') store.counter(name).increment(chance.whole(1, 9), options)
    else if (kind === 'register') store.register(name).write(`${by} ${chance.whole(0, 999)}`, options)
    else store.set(name).add(`e${chance.whole(1, elements)}`, options)
  }
}
