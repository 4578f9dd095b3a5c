/**
 * Plays one random history in which readers of `changes`, fast and slow, must arrive at the `value` of their handles.
 */
import assert from 'node:assert/strict'
import { setImmediate as turn } from 'node:timers/promises'
import { z } from 'zod'
import { link, type Store } from '../../../index.js'
import { records, type LiveRows, type Row } from '../../../addons/entries/records.js'
import { Chance } from '../../../addons/sim/chance.js'
import { ann, bob, hostOf, type Host } from '../signed/hosts.js'
import { Clock } from '../../support/clock.js'
import { storeAt } from '../../support/stores.js'
import { fill, longRows } from './lists.js'
import type { Mode } from './view-history.js'

/** The rank 9 makes a row invalid. */
const Item = z.object({ tags: z.array(z.string()).default([]), rank: z.number().max(8).default(0) })

type Fields = z.infer<typeof Item>

/** Reads as many changes as it is allowed to, and keeps a copy of the rows. */
class Reader {
  readonly copy = new Map<string, Row<Fields>>()
  readonly abort = new AbortController()
  readonly done: Promise<void>
  taken = 0
  #allowed = 0
  #resume = (): void => {}

  constructor(readonly rows: LiveRows<Fields>) {
    this.done = this.#read()
  }

  allow(count: number): void {
    this.#allowed = count
    this.#resume()
  }

  async #read(): Promise<void> {
    for await (const { id, row, previous } of this.rows.changes({ signal: this.abort.signal })) {
      assert.equal(previous, this.copy.get(id), 'previous is not the last row that was given')
      assert(row !== previous && (row?.id ?? id) === id, 'a change is none')
      if (row === undefined) this.copy.delete(id)
      else this.copy.set(id, row)
      this.taken += 1
      while (this.#allowed <= 0) await new Promise<void>((resolve) => this.#resume = resolve)
      this.#allowed -= 1
    }
  }
}

export async function playChangeHistory(mode: Mode, seed: number): Promise<void> {
  await new ChangeHistory(mode, new Chance(seed)).play()
}

class ChangeHistory {
  readonly #clock = new Clock()
  readonly #prefix: `${string}/`
  readonly #near: Store
  readonly #far: Store
  readonly #readers: Reader[] = []

  constructor(private readonly mode: Mode, private readonly chance: Chance) {
    const options = { random: () => chance.next() }
    const open = (person: typeof ann, device: string): Store =>
      mode === 'plain list'
        ? storeAt(this.#clock, device, options)
        : hostOf(this.#clock, person, { ...options, device, follow: [ann, bob] })
    this.#prefix = mode === 'list of one author' ? `${ann.id}/item/` : 'item/'
    this.#near = open(ann, 'near')
    this.#far = open(mode === 'timeline' ? bob : ann, 'far')
  }

  async play(): Promise<void> {
    const { chance } = this
    const count = chance.pick([0, 5, 80, longRows])
    fill(this.#near, this.mode === 'plain list' ? 'item/' : `${ann.id}/item/`, count, () => this.#fields())
    for (let step = 0; step < 50; step += 1) {
      if (step < 2 || chance.odds(0.2)) this.#readers.push(new Reader(this.#pickHandle()))
      if (chance.odds(0.2)) this.#meet()
      if (this.mode === 'timeline' && chance.odds(0.15)) (this.#near as Host).me[chance.pick(followCalls)](bob.id)
      const store = chance.pick([this.#near, this.#far])
      for (let calls = step === 0 ? 0 : chance.pick([0, 1, 1, 3, 40]); calls > 0; calls -= 1) this.#write(store)
      for (const reader of this.#readers) reader.allow(chance.pick([0, 0, 1, 5, Infinity]))
      this.#clock.run(chance.pick([0, 0, 500]))
      await turn()
      if (chance.odds(0.2)) await this.#check()
    }
    this.#meet()
    const closed = this.#near.close().catch(() => {})
    await this.#check()
    this.#clock.run(120_000)
    await Promise.all([closed, ...this.#readers.map(({ done }) => done)])
  }

  #meet(): void {
    const unlink = link(this.#near, this.#far)
    this.#clock.run(300)
    unlink()
  }

  #fields(): Fields {
    const { chance } = this
    const tags = Array.from({ length: chance.whole(0, 2) }, () => chance.pick(['a', 'b', 'c', 'c', 'c', 'c']))
    return { tags: chance.odds(0.02) ? ['rare'] : tags, rank: chance.pick([0, 1, 1, 2, 9]) }
  }

  #write(store: Store): void {
    const { chance } = this
    const list = records(store, this.#prefix)
    const ids = list.newest(30).value.filter(({ $by }) => $by === undefined || store.host.startsWith($by)).map(({ id }) => id)
    const what = ids.length === 0 ? 0 : chance.whole(0, 9)
    const before = this.mode !== 'timeline' && ids.length > 0 && chance.odds(0.5) ? chance.pick(ids) : null
    const expire = chance.odds(0.2) ? store.now() + chance.whole(500, 3_000) : undefined
    if (what < 3) list.insert(this.#fields(), { before, expire })
    else if (what < 6) list.update(chance.pick(ids), this.#fields())
    else if (what < 8 && this.mode !== 'timeline') list.move(chance.pick(ids), { before })
    else list.delete(chance.pick(ids))
  }

  #pickHandle(): LiveRows<Fields> {
    const { chance } = this
    const list = records(this.#near, this.#prefix, Item)
    const ids = ['unknown', ...this.#readers.flatMap(({ copy }) => [...copy.keys()].slice(-3))]
    const rows = chance.pick([
      () => list,
      () => list.where('tags', chance.pick(['a', 'rare', null])),
      () => list.where('rank', 1),
      () => list.where('id', chance.pick(ids))
    ])()
    return chance.odds(0.4) ? rows.newest(chance.pick([0, 1, 3, 20])) : rows
  }

  /** Reads `value` only when the readers are idle, because a read could make up for a wake that was missed. */
  async #check(): Promise<void> {
    for (const reader of this.#readers) reader.allow(Infinity)
    for (let idle = 0, taken = 0; idle < 30; idle += 1) {
      this.#clock.run(0)
      await turn()
      const now = this.#readers.reduce((sum, reader) => sum + reader.taken, 0)
      if (now > taken) [idle, taken] = [0, now]
    }
    for (const { rows: { value }, copy } of this.#readers) {
      assert.equal(copy.size, value.length, 'a copy has other rows than the value')
      assert(value.every((row) => copy.get(row.id) === row), 'a copy has an old row')
    }
  }
}

const followCalls = ['block', 'follow'] as const
