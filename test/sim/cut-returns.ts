/**
 * Lets a host return after a value with a sliding expiry has expired there, while a hub has kept it
 * alive. The first connection after the return is cut after each of its frames in turn.
 */
import { createStore, type Frame, type Source, type Store } from '../../index.js'
import { Chance } from '../../addons/sim/chance.js'
import { Shelf } from '../../addons/sim/journal.js'
import { Clock } from '../support/clock.js'

const [second, minute, hour] = [1_000, 60_000, 3_600_000]

export type Return = {
  kind: 'counter' | 'set'
  /** Default: 1, which gives each change its own frame. */
  batchBytes?: number
  /** Default: 150, after which the value has been dropped. After 70, it has only expired. */
  awayMinutes?: number
  /** Whether the returning host writes to the value before it connects. */
  writesFirst?: boolean
  /** Whether the returning host writes to the value between the cut and its next connection. */
  writesAfterCut?: boolean
  /** Whether `ann` deletes an element of the set, and the returning host compacts it after the cut. */
  churnsAfterCut?: boolean
  /** Whether the hub keeps a set alive by adding its first element again, and writes nothing else. */
  repeatsFirst?: boolean
  /** The hosts that write before the edge leaves, once for each mention. Default: three other hosts. */
  writers?: string[]
  /** Whether the writers write nothing else, so that the returning host forgets them. */
  isAlone?: boolean
  /** Whether the next connection is cut after as many frames too. */
  cutsTwice?: boolean
  /** Whether the hub and the returning host restart after the cut. It does not go with `leaf`. */
  restarts?: boolean
  /** Lets a host return together with the edge, which is its only peer, and says whose line is cut. */
  leaf?: 'stays connected' | 'is cut'
}

/** Returns what is wrong in the end, for each cut. */
export function faultsOfCutReturns(plan: Return): string[] {
  const faults: string[] = []
  for (let frames = 1, wasCut = true; wasCut; frames += 1) {
    const story = new Story(plan)
    wasCut = story.play(frames)
    faults.push(...story.faults().map((fault) => `cut after ${frames} frames: ${fault}`))
  }
  return faults
}

class Story {
  readonly #clock = new Clock()
  readonly #shelves = new Map<string, Shelf>()
  readonly #stores = new Map<string, Store>()
  #written = 0
  #changeFrames = 0

  constructor(private readonly plan: Return) {}

  /** Returns whether the line had that many frames to cut after. */
  play(frames: number): boolean {
    const { awayMinutes = 150, writesFirst, writesAfterCut, cutsTwice, restarts, leaf, writers = ['ann', 'bob', 'cid'] } =
      this.plan
    const cuts = [...new Set(['edge', ...writers])].filter((host) => host !== 'hub' && host !== 'leaf').map((host) =>
      this.#link('hub', host)
    )
    const cutLeaf = leaf === undefined ? null : this.#link('edge', 'leaf')
    const passing = this.plan.churnsAfterCut === true
      ? this.#store('ann').set('value', { expire: this.#clock.date() + hour })
      : null
    passing?.add('passing')
    for (const host of writers) this.#write(host)
    if (passing?.delete('passing') === true) this.#write('ann')
    for (const cut of cuts) cut()
    if (leaf === 'is cut') cutLeaf?.()
    for (let i = 0; i < 3; i += 1) {
      this.#clock.run(awayMinutes * minute / 3)
      if (this.plan.repeatsFirst === true) this.#store('hub').set('value').add('1', { expire: this.#clock.date() + hour })
      else this.#write('hub')
    }
    if (writesFirst === true) this.#write('edge')
    const [from, to] = leaf === 'is cut' ? ['edge', 'leaf'] : ['hub', 'edge']
    let left = Infinity
    const cut = leaf === 'is cut' ? this.#link(from, to, () => (left -= 1) === 0) : null
    left = frames
    const cutHub = this.#link('hub', 'edge', () => cut === null && (left -= 1) === 0)
    const wasCut = left <= 0
    ;(cut ?? cutHub)()
    if (restarts === true) { for (const host of [from, to]) this.#stop(host) }
    if (writesAfterCut === true) this.#write(to)
    if (this.plan.churnsAfterCut === true) this.#churn(to)
    left = frames
    if (cutsTwice === true) this.#link(from, to, () => (left -= 1) === 0)()
    // That is long enough for a host to drop the value, unless it has heard of the extension.
    this.#clock.run(30 * minute)
    this.#link(from, to)
    return wasCut
  }

  faults(): string[] {
    const faults: string[] = []
    const before = this.#changeFrames
    for (const host of ['hub', 'edge', ...this.plan.leaf === undefined ? [] : ['leaf']]) {
      const store = this.#store(host)
      const count = this.plan.kind === 'set' ? store.set('value').values().length : store.counter('value').value
      if (count !== this.#written || !store.coherent) faults.push(`${host} has ${count} of ${this.#written} writes`)
    }
    this.#clock.run(5 * minute)
    return this.#changeFrames > before ? [...faults, 'the hosts still send changes'] : faults
  }

  #store(host: string): Store {
    const { batchBytes = 1, restarts } = this.plan
    const shelf = this.#shelves.get(host) ?? new Shelf(new Chance(1))
    const store = this.#stores.get(host) ?? createStore({
      host,
      time: this.#clock,
      now: this.#clock.date,
      limits: { pingMs: 10 * minute, timeoutMs: hour, batchBytes },
      expect: host === 'hub' ? [] : [host === 'leaf' ? 'edge' : 'hub'],
      // An audit would repair some of the faults, and so hide them.
      audit: false,
      ...restarts === true && { journal: shelf.open(this.#clock) }
    })
    this.#shelves.set(host, shelf)
    this.#stores.set(host, store)
    return store
  }

  #stop(host: string): void {
    void this.#store(host).on('undelivered', () => {}).close().catch(() => {})
    this.#stores.delete(host)
    this.#clock.run(minute)
  }

  #write(host: string): void {
    const store = this.#store(host)
    const expire = this.#clock.date() + hour
    this.#written += 1
    if (this.plan.kind === 'set') store.set('value').add(String(this.#written), { expire })
    else store.counter('value').increment(1, { expire })
    // Otherwise the others would forget this writer, and then get all its changes again.
    if (this.plan.isAlone !== true && !(this.plan.repeatsFirst === true && host === 'hub')) store.counter('lasting').increment()
    this.#clock.run(second)
  }

  #churn(host: string): void {
    const set = this.#store(host).set('value', { expire: this.#clock.date() + hour })
    for (let i = 0; i < 100; i += 1) {
      set.add(`passing ${i}`)
      set.delete(`passing ${i}`)
    }
  }

  /** Connects two hosts, and returns a function that cuts the line. No frame reaches `to` after the one for which `isLast` holds. */
  #link(from: string, to: string, isLast = (): boolean => false): () => void {
    const near = this.#store(from).createStream({ onEnd() {} })
    const far = this.#store(to).createStream({ onEnd() {} })
    const carry = (source: Source<Frame>, isEnd: () => boolean): Source<Frame> => {
      let isDead = false
      return (abort, cb) => {
        if (isDead && !abort) return
        source(abort, (end, frame) => {
          if (!end && JSON.stringify(frame).includes('"q":')) this.#changeFrames += 1
          isDead = !end && isEnd()
          cb(end, frame)
        })
      }
    }
    far.sink(carry(near.source, isLast))
    near.sink(carry(far.source, () => false))
    this.#clock.run(5 * second)
    return () => [near, far].forEach(({ source }) => source(true, () => {}))
  }
}
