/**
 * Compares random set operations at three hosts with a model that has no cells. In the model, an
 * element is present if it has an add that no remove had seen.
 */
import * as fc from 'fast-check'
import test from 'tape'
import { link, type Limits, type Store } from '../../../../index.js'
import { addedOf } from '../../../../lib/protocol/kinds/set-body.js'
import { unpackSeqs } from '../../../../lib/protocol/kinds/set-reach.js'
import { Clock } from '../../../support/clock.js'
import { holds } from '../../../support/property.js'
import { seedsOf } from '../../../sim/seeds.js'
import { storeAt } from '../../../support/stores.js'
import { values } from './sets.js'

/**
 * The model: the state of an element depends on its adds, and on which of them a remove had seen.
 */
class Model {
  /** The adds of all hosts, by element. */
  readonly adds = new Map<string, Set<string>>()
  readonly removed = new Set<string>()

  elements(): string[] {
    return [...this.adds].filter(([, adds]) => [...adds].some((add) => !this.removed.has(add))).map(([element]) => element).sort()
  }
}

/** A store, and the adds that it has received or made. The event `change` would leave out the repeated ones. */
class Replica {
  readonly heard = new Map<string, Set<string>>()

  constructor(readonly store: Store, private readonly model: Model) {
    store['core'].attach({
      change: ({ author, part, body }) => {
        const add = addedOf(body)
        if (add === 0 || part === '') return
        for (const adds of [this.heard, model.adds])
          adds.set(part.slice(1), (adds.get(part.slice(1)) ?? new Set()).add(`${author.id} ${add}`))
      }
    })
  }

  /** A repeated add replaces the earlier ones of its author, so a host that has seen it removes those too. */
  remove(elements: Iterable<string>): void {
    for (const element of elements) {
      const heard = [...this.heard.get(element) ?? []].map((add) => add.split(' '))
      for (const add of this.model.adds.get(element) ?? []) {
        const [author, seq] = add.split(' ')
        if (heard.some(([by, upto]) => by === author && Number(seq) <= Number(upto))) this.model.removed.add(add)
      }
    }
  }
}

type Body = [
  added: number,
  removed: Record<string, number>,
  seen?: Record<string, number[]>,
  from?: 0,
  spared?: Record<string, string>
]

/** Computes the elements of a set from all its cells, as the protocol specifies. */
function fromScratch(store: Store): string[] {
  const cells = (store.explain('s')[0]?.cells ?? []).map((cell) => ({ ...cell, body: cell.body as unknown as Body }))
  const isOut = (part: string, by: string, add: number): boolean =>
    cells.some(({ part: at, body: [, removed, above, , spared] }) => {
      const isSpared = unpackSeqs(spared?.[by])?.includes(add) === true
      return (at === part || at === '') && (((removed[by] ?? 0) >= add && !isSpared) || above?.[by]?.includes(add) === true)
    })
  const standing = cells.filter(({ part, author: by, body: [add] }) => part !== '' && add > 0 && !isOut(part, by, add))
  return [...new Set(standing.map(({ part }) => part.slice(1)))].sort()
}

type Step = {
  what: 'add' | 'delete' | 'clear' | 'compact' | 'cut' | 'heal' | 'pass' | 'restart'
  host: number
  element: string
  ms: number
}

const step: fc.Arbitrary<Step> = fc.record({
  what: fc.oneof(
    { weight: 6, arbitrary: fc.constant('add' as const) },
    { weight: 4, arbitrary: fc.constant('delete' as const) },
    { weight: 1, arbitrary: fc.constantFrom('clear' as const, 'restart' as const) },
    { weight: 3, arbitrary: fc.constant('compact' as const) },
    { weight: 4, arbitrary: fc.constant('pass' as const) },
    { weight: 2, arbitrary: fc.constantFrom('cut' as const, 'heal' as const) }
  ),
  host: fc.nat(2),
  element: fc.constantFrom('w', 'x', 'y', 'z'),
  ms: fc.constantFrom(0, 1, 20, 60, 500)
})

