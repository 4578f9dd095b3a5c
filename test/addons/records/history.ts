/**
 * Plays one random history: three devices edit a list through a pub, with cuts, restarts and wrong clocks.
 *
 * The oracle knows only the calls, and what each caller saw.
 */
import assert from 'node:assert/strict'
import * as v from 'valibot'
import { z } from 'zod'
import type { Store, StoreOptions } from '../../../index.js'
import { records, type Records, type Row, type StandardSchema } from '../../../addons/entries/records.js'
import { idDigits } from '../../../addons/records/format.js'
import { Chance } from '../../../addons/sim/chance.js'
import { Shelf } from '../../../addons/sim/journal.js'
import { Club } from '../private/groups.js'
import { Process } from '../rooms/world/process.js'
import { Wire } from '../rooms/world/wire.js'
import { ann, bob, hostOf } from '../signed/hosts.js'
import { doneIn } from '../../support/clock.js'
import { storeAt } from '../../support/stores.js'
import { thrown } from '../../support/thrown.js'
import { cellsOf } from './lists.js'

/** In a signed history, all devices have one identity. Each clock jumps among `skewsMs`. */
export type Setting = { mode: 'plain' | 'group' | 'signed'; skewsMs: number[]; settleMs?: number }

type Field = 'a' | 'b' | 'c'
type Fields = { [F in Field]?: string | undefined }
type App = { name: string; fields: Field[]; schema?: StandardSchema<Fields> }

/** Each value of a row begins with its tag. `allowed` has the values that no caller has seen and replaced. */
type Truth = { tag: string; isDeleted: boolean; allowed: Record<Field, Set<string | undefined>> }

type Device = App & { shelf: Shelf; skewMs: number; goneIds: Set<string> }
type Running = { device: Device; store: Store; list: Records<Fields>; heard: readonly Row<Fields>[]; wire?: Wire }

const apps: App[] = [
  { name: 'newer', fields: ['a', 'b', 'c'], schema: z.object({ a: z.string(), b: z.string(), c: z.string().optional() }) },
  { name: 'older', fields: ['a', 'b'], schema: v.object({ a: v.string(), b: v.string() }) },
  { name: 'untyped', fields: ['a', 'b', 'c'] }
]

const idsOf = (rows: readonly Row<Fields>[]): string[] => rows.map(({ id }) => id)

/** No such text merely extends another, so each edit replaces something. */
const textOf = (tag: string, count: number): string => `${tag}${count},${count}`

/** Rejects with the first broken promise. */
export async function playHistory(setting: Setting, seed: number): Promise<void> {
  await new History(setting, await Club.open(), new Chance(seed)).play()
}

class History {
  readonly #truths = new Map<string, Truth>()
  readonly #errors: unknown[] = []
  readonly #pub: Store
  #count = 0

  constructor(private readonly setting: Setting, private readonly club: Club, private readonly chance: Chance) {
    this.#pub = this.#createStore('pub', {})
  }

  async play(): Promise<void> {
    const { chance, club: { clock } } = this
    const hosts = apps.map((app) => this.#install(app))
    for (let step = 0; step < 60; step += 1) {
      const host = chance.pick(hosts)
      if (chance.odds(0.55)) { for (let calls = chance.pick([1, 1, 1, 12]); calls > 0; calls -= 1) this.#call(host) }
      else if (chance.odds(0.1)) hosts[hosts.indexOf(host)] = await this.#restart(host)
      else if (chance.odds(0.25)) host.device.skewMs = chance.pick(this.setting.skewsMs)
      else if (host.wire?.isUp === true) host.wire.cut()
      else this.#connect(host)
      clock.run(chance.whole(0, 400))
    }
    for (const host of hosts) host.device.skewMs = 0
    for (const host of hosts) this.#connect(host)
    clock.run(this.setting.settleMs ?? 30_000)
    const late = this.#install({ name: 'late', fields: ['a', 'b', 'c'] })
    this.#connect(late)
    clock.run(30_000)
    if (this.#errors.length > 0) throw this.#errors[0]
    for (const host of [...hosts, late]) this.#checkEnd(host, late.heard)
  }

  #createStore(name: string, more: Partial<StoreOptions>): Store {
    const { club, setting: { mode } } = this
    // Short frames let a cut part a row from its edits, and let short catch-ups begin with the newest.
    const options = { ...more, random: () => this.chance.next(), limits: { batchBytes: 500 } }
    if (mode === 'plain') return storeAt(club.clock, name, options)
    if (mode === 'signed') return hostOf(club.clock, name === 'pub' ? bob : ann, { ...options, device: name, stamps: 'any' })
    return name === 'pub' ? club.pub(options) : club.member(name, options)
  }

  #install(app: App): Running {
    const shelf = new Shelf(this.chance, { durable: 'sync' })
    return this.#start({ ...app, shelf, skewMs: this.chance.pick(this.setting.skewsMs), goneIds: new Set() })
  }

  #start(device: Device): Running {
    const { clock } = this.club
    const now = (): number => clock.date() + device.skewMs
    const store = this.#createStore(device.name, { now, journal: device.shelf.open(clock), newestFirst: this.chance.odds(0.7) })
    const list = records(store, this.setting.mode === 'signed' ? `${ann.id}/row/` : 'row/', device.schema)
    const host = { device, store, list, heard: list.value }
    store.on(
      'error',
      (error) => error instanceof Error && !('code' in error && error.code === 'ERR_RESET') && this.#errors.push(error)
    )
    store.on('clock', () => {})
    list.subscribe(() => this.#hear(host))
    return host
  }

  async #restart({ wire, store, device, list }: Running): Promise<Running> {
    wire?.cut()
    const closed = store.close()
    while (!await doneIn(this.club.clock, 100, closed));
    const next = this.#start(device)
    assert.deepEqual(next.heard, list.value, 'a restart has changed the list')
    return next
  }

