/**
 * Makes random writes in a group, and says which values may result. It knows only the calls.
 *
 * A write is *doubtful* if its host may have lost it in a crash or to a backup. It may then count
 * or not, but never twice.
 */
import type { Store } from '../../../../index.js'
import { bigint } from '../../../../lib/protocol/kinds/bigint.js'
import { distinct, expiringCounter, expiringRegister, slidingWindow } from '../../../../addons/entries/kinds.js'
import { hour, minute, type World } from '../../rooms/world.js'

type Write = { host: string; at: number; isDoubtful: boolean }

/** Something that one write has made, and that others may have ended or extended. */
type Fact = {
  label: string
  /** How often a store shows it: 0 or 1, unless something is wrong. */
  countIn(store: Store): number
  made: Write
  ends: Write[]
  /** Null for a fact that does not expire. The others expire soon, unless they are extended. */
  extensions: Write[] | null
}

const day = 24 * hour
const list = 'SECRET/list'

export class Model {
  readonly #facts: Fact[] = []
  readonly #writes: Write[] = []
  readonly #texts = new Set<unknown>([undefined])
  #digits = 0n

  constructor(private readonly world: World) {}

  /** Makes one random write. */
  write(store: Store): void {
    const made = { host: store.host, at: this.world.clock.now(), isDoubtful: false }
    this.#writes.push(made)
    const makers = [this.#count, this.#add, this.#add, this.#post, this.#countBriefly, this.#countForDays]
    this.world.chance.pick([...makers, this.#remove, this.#remove, this.#clear, this.#endOrExtend, this.#contend]).call(
      this,
      store,
      made
    )
  }

  /** Notes that a host may have lost its writes since an instant. */
  doubt(host: string, since: number): void {
    for (const write of this.#writes) if (write.host === host && write.at >= since) write.isDoubtful = true
  }

  /** What a store shows that no member has written. This must never happen. */
  inventedIn(store: Store): string[] {
    const labels = new Set(this.#facts.map(({ label }) => label))
    return [
      ...this.#facts.filter((fact) => ![0, 1].includes(fact.countIn(store))).map(({ label }) => `${label} is altered`),
      ...store.set(list).values().filter((element) => !labels.has(element)).map((element) => `${element} is invented`),
      ...this.#texts.has(store.register('SECRET/shared').value) ? [] : ['the shared register is invented']
    ]
  }

  /** What is wrong in a store that should hold all, once the short expiries are over. */
  faultsIn(store: Store): string[] {
    const isSure = ({ isDoubtful }: Write): boolean => !isDoubtful
    return this.#facts.flatMap(({ label, countIn, made, ends, extensions }) => {
      if (countIn(store) === 0) {
        return isSure(made) && ends.length === 0 && extensions?.some(isSure) !== false ? `${label} is lost` : []
      }
      return ends.some(isSure) || extensions?.length === 0 ? `${label} is back` : []
    }).concat(this.inventedIn(store))
  }

  /** All values, which must be equal at all members. */
  viewOf(store: Store): string {
    return JSON.stringify([
      store.names(),
      this.#facts.map((fact) => fact.countIn(store)),
      [store.register('SECRET/shared').value, store.use(expiringRegister, 'SECRET/topic').value],
      [store.set('SECRET/tags').values().sort(), store.counter('SECRET/score').value, store.use(distinct, 'SECRET/seen').value]
    ])
  }

  #make(made: Write, what: string, countIn: (store: Store, label: string) => number, more: Partial<Fact> = {}): string {
    const label = `SECRET/${what} ${this.#facts.length}`
    this.#facts.push({ label, countIn: (store) => countIn(store, label), made, ends: [], extensions: null, ...more })
    return label
  }

  /** Each increment has two bits of the sum to itself. */
  #count(store: Store, made: Write): void {
    const shift = 2n * this.#digits++
    this.#make(made, 'increment', (one) => Number(one.counter('SECRET/sum', bigint).value >> shift & 3n))
    store.counter('SECRET/sum', bigint).increment(1n << shift)
  }

  #add(store: Store, made: Write): void {
    store.set(list).add(this.#make(made, 'element', (one, label) => Number(one.set(list).has(label))))
  }

  #post(store: Store, made: Write): void {
    const countIn = (one: Store, label: string): number => [undefined, `${label} é`].indexOf(one.register(label).value as string)
    const label = this.#make(made, 'post', countIn)
    store.register(label).write(`${label} é`)
  }

  #countBriefly(store: Store, made: Write): void {
    const label = this.#make(made, 'brief', (one, name) => one.counter(name).value / 7, { extensions: [] })
    store.counter(label).increment(7, { expire: this.world.clock.date() + 5 * minute })
  }

  #countForDays(store: Store, made: Write): void {
    const { chance } = this.world
    const [isWindow, isShort] = [chance.odds(0.5), chance.odds(0.3)]
    const ms = isShort ? minute : 3 * day
    const valueIn = (one: Store, name: string): number =>
      (isWindow ? one.use(slidingWindow, name, { spanMs: ms }) : one.use(expiringCounter, name)).value
    const label = this.#make(made, isWindow ? 'window' : 'ttl', valueIn, { extensions: isShort ? [] : null })
    if (isWindow) store.use(slidingWindow, label, { spanMs: ms }).add()
    else store.use(expiringCounter, label).increment(1, { ttlMs: ms })
  }

  #seenBy(store: Store, pattern: RegExp): Fact[] {
    return this.#facts.filter((fact) => pattern.test(fact.label) && fact.countIn(store) === 1)
  }

  #remove(store: Store, write: Write): void {
    const fact = this.world.chance.pick(this.#seenBy(store, /element|post/)) as Fact | undefined
    if (fact === undefined) return
    if (fact.label.includes('post')) store.delete({ kind: 'register', name: fact.label })
    else store.set(list).delete(fact.label)
    fact.ends.push(write)
  }

  #clear(store: Store, write: Write): void {
    if (this.world.chance.odds(0.6)) return
    for (const fact of this.#seenBy(store, /element/)) fact.ends.push(write)
    if (this.world.chance.odds(0.5)) store.set(list).clear()
    else store.delete({ kind: 'set', name: list })
  }

  #endOrExtend(store: Store, write: Write): void {
    const { chance, clock } = this.world
    const fact = chance.pick(this.#seenBy(store, /brief/)) as Fact | undefined
    if (fact === undefined) return
    const isEnd = chance.odds(0.4)
    if (isEnd) store.delete({ kind: 'counter', name: fact.label })
    else store.counter(fact.label).extend(clock.date() + 3 * day)
    ;(isEnd ? fact.ends : fact.extensions)?.push(write)
  }

  /** Writes where members get in each other's way. The model knows only that all must agree. */
  #contend(store: Store): void {
    const { chance } = this.world
    const text = `SECRET ${this.#writes.length}`
    this.#texts.add(text)
    chance.pick<() => unknown>([
      () => store.register('SECRET/shared').write(text),
      () => store.delete({ kind: 'register', name: 'SECRET/shared' }),
      () => store.set('SECRET/tags')[chance.pick(['add', 'delete'] as const)](`SECRET ${chance.whole(1, 3)}`),
      () => store.counter('SECRET/score').increment(chance.whole(1, 9)),
      () => store.delete({ kind: 'counter', name: 'SECRET/score' }),
      () => store.use(distinct, 'SECRET/seen').add(text),
      () => store.use(expiringRegister, 'SECRET/topic').write(text, { ttlMs: 3 * day })
    ])()
  }
}
