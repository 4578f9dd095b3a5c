/**
 * Plays one random history in which views, windows and single rows must equal a plain filter.
 *
 * Two hosts write, and meet now and then. Views open at any time, also while their index is built.
 */
import assert from 'node:assert/strict'
import { z } from 'zod'
import { link, type Store } from '../../../index.js'
import { hiddenIdentitiesOf } from '../../../lib/host/core/hidden-identities.js'
import { records, type Records, type Row } from '../../../addons/entries/records.js'
import { Chance } from '../../../addons/sim/chance.js'
import { ann, bob, carl, hostOf } from '../signed/hosts.js'
import { Clock } from '../../support/clock.js'
import { storeAt } from '../../support/stores.js'

export type Mode = 'plain list' | 'timeline' | 'list of one author'

const Key = z.union([z.string(), z.number(), z.boolean(), z.null()])
const schemaOf = () => z.object({ tag: z.union([Key, z.array(Key)]).optional(), rank: z.number().max(8).default(0) })
const Item = schemaOf()

type Fields = z.infer<typeof Item>
type Rows = readonly Row<Fields>[]

const keys = ['a', 'b', '1', 1, 0, true, null]

/** Rows with so much text make the build of an index pause. */
const padding = 'x'.repeat(16_000)

/** A subscriber: what it read at its last call, and what it should have read. */
type Watch = { heard: unknown; read(): unknown; expect(rows: Rows): unknown; stop(): void }

export function playViewHistory(mode: Mode, seed: number): void {
  new ViewHistory(mode, new Chance(seed)).play()
}

export function matches(value: unknown, key: unknown): boolean {
  if (!Array.isArray(value)) return (value ?? null) === key
  return value.length === 0 ? key === null : value.includes(key)
}

class ViewHistory {
  readonly #clock = new Clock()
  readonly #prefix: `${string}/`
  readonly #reader: Store
  readonly #other: Store
  readonly #watches: Watch[] = []
  readonly #errors: unknown[] = []
  #isOtherHidden = false

  constructor(private readonly mode: Mode, private readonly chance: Chance) {
    this.#prefix = mode === 'list of one author' ? `${ann.id}/item/` : 'item/'
    this.#reader = this.#createStore(ann, 'reader')
    this.#other = this.#createStore(mode === 'timeline' ? bob : ann, 'other')
  }

