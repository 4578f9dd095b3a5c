/**
 * Compares `SeqSet` with a simple model: a plain set of seqs.
 */
import * as fc from 'fast-check'
import test from 'tape'
import { SeqSet } from '../../../../lib/protocol/log/seq-set.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { holds } from '../../../support/property.js'
import { slow } from '../../../support/slow.js'

const seqMax = 60

/** The model. It computes its ranges on every call. */
class Model {
  readonly seqs = new Set<number>()
  seen = 0

  note(seq: number, rangesMax: number): boolean {
    this.seen = Math.max(this.seen, seq)
    return this.addRange(seq, seq, rangesMax)
  }

  addRange(from: number, to: number, rangesMax: number): boolean {
    const before = this.seqs.size
    for (let seq = from; seq <= to; seq += 1) this.seqs.add(seq)
    const news = this.seqs.size > before
    if (rangesMax === Infinity) return news
    for (const [low, high] of this.dots().slice(0, -rangesMax)) for (let seq = low; seq <= high; seq += 1) this.seqs.delete(seq)
    return news && this.seqs.has(to)
  }

  raise(have: number): boolean {
    return this.addRange(1, have, Infinity)
  }

  get have(): number {
    let have = 0
    while (this.seqs.has(have + 1)) have += 1
    return have
  }

  dots(max = Infinity): [number, number][] {
    const dots: [number, number][] = []
    const { have } = this
    for (const seq of [...this.seqs].filter((s) => s > have && s <= max).sort((a, b) => a - b)) {
      const last = dots.at(-1)
      if (last !== undefined && last[1] === seq - 1) last[1] = seq
      else dots.push([seq, seq])
    }
    return dots
  }

  missing(other: Model | undefined): number {
    return [...this.seqs].filter((seq) => other?.seqs.has(seq) !== true).length
  }
}

type Step = { act: 'note' | 'take' | 'raise'; from: number; size: number }

const step: fc.Arbitrary<Step> = fc.record({
  act: fc.constantFrom('note', 'note', 'note', 'take', 'take', 'raise' as const),
  from: fc.integer({ min: 1, max: seqMax }),
  size: fc.nat(6)
})
const steps = fc.array(step, { maxLength: 50 })
const rangesMax = fc.constantFrom(1, 2, 3, 5, 32)

/** Applies one step to the `SeqSet` and to the model; both must return the same result. */
function act(one: SeqSet | Model, { act, from, size }: Step, max: number): boolean {
  if (act === 'note') return one.note(from, max)
  return act === 'take' ? one.addRange(from, from + size, max) : one.raise(Math.ceil(from / 3))
}

function made(list: Step[], max: number): { held: SeqSet; model: Model } {
  const held = new SeqSet()
  const model = new Model()
  for (const one of list) {
    act(held, one, max)
    act(model, one, max)
  }
  return { held, model }
}

function alike(held: SeqSet, model: Model): boolean {
  for (let seq = 1; seq <= seqMax + 8; seq += 1) if (held.covers(seq) !== model.seqs.has(seq)) return false
  return held.have === model.have && held.seen === model.seen && same(held.ranges(), model.dots())
}

function same(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b)
}

test('matches a plain set after seqs, ranges and claims in any order', async (t) => {
  await holds(
    t,
    'prefix, dots, what is covered and what was seen agree after every step, and each step tells what was news',
    fc.property(
      steps,
      rangesMax,
      (list, max) => {
        const held = new SeqSet()
        const model = new Model()
        return list.every((one) => act(held, one, max) === act(model, one, max) && alike(held, model))
      }
    ),
    2_000
  )
})

test('cuts the ranges at the requested maximum', async (t) => {
  await holds(
    t,
    'at any cut',
    fc.property(steps, rangesMax, fc.nat(seqMax + 8), (list, max, cut) => {
      const { held, model } = made(list, max)
      return same(held.ranges(cut), model.dots(cut))
    }),
    500
  )
})

test('counts the seqs that one set has and the other lacks', async (t) => {
  await holds(
    t,
    'for any two, and against nothing',
    fc.property(steps, steps, rangesMax, (ours, theirs, max) => {
      const a = made(ours, max)
      const b = made(theirs, max)
      return a.held.missing(b.held) === a.model.missing(b.model) && b.held.missing(a.held) === b.model.missing(a.model) &&
        a.held.missing(undefined) === a.model.missing(undefined) && a.held.missing(a.held) === 0
    }),
    500
  )
})

test('makes a copy that is equal and independent', async (t) => {
  await holds(
    t,
    'whatever is then done to either',
    fc.property(steps, steps, steps, rangesMax, (before, ours, theirs, max) => {
      const { held, model } = made(before, max)
      const copy = held.copy()
      const twin = made(before, max).model
      if (!alike(copy, twin)) return false
      for (const one of ours) {
        act(held, one, max)
        act(model, one, max)
      }
      for (const one of theirs) {
        act(copy, one, max)
        act(twin, one, max)
      }
      return alike(held, model) && alike(copy, twin)
    }),
    500
  )
})

