/**
 * Provides stores with short lifetimes in virtual time, and one name of each kind, for expiry
 * tests.
 */
import { bigint, link, type Limits, type Store, type StoreOptions, type Until, type WriteOptions } from '../../../../index.js'
import { Clock } from '../../../support/clock.js'
import { FakePeer, storeAt } from '../../../support/stores.js'

export const graceMs = 10_000
export const skewMsMax = 1_000
/** How long what was written is kept after the end. */
export const keptMs = 2 * graceMs + skewMsMax
/** How long after its end a name may be made anew. */
export const newMs = keptMs + skewMsMax
export const lifeMs = 5_000

export function mortal(clock: Clock, host: string, options: Partial<StoreOptions> = {}, limits: Partial<Limits> = {}): Store {
  return storeAt(clock, host, { ...options, limits: { graceMs, skewMsMax, ...limits } })
}

/** Stores in a row, each linked to the next, in step. */
export function chain<Hosts extends string[]>(clock: Clock, ...hosts: Hosts): { [I in keyof Hosts]: Store } {
  const stores = hosts.map((host) => mortal(clock, host))
  for (let i = 1; i < stores.length; i += 1) link(stores[i - 1] as Store, stores[i] as Store)
  clock.run(500)
  return stores as { [I in keyof Hosts]: Store }
}

/** Two hosts that hold a name which one of them wrote, and when it ends. */
export function ending({ write }: Sort): { clock: Clock; stores: [Store, Store]; end: number } {
  const clock = new Clock()
  const stores = chain(clock, 'α', 'β')
  const end = clock.date() + lifeMs
  write(stores[0], { expire: end })
  clock.run(500)
  return { clock, stores, end }
}

/** Lets time go on until that moment of the day. */
export function goTo(clock: Clock, at: number): void {
  clock.runUntil(at - clock.epoch)
}

export function phaseOf(store: Store, name = 'n'): string {
  return store.explain(name)[0]?.phase ?? 'unknown'
}

/** The end of a name as `explain` tells it, whatever became of it. */
export function endOf(store: Store, name = 'n'): Until | null {
  return store.explain(name)[0]?.expire ?? null
}

export function cellsOf(...stores: Store[]): number[] {
  return stores.map((store) => store.statistics().cells)
}

/** The ends that a store tells of, as `kind name`. */
export function ends(store: Store): string[] {
  const told: string[] = []
  store.on('expire', ({ kind, name }) => told.push(`${kind} ${name}`))
  return told
}

/** How many changes a store keeps from now on. */
export function changes(store: Store): { count: number } {
  const told = { count: 0 }
  store.on('change', () => {
    told.count += 1
  })
  return told
}

/** Passes anything as an end, as users of plain JavaScript can. */
export function anyhow(until: unknown): Until {
  return until as Until
}

/** The name `n` of one kind, as tests of every kind use it. */
export type Sort = {
  kind: string
  /** What is read of a name that is absent. */
  nothing: unknown
  /** Writes something of the host's own. */
  write(store: Store, options?: WriteOptions, handle?: WriteOptions): void
  read(store: Store): unknown
  extend(store: Store, until: Until): void
  expire(store: Store): Until | null
}

export const sorts: Sort[] = [
  {
    kind: 'counter',
    nothing: 0,
    write: (store, options, handle) => store.counter('n', handle).increment(1, options),
    read: (store) => store.counter('n').value,
    extend: (store, until) => store.counter('n').extend(until),
    expire: (store) => store.counter('n').expire
  },
  {
    kind: 'counter:bigint',
    nothing: 0n,
    write: (store, options, handle) => store.counter('n', bigint, handle).increment(1n, options),
    read: (store) => store.counter('n', bigint).value,
    extend: (store, until) => store.counter('n', bigint).extend(until),
    expire: (store) => store.counter('n', bigint).expire
  },
  {
    kind: 'register',
    nothing: undefined,
    write: (store, options, handle) => store.register('n', handle).write(store.host, options),
    read: (store) => store.register('n').value,
    extend: (store, until) => store.register('n').extend(until),
    expire: (store) => store.register('n').expire
  },
  {
    kind: 'set',
    nothing: '',
    write: (store, options, handle) => store.set('n', handle).add(store.host, options),
    read: (store) => store.set('n').values().sort().join(),
    extend: (store, until) => store.set('n').extend(until),
    expire: (store) => store.set('n').expire
  }
]

/** A change of 5 comes that was under way while its name was dropped, and made anew with 1. `until` is when the name had ended. */
export function madeAnew(hasStart = true): { clock: Clock; store: Store; hand: FakePeer; until: number } {
  const clock = new Clock()
  const store = mortal(clock, 'store')
  const hand = new FakePeer(store.createStream()).hello('a')
  const until = clock.date() + lifeMs
  goTo(clock, until + newMs)
  store.counter('n').increment(1, hasStart ? { expire: clock.date() + lifeMs } : {})
  store.counter('n').extend(clock.date() + lifeMs)
  hand.say({ s: [1, 'a~1'], k: 'counter', q: [1], n: ['n'], c: [5], e: [until] })
  clock.run(100)
  return { clock, store, hand, until }
}

/** A peer whose clock is ahead makes a counter anew with 5 and no expiry, while the old one still rests here. Returns its value. */
export function valueMadeAnewEarly(): number {
  const clock = new Clock()
  const [behind, ahead] = [mortal(clock, 'behind'), mortal(clock, 'ahead', { now: () => clock.date() + skewMsMax / 2 })]
  link(behind, ahead)
  const until = clock.date() + lifeMs
  behind.counter('n').increment(1, { expire: until })
  goTo(clock, until + newMs - skewMsMax / 4)
  ahead.counter('n').increment(5)
  clock.run(100)
  return behind.counter('n').value
}
