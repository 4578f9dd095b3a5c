/**
 * Makes a real pub lie at random, by altering the messages between it and a member.
 */
import type { World } from '../../rooms/world.js'
import type { Lies } from './circle.js'
import { forBoxes, type Box, type Tap, type Wired } from './taps.js'

/** The lies that only withhold, and all lies. */
export const withholds = ['withhold', 'discard'] as const
export const allLies = [
  ...withholds,
  'replay',
  'bytes',
  'seq',
  'author',
  'expiry',
  'known',
  'clear',
  'timeline',
  'vector'
] as const

export type Lie = (typeof allLies)[number]

export class Liar {
  /** Every box that the pub has seen, also those that it should have dropped. */
  readonly #memory: Box[] = []

  constructor(private readonly world: World, private readonly told: readonly Lie[]) {}

  get lies(): Lies {
    const up = (): Tap => forBoxes((box) => (this.#memory.push(box) > 0 && this.#tells('discard', 0.06) ? [] : [box]))
    const down = (): Tap => {
      const tap = forBoxes((box) => (this.#tells('withhold', 0.08) ? [] : [this.#altered(box), ...this.#invented()]))
      return (message) => tap(message).map((one) => ('a' in one && this.#tells('vector', 0.1) ? this.#misstated(one) : one))
    }
    return { up, down }
  }

  #tells(lie: Lie, odds: number): boolean {
    return this.told.includes(lie) && this.world.chance.odds(odds)
  }

  /** Changes what a box does not vouch for. */
  #altered(box: Box): Box {
    const { chance, clock } = this.world
    if (this.#tells('timeline', 0.3)) return { ...box, i: [[`x${chance.whole(0, 99)}`, chance.whole(1, box.seq)]] }
    return this.#tells('known', 0.1) ? { ...box, e: [[box.e].flat()[0], Math.ceil(clock.date()) + 1_000] } : box
  }

  #invented(): Box[] {
    const { chance, clock } = this.world
    const old = chance.pick(this.#memory) as Box | undefined
    if (old === undefined) return []
    if (this.#tells('replay', 0.15)) return [old]
    if (this.#tells('bytes', 0.01))
      return [{ ...old, c: String(old.c).replace(/(?<=^.{20})./, (was) => (was === 'A' ? 'B' : 'A')) }]
    if (this.#tells('seq', 0.01)) return [{ ...old, seq: old.seq + 1_000 }]
    if (this.#tells('author', 0.01)) return [{ ...old, id: 'mallory~1' }]
    if (this.#tells('expiry', 0.01)) return [{ ...old, e: Math.ceil(clock.date()) + 1_000 }]
    return this.#tells('clear', 0.01)
      ? [{ ...old, id: 'mallory~1', k: 'register', n: 'SECRET/shared', p: '', c: [1, 'forged'] }]
      : []
  }

  #misstated(have: Wired): Wired {
    const { chance } = this.world
    const vector = Object.keys(have['a'] as object).map((key) => [key, chance.whole(0, 99)])
    return { ...have, d: undefined, a: Object.fromEntries(vector), [chance.pick(['y', 'y', 'p', 'wait', 'o'])]: true }
  }
}