test('matches a plain set when it has thousands of ranges', slow, async (t) => {
  const [top, all] = [12_000, new SeqSet()]
  all.raise(top)
  await holds(
    t,
    'in its ranges, its answers and its counts, while ranges are added, joined and forgotten',
    fc.property(fc.nat(), fc.constantFrom(700, Infinity), (seed, max) => {
      const [chance, model] = [new Chance(seed), new Model()]
      let held = new SeqSet()
      for (let round = 0; round < 8; round += 1) {
        const sizeMax = chance.pick([0, 0, 3, 40, 2_000])
        for (let i = 0; i < 2_000 / (1 + sizeMax); i += 1) {
          const from = chance.whole(1, top - sizeMax)
          const to = from + chance.whole(0, sizeMax)
          if (held.addRange(from, to, Infinity) !== model.addRange(from, to, Infinity)) return false
        }
        const [have, cut] = [chance.whole(0, 300 * round), chance.whole(0, top)]
        if (held.raise(have) !== model.raise(have)) return false
        for (const one of [held, model]) one.note(top + 2 + 2 * round, max)
        const lacked = Array.from({ length: top }, (_, i) => i + 1).filter((seq) => !model.seqs.has(seq))
        if (!alike(held, model) || all.missing(held) !== lacked.length || lacked.some((seq) => held.covers(seq))) return false
        if (all.missing(held, cut) !== lacked.filter((seq) => seq <= cut).length) return false
        if (chance.odds(0.3)) held = held.copy()
      }
      return true
    }),
    30
  )
})

test('shortens a long claim to ranges that have the same effect', async (t) => {
  const scattered = fc.array(
    fc.record({ act: fc.constant('note' as const), from: fc.integer({ min: 1, max: seqMax }), size: fc.nat(0) }),
    {
      minLength: 15,
      maxLength: 40
    }
  )
  await holds(
    t,
    'on any set, and with any limit',
    fc.property(scattered, steps, fc.nat(10), fc.integer({ min: 1, max: 3 }), (theirs, ours, have, max) => {
      const claim = made(theirs, Infinity).held
      claim.raise(have)
      const { held } = made(ours, max)
      const after = (ranges: [number, number][]): unknown => {
        const copy = held.copy()
        copy.raise(Math.min(claim.have, held.seen))
        for (const [from, to] of ranges.reverse()) if (from <= held.seen) copy.addRange(from, Math.min(to, held.seen), max)
        return [copy.have, copy.ranges()]
      }
      return same(after(claim.rangesFor(held, max)), after(claim.ranges()))
    }),
    5_000
  )
})

test('keeps all ranges at the limit, and forgets the lowest when one more is added', (t) => {
  const held = new SeqSet()
  for (let i = 1; i <= 32; i += 1) held.note(10 * i, 32)
  t.equal(held.ranges().length, 32)
  t.ok(held.covers(10), 'at the bound the lowest is there')
  t.ok(held.note(330, 32))
  t.equal(held.ranges().length, 32)
  t.notOk(held.covers(10), 'one above, it is forgotten')
  t.ok(held.covers(20) && held.covers(330), 'and no other')
  t.equal(held.seen, 330)
  t.equal(held.have, 0)
  t.notOk(held.note(5, 32), 'one below all others is no news')
  t.notOk(held.covers(5), 'because it is forgotten at once')
  t.end()
})

test('raises the prefix through all adjacent ranges when a seq closes the gap', (t) => {
  const held = new SeqSet()
  for (const seq of [3, 2, 6, 5, 9]) held.note(seq, 32)
  t.equal(held.have, 0)
  t.deepEqual(held.ranges(), [[2, 3], [5, 6], [9, 9]])
  held.note(1, 32)
  t.equal(held.have, 3)
  held.raise(4)
  t.equal(held.have, 6)
  t.deepEqual(held.ranges(), [[9, 9]])
  t.equal(held.raise(6), false, 'what is held already is no news')
  t.equal(held.seen, 9)
  t.end()
})

test('counts only received seqs as seen, not claims or ranges', (t) => {
  const held = new SeqSet()
  held.raise(7)
  held.addRange(9, 12, 32)
  t.equal(held.seen, 0)
  held.note(2, 32)
  t.equal(held.seen, 2)
  t.end()
})

test('holds seqs up to the greatest safe integer', (t) => {
  const max = Number.MAX_SAFE_INTEGER
  const held = new SeqSet()
  t.ok(held.note(max, 32))
  t.ok(held.covers(max))
  t.notOk(held.covers(max - 1))
  t.ok(held.note(max - 1, 32))
  t.deepEqual(held.ranges(), [[max - 1, max]])
  t.ok(held.raise(max - 2))
  t.equal(held.have, max)
  t.end()
})
