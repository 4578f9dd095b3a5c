/**
 * Plays one random history in which the views of a long list must equal a plain filter while their index is built.
 *
 * A history has several visits. In each, the reader starts from its journal, mostly with an image, and
 * opens views of three fields. Meanwhile it and a peer insert, edit, move and delete rows, other rows expire
 * or are hidden, and the journal is compacted. Time passes one turn at a time, so that searches and the
 * build are caught half done.
 */
import assert from 'node:assert/strict'
import { createStore, link, type Store } from '../../../index.js'
import { hiddenIdentitiesOf } from '../../../lib/host/core/hidden-identities.js'
import { asStored, records, type FieldKey, type Records, type StandardSchema } from '../../../addons/entries/records.js'
import { Chance } from '../../../addons/sim/chance.js'
import { Machine } from '../journal/image/machine.js'
import { ann, bob, hostOf } from '../signed/hosts.js'
import { longRows, runTurn, whileWorkWaits } from './lists.js'
import { oddTexts } from './odd-rows.js'
import { matches } from './view-history.js'

type Fields = { tag?: FieldKey | FieldKey[] | undefined; former?: FieldKey | FieldKey[] | undefined; rank?: number }
type Handle = { value: unknown; valueSoFar: unknown; subscribe(listener: () => void): unknown; ready(): Promise<unknown> }
type Size = number | 'count' | 'all'
type Watch = { field: keyof Fields; key: FieldKey; size: Size; read(): unknown; heard: unknown }

/** Rejects some rows, renames a field, has a default, and changes the case. */
const converting: StandardSchema<Fields> = {
  '~standard': {
    validate(value) {
      const row = value as Fields
      const tag = row.tag ?? row.former ?? 'none'
      return row.rank === 9
        ? { issues: [{ message: 'rank' }] }
        : { value: { ...row, tag: typeof tag === 'string' ? tag.toLowerCase() : tag } }
    }
  }
}
const schemas = [undefined, undefined, converting, asStored(converting, ['tag'])]
/** Rows expire only at multiples of this, so that checks can avoid the moment before a list hears of it. */
const expiryStepMs = 1_000
const oddKeys = [...oddTexts, 'a', 'A', 'none', 'tag', '1', 1, 0, true, null]

/** Resolves with the number of answers that were checked before their index was complete. */
export async function playLongViewHistory(seed: number): Promise<number> {
  const history = new LongViewHistory(seed)
  await history.play()
  return history.earlyAnswers
}

class LongViewHistory {
  earlyAnswers = 0
  readonly #chance: Chance
  readonly #machine: Machine
  readonly #isSigned: boolean
  readonly #peer: Store
  #reader: Store
  /** The rows that each host may change. */
  readonly #ids: Record<'reader' | 'peer', string[]>

  constructor(seed: number) {
    this.#chance = new Chance(seed)
    this.#machine = new Machine(seed)
    this.#isSigned = seed % 2 === 0
    const { clock } = this.#machine
    this.#peer = this.#createStore('peer', { time: clock, now: clock.date })
    this.#reader = this.#createStore('reader', this.#machine.open())
    const ids: string[] = []
    this.#ids = { reader: ids, peer: this.#isSigned ? [] : ids }
  }

