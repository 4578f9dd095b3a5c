/**
 * Tests that incremental checksums always equal a full recount, and are equal for equal content.
 */
import * as fc from 'fast-check'
import test from 'tape'
import type { Lifetimes } from '../../../../lib/protocol/replica/lifetime.js'
import type { CellChecksums } from '../../../../lib/protocol/audit/cell-checksums.js'
import { CounterKind } from '../../../../lib/protocol/kinds/counter.js'
import { integer } from '../../../../lib/protocol/kinds/numbers.js'
import type { Kind } from '../../../../lib/protocol/kinds/kind.js'
import type { Change } from '../../../../lib/protocol/log/change.js'
import { latest } from '../../../../lib/protocol/log/expire-time.js'
import type { Expire } from '../../../../lib/protocol/log/expire-time.js'
import type { Part } from '../../../../lib/protocol/log/hash-lanes.js'
import { limits } from '../../../../lib/base/limits.js'
import { Log } from '../../../../lib/protocol/log/log.js'
import { Checksums } from '../../../../lib/protocol/audit/checksums.js'
import { holds } from '../../../support/property.js'
import { slow } from '../../../support/slow.js'

const lifetimes = { isOfEarlierUse: () => false } as unknown as Lifetimes

const spanMs = 1_000
const kinds = ['counter', 'set'] as const

type Step =
  | { what: 'put'; kind: number; name: number; part: number; author: number; seq: number; body: number }
  | { what: 'drop'; nth: number }
  | { what: 'extend'; kind: number; name: number; end: Expire }
  | { what: 'count' | 'embody'; max: number }
  | { what: 'recount' }

const small = fc.integer({ min: 0, max: 3 })
const seqs = fc.oneof(fc.integer({ min: 1, max: 9 }), fc.constantFrom(2 ** 32, 2 ** 32 + 1, 2 ** 53 - 1))
const ends: fc.Arbitrary<Expire> = fc.oneof(fc.constantFrom(0, 999, 1_000, 5_500), fc.integer({ min: 1, max: 1e13 }))
const steps: fc.Arbitrary<Step[]> = fc.array(
  fc.oneof(
    {
      weight: 5,
      arbitrary: fc.record({
        what: fc.constant('put' as const),
        kind: fc.integer({ min: 0, max: 1 }),
        name: small,
        part: small,
        author: small,
        seq: seqs,
        body: small
      })
    },
    { weight: 2, arbitrary: fc.record({ what: fc.constant('drop' as const), nth: fc.nat(20) }) },
    {
      weight: 2,
      arbitrary: fc.record({
        what: fc.constant('extend' as const),
        kind: fc.integer({ min: 0, max: 1 }),
        name: small,
        end: ends
      })
    },
    { weight: 2, arbitrary: fc.record({ what: fc.constant('count' as const), max: fc.nat(6) }) },
    { weight: 4, arbitrary: fc.record({ what: fc.constant('embody' as const), max: fc.nat(40) }) },
    { weight: 1, arbitrary: fc.record({ what: fc.constant('recount' as const) }) }
  ),
  { maxLength: 80, size: 'max' }
)

/** Counts what a log holds, with numbers as bodies that are their own encoding. */
function counted(log: Log, encode = (body: unknown) => body as number): Checksums {
  const byKind = kinds.map((kind) => ({ kind, encode }) as unknown as Kind)
  return new Checksums({
    log,
    limits: { ...limits, skewMsMax: spanMs },
    kind: () => byKind[0] as Kind,
    clock: () => 0,
    lifetimes
  }, byKind)
}

/** A log with checksums. */
class Subject {
  readonly log = new Log([0, 0])
  readonly counting = counted(this.log)
  readonly digest = this.counting.of('counter') as CellChecksums

  do(step: Step): void {
    if (step.what === 'put')
      this.put(
        kinds[step.kind] as string,
        `n${step.name}`,
        step.part === 0 ? '' : `p${step.part}`,
        `a${step.author}~1`,
        step.seq,
        step.body
      )
    else if (step.what === 'extend') this.extend(kinds[step.kind] as string, `n${step.name}`, step.end)
    else if (step.what === 'count') this.counting.countSome(step.max)
    else if (step.what === 'embody') this.counting.embody(step.max)
    else if (step.what === 'recount') this.counting['recount']()
    else if (step.what === 'drop') {
      const cells = [...this.log.cells()]
      const change = cells[step.nth % Math.max(1, cells.length)]
      if (change !== undefined) this.log.drop(change)
    }
  }