  #connect(host: Running): void {
    const { clock } = this.club
    const endOf = (store: Store) => ({ name: store.host, process: new Process(clock), stream: store.createStream() })
    host.wire?.cut()
    host.wire = new Wire(clock, endOf(host.store), endOf(this.#pub), { bytesPerMs: this.chance.pick([10, 1_000]) })
  }

  #hear(host: Running): void {
    const { list, heard, device: { goneIds } } = host
    const rows = new Map(list.value.map((row) => [row.id, row]))
    assert.equal(rows.size, list.value.length, 'a row shows twice')
    assert.equal(idsOf(list.newest(3).value).join(), idsOf(list.value.slice(-3)).reverse().join(), 'the window differs')
    for (const { id, a, b } of rows.values()) assert(a && b && !goneIds.has(id), 'half a row shows, or a deleted one')
    for (const old of heard) {
      const row = rows.get(old.id)
      assert(row !== undefined || this.#truthOf(old.id).isDeleted, 'a row has vanished')
      if (row === undefined) goneIds.add(old.id)
      assert(row === old || JSON.stringify(row) !== JSON.stringify(old), 'an unchanged row is a new object')
    }
    host.heard = list.value
  }

  /** Makes one call, and the same change to an array. */
  #call(host: Running): void {
    const { chance } = this
    const { list } = host
    const ids = idsOf(list.value)
    const what = ids.length === 0 ? 0 : chance.whole(0, 10)
    const id = ids.length === 0 ? '' : chance.pick(ids)
    const before = ids.length > 0 && chance.odds(0.5) ? chance.pick(ids) : null
    const put = (one: string): unknown => ids.splice(before === null ? ids.length : ids.indexOf(before), 0, one)
    if (what < 2) {
      const inserted = this.#insert(host, before)
      if (!ids.includes(inserted) && list.get(inserted) !== undefined) put(inserted)
    } else if (what < 6) this.#update(host, id)
    else if (what === 6) assert.equal(thrown(() => list.update(id, { a: 'refused', b: 'x'.repeat(1 << 17) })), 'ERR_OPTION')
    else if (what < 10) {
      list.move(id, { before })
      if (before !== id) ids.splice(ids.indexOf(id), 1).forEach(put)
    } else {
      this.#truthOf(id).isDeleted = true
      list.delete(id)
      ids.splice(ids.indexOf(id), 1)
    }
    assert.deepEqual(idsOf(host.heard), ids, 'a subscriber has not heard the order of an array')
  }

  #insert({ list }: Running, before: string | null): string {
    this.#count += 1
    const key = this.chance.odds(0.25) ? `key ${this.chance.whole(1, 4)}` : undefined
    const tag = `<${key ?? this.#count}>`
    const text = textOf(tag, 0)
    const { length } = list.value
    const id = list.insert({ a: text, b: text }, { before, key })
    const allowed = { a: new Set([text]), b: new Set([text]), c: new Set([undefined]) }
    if (!this.#truths.has(id)) this.#truths.set(id, { tag, isDeleted: false, allowed })
    // A move of a keyed row may have arrived before the row.
    if (key !== undefined && list.value.length > length) list.move(id, { before })
    return id
  }

  #update({ list, device }: Running, id: string): void {
    this.#count += 1
    const { tag, allowed } = this.#truthOf(id)
    const row = list.get(id)
    const field = this.chance.pick(device.fields)
    const value = field === 'c' && row?.c !== undefined && this.chance.odds(0.3) ? undefined : textOf(tag, this.#count)
    // Two removals look alike, so a caller may have seen only one of them.
    if (row?.[field] !== undefined) allowed[field].delete(row[field])
    allowed[field].add(value)
    list.update(id, { ...this.chance.odds(0.3) && row, [field]: value })
    assert.equal(list.get(id)?.[field], value, 'an edit does not show')
  }

  #checkEnd({ heard, device, store }: Running, final: readonly Row<Fields>[]): void {
    const keys = ['id', ...device.fields]
    const stored = JSON.stringify(cellsOf(store))
    assert.equal(JSON.stringify(heard, keys), JSON.stringify(final, keys), 'hosts differ')
    for (const [id, { tag, isDeleted, allowed }] of this.#truths) {
      const row = records(store, 'row/').get(id) as Fields | undefined
      assert.equal(row === undefined, isDeleted, 'a row is lost, or is back')
      if (row === undefined) assert(!stored.includes(tag), 'deleted text stays')
      else for (const field of device.fields) assert(allowed[field].has(row[field]), `an edit of ${id}.${field} is lost`)
      if (row !== undefined) this.#checkErased(store, id, row)
    }
  }

  /** Each host that has inserted the row has erased from it what edits have replaced. */
  #checkErased(store: Store, id: string, { a, b }: Fields): void {
    for (const cell of cellsOf(store).filter(({ name }) => name.endsWith(id.slice(0, idDigits)))) {
      const texts = JSON.stringify(cell).match(/<[^>]+>\d+,\d+/g) ?? []
      assert(texts.every((text) => text === a || text === b), 'replaced text stays')
    }
  }

  #truthOf(id: string): Truth {
    return this.#truths.get(id) as Truth
  }
}
