/**
 * Plays one random history in which rows of a long list expire while the clock jumps both ways.
 *
 * Lists, views, counts and queries must equal a model that knows only the writes and the clock. The model never
 * reads the store, because a stale list would agree with its stale views.
 */
import assert from 'node:assert/strict'
import type { Store } from '../../../index.js'
import { records, type Records } from '../../../addons/entries/records.js'
import { Chance } from '../../../addons/sim/chance.js'
import { Clock } from '../../support/clock.js'
import { storeAt } from '../../support/stores.js'
import { idOf, longRows, runTurn, whileWorkWaits } from './lists.js'

type Fields = { room: string; author: string }
type ModelRow = Fields & { id: string; expireAt: number }
type Handle<Value> = { value: Value; subscribe(listener: () => void): unknown }
type Watch = { title: string; heard: unknown; read(): unknown; expect(rows: ModelRow[]): unknown }

/** The clock moves in whole steps, and rows expire between two steps. All checks together take less than half a step. */
const stepMs = 20_000
/** The clock stays within so many steps, so the store drops no row, and an earlier time revives it. */
const stepsMax = 20
/** How long after a read all handles must be right. */
const lateMsMax = 100

export function playExpiryHistory(seed: number): Promise<void> {
  return new ExpiryHistory(new Chance(seed)).play()
}

class ExpiryHistory {
  readonly #clock = new Clock()
  readonly #store: Store
  readonly #rows: ModelRow[] = []
  readonly #watches: Watch[] = []
  #aheadMs = 0

  constructor(private readonly chance: Chance) {
    this.#store = storeAt(this.#clock, 'ann', { now: () => this.#now, random: () => chance.next() })
  }

  async play(): Promise<void> {
    const { chance } = this
    const expired: string[] = []
    this.#store.on('expire', ({ name }) => expired.push(name))
    for (let i = 0; i < longRows + 300; i += 1) this.#insert(0.1)
    if (chance.odds(0.3)) this.#jump()
    for (let round = 0; round < 4; round += 1) {
      for (let count = chance.whole(1, 3); count > 0; count -= 1) this.#watch()
      if (chance.odds(0.5)) this.#jump()
      for (let count = chance.whole(1, 10); count > 0; count -= 1) await this.#act()
      this.#check()
    }
    this.#aheadMs = (stepsMax + 1) * stepMs
    this.#check()
    const mortal = this.#rows.filter(({ expireAt }) => expireAt < Infinity)
    assert.deepEqual(expired.sort(), mortal.map(nameOf), 'each row emits one expire')
  }

  get #now(): number {
    return this.#clock.date() + this.#aheadMs
  }

  get #list(): Records<Fields> {
    return records<Fields>(this.#store, 'post/')
  }

  async #act(): Promise<void> {
    const what = this.chance.whole(0, 11)
    if (what < 3) this.#jump()
    else if (what < 5) this.#watch()
    else if (what === 5) this.chance.pick(this.#watches).read()
    else if (what === 6) this.#insert(1)
    else if (what === 7) this.#edit()
    else if (what === 8) await runTurn(this.#clock)
    else if (what === 9) await whileWorkWaits(this.#clock, () => this.#clock.run(10))
    else this.#finishWork()
  }

  /** Finishes the builds before any timer rings, as on a busy machine, and reads all handles. */
  #finishWork(): void {
    this.#clock.settle()
    for (const watch of this.#watches) watch.read()
  }

  #jump(): void {
    this.#aheadMs = this.chance.whole(0, stepsMax) * stepMs
  }

  #key(): string {
    return `k${this.chance.whole(0, 40)}`
  }

  #insert(expiryOdds: number): void {
    const step = this.chance.odds(expiryOdds) ? this.chance.whole(this.#aheadMs / stepMs, stepsMax) : Infinity
    const fields = { room: this.#key(), author: this.#key() }
    const row = { ...fields, id: idOf(this.#rows.length), expireAt: this.#clock.epoch + (step + 0.5) * stepMs }
    this.#rows.push(row)
    this.#store.register(nameOf(row)).write(fields, step < Infinity ? { expire: row.expireAt } : {})
  }

  #edit(): void {
    const row = this.chance.pick(this.#rows.filter(({ expireAt }) => expireAt === Infinity))
    row.room = this.#key()
    this.#list.update(row.id, { room: row.room })
  }

  #watch(): void {
    const { chance } = this
    const what = chance.pick(['list', 'query', 'view', 'view', 'view', 'window', 'count'])
    if (what === 'list') return this.#follow(what, this.#list, idsOf, idsOf)
    if (what === 'query') {
      const query = this.#store.query({ prefix: 'post/', limit: 100 })
      const isRow = (name: string): boolean => !name.includes('.')
      const show = ({ rows }: typeof query.value): string[] => rows.map(({ name }) => name).filter(isRow).slice(0, 50)
      return this.#follow(what, query, show, (rows) => rows.slice(0, 50).map(nameOf))
    }
    const [field, key] = [chance.pick(['room', 'room', 'author'] as const), this.#key()]
    const [view, title] = [this.#list.where(field, key), `${what} of ${field} ${key}`]
    const filter = (rows: ModelRow[]): string[] => idsOf(rows.filter((row) => row[field] === key))
    if (what === 'view') this.#follow(title, view, idsOf, filter)
    else if (what === 'window') this.#follow(title, view.newest(20), idsOf, (rows) => filter(rows).reverse().slice(0, 20))
    else this.#follow(title, view.count, (count) => count, (rows) => filter(rows).length)
  }

  #follow<Value>(title: string, handle: Handle<Value>, show: (value: Value) => unknown, expect: Watch['expect']): void {
    const read = (): unknown => show(handle.value)
    const watch: Watch = { title, heard: undefined, read, expect }
    handle.subscribe(() => watch.heard = read())
    watch.heard = read()
    this.#watches.push(watch)
  }

  /** A read of any one handle must be enough for the store to notice a jump. */
  #check(): void {
    this.chance.pick(this.#watches).read()
    this.#clock.run(lateMsMax)
    const rows = this.#rows.filter(({ expireAt }) => this.#now < expireAt)
    for (const watch of this.#watches) {
      assert.deepEqual(watch.heard, watch.expect(rows), `the subscriber of the ${watch.title}`)
      assert.deepEqual(watch.read(), watch.heard, `the ${watch.title}`)
    }
  }
}

function nameOf({ id }: ModelRow): string {
  return `post/${id}`
}

function idsOf(rows: readonly { id: string }[]): string[] {
  return rows.map(({ id }) => id)
}