  put(kind: string, text: string, part: string, id: string, seq: number, body: number): void {
    const { log } = this
    const author = log.meet(id)
    const found = log.names.find(kind, text)
    if (found?.isEmpty === true) log.names.remove(found)
    const name = log.names.find(kind, text) ?? log.names.add(kind, text)
    if (author === null) throw new Error(`${id} is no author`)
    const old = name.find(author, part)
    // Of one seq the greater body stands, as after an audit.
    if (old === undefined || old.seq < seq || (old.seq === seq && (old.body as number) < body))
      log.put(author, seq, name, part, null, body, 0, old)
  }

  /** As the expiry does it. */
  extend(kind: string, text: string, end: Expire): void {
    const name = this.log.names.find(kind, text)
    if (name === undefined) return
    const expiry = name.end()
    const before = expiry.expire
    expiry.expire = latest(before, end)
    if (expiry.expire !== before) this.digest.extend(expiry)
  }

  /** The same cells and ends, put in backwards, each once. */
  again(): Subject {
    const other = new Subject()
    for (const { name: { kind, text }, part, author, seq, body } of [...this.log.cells()].reverse())
      other.put(kind, text, part, author.id, seq, body as number)
    for (const { kind, text, expiry, size } of this.log.names)
      if (expiry !== null && size > 0) other.extend(kind, text, expiry.expire)
    return other
  }

  get all(): unknown {
    const { digest } = this
    while (!this.counting.embody(1_000));
    const listed = (parts: readonly (readonly [index: number, part: Part])[]): number[][] => {
      const sums = parts.map(([index, { low, high, cells, bodies }]) => [index, low, high, cells, bodies])
      return sums.filter(([, ...sum]) => sum.some((n) => n !== 0)).sort((a, b) => (a[0] as number) - (b[0] as number))
    }
    const [buckets, spans] = [
      listed(digest.buckets.flatMap((some, i) => some.map((part, j) => [64 * i + j, part] as const))),
      listed([...digest.spans])
    ]
    return { lasting: sumFrom(digest, Infinity), buckets, spans, sum: sumFrom(digest, 0) }
  }
}

/** The checksum of what ends in the span of that index or later, and of what never ends. */
function sumFrom(digest: CellChecksums, index: number): Omit<Part, 'touched'> {
  const { low, high, bodies, cells } = digest.sumFrom(index)
  return { low, high, bodies, cells }
}

test('checksums match the content after puts, drops and expiry changes in any order', slow, async (t) => {
  await holds(
    t,
    'as counted anew',
    fc.property(steps, (list) => {
      const subject = new Subject()
      for (const step of list) subject.do(step)
      return JSON.stringify(subject.all) === JSON.stringify(subject.again().all)
    }),
    1_000
  )
})

test('the sum from a span on covers the later spans and all names without expiry, however it is computed', async (t) => {
  await holds(
    t,
    'at any cut',
    fc.property(
      steps,
      fc.array(fc.oneof(fc.integer({ min: 0, max: 8 }), fc.integer({ min: 0, max: 1e10 })), { minLength: 1, maxLength: 5 }),
      (list, cuts) => {
        const { digest, ...subject } = new Subject()
        const whole = Object.assign(Object.create(Subject.prototype) as Subject, { digest, ...subject })
        for (const step of list) whole.do(step)
        while (!whole.counting.embody(1_000));
        return cuts.every((cut) => {
          const plain = { low: 0, high: 0, bodies: 0, cells: 0 }
          for (const { low, high, bodies, cells } of [
            ...digest.buckets.flat(),
            ...[...digest.spans].filter(([index]) => index >= cut).map(([, span]) => span)
          ]) {
            Object.assign(plain, {
              low: (plain.low + low) | 0,
              high: (plain.high + high) | 0,
              bodies: (plain.bodies + bodies) | 0,
              cells: plain.cells + cells
            })
          }
          return JSON.stringify(sumFrom(digest, cut)) === JSON.stringify(plain)
        })
      }
    ),
    500
  )
})

test('a different value changes the lane of values and no other lane', (t) => {
  const seen = new Set<number>()
  const sums = new Set<string>()
  for (let body = 0; body < 1_000; body += 1) {
    const one = new Subject()
    one.put('set', 'n', 'p', 'a~1', 1, body)
    while (!one.counting.embody(10));
    const { low, high, bodies } = one.digest.sumFrom(Infinity)
    seen.add(bodies)
    sums.add(`${low} ${high}`)
  }
  t.deepEqual([seen.size, sums.size], [1_000, 1])
  t.end()
})