  play(): void {
    const { chance } = this
    for (let count = chance.pick([0, 5, 80]); count > 0; count -= 1)
      records(this.#other, 'item/').insert({ ...this.#fields(), padding })
    this.#meet(this.#other, this.#reader)
    for (let step = 0; step < 60; step += 1) {
      if (chance.odds(0.3)) this.#watch()
      if (chance.odds(0.05)) this.#watches.shift()?.stop()
      if (chance.odds(0.15)) this.#meet(this.#other, this.#reader)
      if (this.mode === 'timeline' && chance.odds(0.1)) this.#toggleHidden()
      const store = chance.pick([this.#reader, this.#other])
      for (let calls = chance.pick([1, 1, 1, 3, 3, 40]); calls > 0; calls -= 1) this.#write(store)
      if (chance.odds(0.5)) this.#checkHeard()
    }
    this.#checkHeard()
    this.#checkScan()
    assert.deepEqual(this.#errors, [])
  }

  #createStore(person: typeof ann, name: string): Store {
    const options = { random: () => this.chance.next() }
    const store = this.mode === 'plain list'
      ? storeAt(this.#clock, name, options)
      : hostOf(this.#clock, person, { ...options, device: name })
    return store.on('error', (error) => this.#errors.push(error))
  }

  #meet(one: Store, other: Store): void {
    const unlink = link(one, other)
    this.#clock.run(300)
    unlink()
  }

  #toggleHidden(): void {
    this.#isOtherHidden = !this.#isOtherHidden
    hiddenIdentitiesOf(this.#reader.core).replace(this.#isOtherHidden ? [bob.id] : [])
  }

  /** The rank 9 makes a row invalid. */
  #fields() {
    const { chance } = this
    const tags = Array.from({ length: chance.whole(0, 3) }, () => chance.pick(keys))
    return { tag: chance.pick([undefined, tags, chance.pick(keys), chance.pick(keys)]), rank: chance.pick([0, 1, 1, 2, 9]) }
  }

  #write(store: Store): void {
    const { chance } = this
    const list = records(store, this.#prefix)
    const ids = list.value.filter(({ $by }) => $by === undefined || store.host.startsWith($by)).map(({ id }) => id)
    const what = ids.length === 0 ? 0 : chance.whole(0, 9)
    const before = this.mode !== 'timeline' && ids.length > 0 && chance.odds(0.5) ? chance.pick(ids) : null
    const expire = chance.odds(0.1) ? store.now() + chance.whole(1_000, 3_000) : undefined
    if (what < 3) list.insert(this.#fields(), { before, expire })
    else if (what < 6) list.update(chance.pick(ids), this.#fields())
    else if (what < 8 && this.mode !== 'timeline') list.move(chance.pick(ids), { before })
    else list.delete(chance.pick(ids))
  }

  /** Reads all rows anew, because the list has not seen this schema. */
  #allAt(store: Store): Rows {
    return records(store, this.#prefix, schemaOf()).value
  }

  #watch(): void {
    const [handle, expect] = this.#pickHandle(records(this.#reader, this.#prefix, Item))
    const read = (): unknown => handle.value
    const watch: Watch = { heard: read(), read, expect, stop: handle.subscribe(() => watch.heard = read()) }
    this.#watches.push(watch)
    // While the index is built, a window is the start of its final value.
    const { heard } = watch
    if (!Array.isArray(heard) || heard.length === 0) return
    assert.deepEqual(heard, (expect(this.#allAt(this.#reader)) as Rows).slice(0, heard.length), 'a window does not begin right')
  }

  #pickHandle(
    list: Records<Fields, unknown>
  ): [{ value: unknown; subscribe(listener: () => void): () => void }, (rows: Rows) => unknown] {
    const { chance } = this
    const size = chance.pick([0, 1, 3, 20])
    const what = chance.whole(0, 9)
    if (what === 0) return [list, (rows) => rows]
    if (what === 1) return [list.newest(size), (rows) => rows.toReversed().slice(0, size)]
    const id = chance.pick([{ id: 'unknown' }, ...list.newest(5).value]).id
    if (what === 2) return [list.row(id), (rows) => rows.find((row) => row.id === id)]
    const field = chance.pick(['tag', 'tag', 'tag', 'rank', '$by', 'id'] as const)
    const key = field === 'id' ? id : chance.pick(field === '$by' ? [ann.id, bob.id, null] : keys)
    const view = list.where(field, key)
    const filter = (rows: Rows): Rows => rows.filter((row) => matches(row[field], key))
    if (what === 3) return [view, filter]
    if (what < 6) return [view.count, (rows) => filter(rows).length]
    return [view.newest(size), (rows) => filter(rows).toReversed().slice(0, size)]
  }

  #checkHeard(): void {
    this.#clock.run(this.chance.pick([50, 500]))
    const rows = this.#allAt(this.#reader)
    if (this.#isOtherHidden) assert(rows.every(({ $by }) => $by !== bob.id), 'a hidden row shows')
    for (const watch of this.#watches) {
      assert.equal(JSON.stringify(watch.heard), JSON.stringify(watch.expect(rows)), 'a subscriber differs from the filter')
      assert.equal(watch.read(), watch.heard, 'an unchanged value is a new object')
    }
  }

  /** A host that gets all rows before it opens the list finds them by its scan. */
  #checkScan(): void {
    const late = this.#createStore(carl, 'late')
    this.#clock.run(5_000)
    this.#meet(this.#reader, late)
    if (this.#isOtherHidden) hiddenIdentitiesOf(late.core).replace([bob.id])
    assert.deepEqual(this.#allAt(late), this.#allAt(this.#reader), 'a scan finds other rows')
  }
}