/** Three hosts, any two of which may be linked. */
class Network {
  readonly model = new Model()
  readonly faults: string[] = []
  private readonly clock = new Clock()
  private readonly replicas: Replica[]
  private readonly cuts = new Map<string, () => void>()
  private chance = 1

  constructor(private readonly pairs: [number, number][], private readonly limits: Partial<Limits>) {
    this.replicas = [0, 1, 2].map((i) => this.replica(i))
    this.heal()
  }

  do({ what, host: i, element, ms }: Step): void {
    const replica = this.replicas[i] as Replica
    const set = replica.store.set('s')
    if (what === 'add') set.add(element)
    else if (what === 'delete') this.delete(replica, element)
    else if (what === 'clear') {
      replica.remove(replica.heard.keys())
      set.clear()
    } else if (what === 'compact') set.compact()
    else if (what === 'cut') this.cut(i)
    else if (what === 'heal') this.heal()
    else if (what === 'restart') this.restart(i)
    this.clock.run(ms)
    this.look()
  }

  /** Links all hosts and lets them sync. Each must then hold the elements of the model. */
  end(): void {
    this.heal()
    this.clock.run(3_000)
    this.look()
    const expected = this.model.elements().join()
    for (const { store } of this.replicas) {
      if (values(store).join() !== expected) this.faults.push(`${store.host} holds ${values(store).join()}, not ${expected}`)
    }
  }

  private delete(replica: Replica, element: string): void {
    const was = replica.store.set('s').has(element)
    if (was) replica.remove([element])
    if (replica.store.set('s').delete(element) !== was) this.faults.push(`a delete of ${element} did not say whether it was in`)
  }

  /** Checks that each host reads the elements that its cells define. */
  private look(): void {
    for (const { store } of this.replicas) {
      const set = store.set('s')
      const expected = fromScratch(store)
      if (
        values(store).join() !== expected.join() || set.size !== expected.length || !expected.every((element) => set.has(element))
      ) {
        this.faults.push(`${store.host} reads ${values(store).join()} where its cells say ${expected.join()}`)
      }
    }
  }

  private replica(i: number): Replica {
    const random = (): number => {
      this.chance = (this.chance * 16_807) % 2_147_483_647
      return this.chance / 2_147_483_647
    }
    const store = storeAt(this.clock, `h${i}`, { random, limits: this.limits })
    store.on('disconnect', (_, error) => {
      if (error !== null) this.faults.push(String(error))
    })
    return new Replica(store, this.model)
  }

  private heal(): void {
    for (const [a, b] of this.pairs) {
      const [left, right] = [this.replicas[a] as Replica, this.replicas[b] as Replica]
      if (!this.cuts.has(`${a} ${b}`)) this.cuts.set(`${a} ${b}`, link(left.store, right.store))
    }
  }

  private cut(i: number): void {
    for (const [pair, cut] of this.cuts) {
      if (!pair.split(' ').includes(String(i))) continue
      cut()
      this.cuts.delete(pair)
    }
  }

  /** Starts a new life, once other hosts hold the writes of the last one. */
  private restart(i: number): void {
    this.heal()
    this.clock.run(3_000)
    void (this.replicas[i] as Replica).store.close()
    this.clock.run(100)
    this.cut(i)
    this.replicas[i] = this.replica(i)
    this.heal()
  }
}

test('matches the cells at each host, and the model at all three, after random operations, partitions and new lives', async (t) => {
  const shapes: [string, [number, number][], Partial<Limits>][] = [
    ['in a row', [[0, 1], [1, 2]], {}],
    ['in a ring', [[0, 1], [1, 2], [0, 2]], {}],
    ['in small frames, with few ranges', [[0, 1], [1, 2]], { batchBytes: 60, rangesMax: 2 }]
  ]
  for (const [shape, pairs, limits] of shapes) {
    await holds(
      t,
      shape,
      fc.property(fc.array(step, { maxLength: 80, size: 'max' }), (steps) => {
        const network = new Network(pairs, limits)
        for (const one of steps) network.do(one)
        network.end()
        if (network.faults.length > 0) throw new Error(network.faults.slice(0, 3).join('; '))
      }),
      seedsOf(300).length
    )
  }
})