test('does not recount unchanged cells, and hashes values only on demand', (t) => {
  const asked: number[] = []
  const log = new Log([0, 0])
  const counting = counted(log, (body) => asked.push(body as number))
  const author = log.meet('α~1')
  if (author === null) return t.fail('that is an author')
  const cells = Array.from(
    { length: 5 },
    (_, i) => log.put(author, i + 1, log.names.add('counter', `n${i}`), '', null, i, 0, undefined)
  )
  while (!counting.countSome(10));
  t.deepEqual([asked, counting.embodiesAll], [[], false])
  while (!counting.embody(2));
  t.deepEqual([asked.splice(0), counting.embodiesAll], [[0, 1, 2, 3, 4], true])
  const hot = cells[2] as Change
  for (let seq = 6; seq < 20; seq += 1) log.put(author, seq, hot.name, '', null, seq, 0, hot)
  t.deepEqual([asked.splice(0), counting.embodiesAll], [[2], false], 'one that is written to often pays once')
  while (!counting.embody(2));
  t.deepEqual(asked, [19])
  t.end()
})

test('cells that differ in anything but their values have different hashes, and cells of one part share a position', (t) => {
  const subject = new Subject()
  for (const kind of kinds)
    for (const text of ['n', 'm'])
      for (const part of ['', 'p'])
        for (const id of ['a~1', 'a~2'])
          for (const seq of [1, 2, 2 ** 32 + 1]) {
            subject.put(kind, text, part, id, seq, 1)
          }
  const seen = new Set<string>()
  const positions = new Set<number>()
  for (const kind of kinds)
    for (const text of ['n', 'm'])
      for (const part of ['', 'p'])
        for (const id of ['a~1', 'a~2'])
          for (const seq of [1, 2, 2 ** 32 + 1]) {
            const one = new Subject()
            one.put(kind, text, part, id, seq, 1)
            const [change] = [...one.log.cells()]
            if (change === undefined) return t.fail('it was not put')
            seen.add(JSON.stringify(one.digest.cell(change, false)))
            positions.add(one.digest.positionOf(change.name, part))
          }
  t.equal(seen.size, 48)
  t.equal(positions.size, 8, 'one for each kind, name and part')
  t.end()
})

test('cells with similar names and seqs have different sums, spread evenly over both lanes and all buckets', slow, (t) => {
  const { log, digest } = new Subject()
  const author = log.meet('α~1')
  const name = log.names.add('counter', 'x')
  if (author === null) return t.fail('that is an author')
  const change = log.put(author, 1, name, '', null, 0, 0, undefined)
  const lanes = { low: new Set<number>(), high: new Set<number>() }
  const bits = new Int32Array(64)
  for (let seq = 1; seq <= 200_000; seq += 1) {
    const { low, high } = digest.cell(log.put(author, seq, name, '', null, 0, 0, change), false)
    lanes.low.add(low)
    lanes.high.add(high)
    for (let bit = 0; bit < 32; bit += 1) {
      bits[bit] = (bits[bit] as number) + ((low >>> bit) & 1)
      bits[32 + bit] = (bits[32 + bit] as number) + ((high >>> bit) & 1)
    }
  }
  // By chance alone five of 2^32 meet.
  t.ok(lanes.low.size > 199_960 && lanes.high.size > 199_960, `${lanes.low.size} and ${lanes.high.size} of 200,000 differ`)
  t.ok(bits.every((count) => Math.abs(count - 100_000) < 1_500), 'every bit is set in half of them')
  const counts = new Int32Array(1 << 12)
  for (let i = 0; i < 200_000; i += 1) {
    const at = digest.positionOf(log.names.add('counter', `name-${i}`), '') >>> 20
    counts[at] = (counts[at] as number) + 1
  }
  t.ok(
    counts.every((count) => count > 10 && count < 110),
    `from ${Math.min(...counts)} to ${Math.max(...counts)} names a bucket, 49 in the mean`
  )
  t.end()
})

test('counts ten thousand cells per step, at most once every forty milliseconds', (t) => {
  const asked: number[] = []
  const checksums = new Checksums({
    log: new Log([0, 0]),
    limits,
    kind: () => new CounterKind(integer),
    clock: () => 0,
    lifetimes
  }, [])
  checksums.countSome = (max) => asked.push(max) > 10
  for (let now = 0; now < 400; now += 1) if (checksums.count(now)) t.fail(`all is counted at ${now}`)
  t.deepEqual(asked, new Array<number>(10).fill(10_000))
  t.ok(checksums.count(400), 'until all is')
  t.end()
})