  async play(): Promise<void> {
    const machine = this.#machine
    for (let i = 0; i < longRows + 300; i += 1) this.#insert(i % 20 === 0 ? 'peer' : 'reader')
    for (let i = 0; i < 100; i += 1) this.#write()
    for (let visit = 0; visit < 6; visit += 1) {
      // Like a page, the last visit has no image.
      const isImaged = visit < 5
      for (let i = 0; i < 60; i += 1) this.#insert(i % 5 === 0 ? 'peer' : 'reader', this.#nextExpiry(this.#chance.whole(1, 8)))
      await machine.writeImage()
      await machine.finish(this.#reader.close())
      this.#reader = this.#createStore('reader', machine.open({ isOn: isImaged }))
      assert.ok(machine.isImaged || !isImaged, machine.lastStart)
      link(this.#reader, this.#peer)
      await this.#passExpiry()
      await this.#visit()
    }
  }

  #nextExpiry(steps = 1): number {
    return (Math.floor(this.#machine.clock.date() / expiryStepMs) + steps) * expiryStepMs
  }

  /** Lets the next rows expire, and gives the hosts time to hear of it. */
  #passExpiry(): Promise<void> {
    return this.#machine.run(this.#nextExpiry() + expiryStepMs / 2 - this.#machine.clock.date(), 2)
  }

  #createStore(host: 'reader' | 'peer', given: object): Store {
    const options = { ...given, random: () => this.#chance.next() }
    if (!this.#isSigned) return createStore({ ...options, host })
    return hostOf(this.#machine.clock, host === 'reader' ? ann : bob, { ...options, device: host })
  }

  async #visit(): Promise<void> {
    const chance = this.#chance
    const list = records<Fields>(this.#reader, 'post/', chance.pick(schemas))
    if (chance.odds(0.8)) list.get('')
    const style = chance.pick(['useValue', 'useValue', 'value', 'ready'])
    const sizes: Size[] = [0, 1, 3, 20, 200, 'count', 'count', ...chance.odds(0.2) ? ['all' as const] : []]
    // The filter decodes all rows, so the first searches must do without it.
    const firstCheck = chance.pick([0, 3, 3])
    const watches: Watch[] = []
    const answers: Promise<void>[] = []
    /** The fields of which the app has seen an answer that may need the complete index. */
    const reliedOn = new Set<keyof Fields>()
    // The build may have indexed the other fields unasked before their first view.
    const firstOfOthers = chance.whole(0, 10)
    for (let turn = 0; turn < 14; turn += 1) {
      for (let count = chance.pick([0, 1, 1, 6]); count > 0; count -= 1) {
        const field = turn < firstOfOthers ? 'tag' : chance.pick(['tag', 'former', 'former', 'rank'] as const)
        const [key, size] = [field === 'rank' ? chance.whole(0, 9) : this.#key(), chance.pick(sizes)]
        const view = list.where(field, key)
        const handle: Handle = size === 'count' ? view.count : size === 'all' ? view : view.newest(size)
        const read = (): unknown => (style === 'useValue' ? handle.valueSoFar : handle.value)
        const watch = { field, key, size, read, heard: undefined as unknown }
        const follow = (): void => {
          handle.subscribe(() => watch.heard = read())
          watch.heard = read()
          watches.push(watch)
        }
        if (style !== 'ready') follow()
        else {
          answers.push(
            handle.ready().then((value) => {
              reliedOn.add(field)
              follow()
              assert.deepEqual(value, expected(list, watch), `ready of ${titleOf(watch)}`)
            })
          )
          answers.at(-1)?.catch(() => {})
        }
      }
      await runTurn(this.#machine.clock)
      for (let count = chance.pick([0, 1, 3, 20]); count > 0; count -= 1) this.#write()
      await this.#disturb(answers)
      if (turn < firstCheck) continue
      for (const watch of watches) {
        this.#check(list, watch, reliedOn.has(watch.field))
        if (style !== 'useValue' && typeof watch.size === 'string' && watch.read() !== undefined) reliedOn.add(watch.field)
      }
      if (style === 'useValue' && list.where('tag', false).count.valueSoFar === undefined)
        this.earlyAnswers += watches.filter((watch) => watch.size === 'count' && watch.read() !== undefined).length
    }
    await this.#passExpiry()
    await Promise.all(answers)
    for (const watch of watches) assert.deepEqual(watch.heard, expected(list, watch), `the subscriber of ${titleOf(watch)}`)
  }

  /** Sometimes hides the peer, begins a compaction or an image, or lets rows expire. Adds what must end to `pending`. */
  async #disturb(pending: Promise<void>[]): Promise<void> {
    const chance = this.#chance
    if (this.#isSigned && chance.odds(0.1)) hiddenIdentitiesOf(this.#reader.core).replace(chance.pick([[], [bob.id]]))
    if (chance.odds(0.1)) pending.push(this.#reader.compact())
    if (chance.odds(0.05)) this.#machine.schedule.ask()
    if (chance.odds(0.25)) await whileWorkWaits(this.#machine.clock, () => this.#passExpiry())
  }

  /** Until the app relies on it, a count may be unknown, and a window may be only the start of its final value. */
  #check(list: Records<Fields>, watch: Watch, isReliedOn: boolean): void {
    const wanted = expected(list, watch)
    const found = watch.read()
    if (isReliedOn || watch.size === 'all') assert.deepEqual(found, wanted, titleOf(watch))
    else if (Array.isArray(found))
      assert.deepEqual(found, (wanted as unknown[]).slice(0, found.length), `the start of ${titleOf(watch)}`)
    else assert.equal(found ?? wanted, wanted, titleOf(watch))
  }

  /** Some keys are in a quarter of all rows, and others in none. */
  #key(): FieldKey {
    const chance = this.#chance
    return chance.odds(0.3) ? chance.pick(oddKeys) : `k${chance.whole(0, chance.pick([1, 12, 12, 200]))}`
  }

  #fields(): Fields {
    const chance = this.#chance
    const tags = Array.from({ length: chance.whole(0, 3) }, () => this.#key())
    return {
      tag: chance.pick([undefined, this.#key(), this.#key(), tags]),
      // A long array makes the build give up a field that it has guessed.
      former: chance.odds(0.0003) ? Array.from({ length: 20 }, (_, i) => `k${i}`) : chance.pick([undefined, this.#key()]),
      rank: chance.whole(0, 9)
    }
  }

  #listOf(host: 'reader' | 'peer', prefix: `${string}/` = 'post/'): Records<Fields> {
    return records<Fields>(host === 'reader' ? this.#reader : this.#peer, prefix)
  }

  #insert(host: 'reader' | 'peer', expire?: number): void {
    this.#ids[host].push(this.#listOf(host).insert(this.#fields(), { expire }))
  }

  #write(): void {
    const chance = this.#chance
    const host = chance.pick(['reader', 'peer'] as const)
    const [list, ids, what] = [this.#listOf(host), this.#ids[host], chance.whole(0, 9)]
    const id = chance.pick(chance.odds(0.7) ? ids : ids.slice(-20))
    if (what < 5) list.update(id, this.#fields())
    else if (what === 5) this.#listOf(host, chance.pick(['other/', 'post/inner/'])).insert(this.#fields())
    else if (what === 6 && !this.#isSigned) list.move(id, { before: chance.pick(ids) })
    else if (what === 7) list.delete(id)
    else this.#insert(host)
  }
}

function expected(list: Records<Fields>, { field, key, size }: Watch): unknown {
  const rows = list.value.filter((row) => matches(row[field], key))
  if (size === 'count') return rows.length
  return size === 'all' ? rows : rows.reverse().slice(0, size)
}

function titleOf({ field, key, size }: Watch): string {
  return JSON.stringify({ field, key, size })
}
