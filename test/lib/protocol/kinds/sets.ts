/**
 * Helps the tests of sets: creates chains of stores and fake peers, and records changes and
 * refusals.
 */
import { link, type ChangeView, type Store } from '../../../../index.js'
import { SetKind } from '../../../../lib/protocol/kinds/set.js'
import type { Clock } from '../../../support/clock.js'
import { FakePeer, storesAt } from '../../../support/stores.js'

export const max = Number.MAX_SAFE_INTEGER
export const kind = new SetKind({ removedBytesMax: 16_384, elementsMax: 100_000 })

export function values(store: Store, name = 's'): string[] {
  return store.set(name).values().sort()
}

export function cellsOf(...stores: Store[]): number[] {
  return stores.map((store) => store.statistics().cells)
}

/** Records all set changes that a store accepts from now on. */
export function kept(store: Store): ChangeView[] {
  const changes: ChangeView[] = []
  store.on('change', (change) => {
    if (change.kind === 'set') changes.push(change)
  })
  return changes
}

/** Records the refusals at a store: which host refused, and why. */
export function refusals(store: Store): string[] {
  const told: string[] = []
  store.on('refused', ({ code, count, by }) => {
    for (let i = 0; i < count; i += 1) told.push(`${code} by ${by}`)
  })
  return told
}

/** A chain of stores in sync, each linked to the next. */
export function chain<Hosts extends string[]>(clock: Clock, ...hosts: Hosts): { [I in keyof Hosts]: Store } {
  const stores = storesAt(clock, ...hosts)
  for (let i = 1; i < stores.length; i += 1) link(stores[i - 1] as Store, stores[i] as Store)
  clock.run(500)
  return stores
}

/** One change of a fake peer to the set `s`: seq, part and body. */
type Said = [seq: number, part: string, body: unknown]

/** A fake peer that has sent its hello and its version vector. */
export function fakePeer(store: Store, host = 'hand'): FakePeer {
  return new FakePeer(store.createStream()).hello(host).say({ a: {}, u: 0 })
}

/** One message with changes of one author. */
export function said(author: string, number: number, ...changes: Said[]): object {
  const steps = changes.map(([seq], i) => seq - (changes[i - 1]?.[0] ?? 0))
  return {
    s: [number, author],
    k: 'set',
    q: steps,
    n: changes.map(() => 's'),
    p: changes.map(([, part]) => part),
    c: changes.map(([, , body]) => body)
  }
}
