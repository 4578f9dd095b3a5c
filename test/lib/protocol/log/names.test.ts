/**
 * Compares the table of names with a Map while names are added and removed. Also compares its hash
 * with the published SipHash.
 */
import * as fc from 'fast-check'
import test from 'tape'
import { hashOf, type HashKey } from '../../../../lib/base/siphash.js'
import { Names, type Name } from '../../../../lib/protocol/log/names.js'
import { character, holds } from '../../../support/property.js'
import { slow } from '../../../support/slow.js'

const key: HashKey = [0x03020100, 0x07060504]

/**
 * HalfSipHash of bytes, as the paper describes it, with the given numbers of compression and
 * finalization rounds.
 */
function halfSipHash(bytes: number[], [k0, k1]: HashKey, rounds: [number, number]): number {
  const v = [k0, k1, 0x6c796765 ^ k0, 0x74656462 ^ k1].map((word) => word >>> 0) as [number, number, number, number]
  const rotate = (i: 0 | 1 | 2 | 3, by: number): void => {
    v[i] = ((v[i] << by) | (v[i] >>> (32 - by))) >>> 0
  }
  const add = (i: 0 | 1 | 2 | 3, j: 0 | 1 | 2 | 3): void => {
    v[i] = (v[i] + v[j]) >>> 0
  }
  const mix = (i: 0 | 1 | 2 | 3, j: 0 | 1 | 2 | 3): void => {
    v[i] = (v[i] ^ v[j]) >>> 0
  }
  const round = (): void => {
    add(0, 1)
    rotate(1, 5)
    mix(1, 0)
    rotate(0, 16)
    add(2, 3)
    rotate(3, 8)
    mix(3, 2)
    add(0, 3)
    rotate(3, 7)
    mix(3, 0)
    add(2, 1)
    rotate(1, 13)
    mix(1, 2)
    rotate(2, 16)
  }
  const padded = [...bytes, ...Array<number>(3 - (bytes.length % 4)).fill(0), bytes.length & 0xff]
  for (let i = 0; i < padded.length; i += 4) {
    const word = padded.slice(i, i + 4).reduceRight((sum, byte) => sum * 256 + byte, 0)
    v[3] = (v[3] ^ word) >>> 0
    for (let r = 0; r < rounds[0]; r += 1) round()
    v[0] = (v[0] ^ word) >>> 0
  }
  v[2] = (v[2] ^ 0xff) >>> 0
  for (let r = 0; r < rounds[1]; r += 1) round()
  return (v[1] ^ v[3]) | 0
}

/**
 * The first published test vectors for 2-4 rounds and 32 bits. The inputs are the bytes 0, 1, 2, …
 * with lengths 0, 1, 2, …, and the key is 0 … 7.
 */
const vectors = ['a9359f5b', '27475ab8', 'fa62a603', '8afee704', '2a6e4689', 'c5fab669', '5863fc23', '8bcf63c5']

test('matches the published HalfSipHash vectors, and hashes names with 1-3 rounds over UTF-16', async (t) => {
  vectors.forEach((vector, length) => {
    const hash = halfSipHash(Array.from({ length }, (_, i) => i), key, [2, 4])
    const bytes = [0, 8, 16, 24].map((by) => ((hash >>> by) & 0xff).toString(16).padStart(2, '0')).join('')
    t.equal(bytes, vector, `of ${length} bytes`)
  })
  const part = fc.integer({ min: -0x80000000, max: 0x7fffffff })
  await holds(
    t,
    'ours agrees for any text and key',
    fc.property(fc.string({ unit: character, maxLength: 100 }), part, part, (text, k0, k1) => {
      const bytes = Array.from(text).flatMap((point) => [...point].flatMap((one) => [...Buffer.from(one, 'utf16le')]))
      return hashOf(text, [k0, k1]) === halfSipHash(bytes, [k0, k1], [1, 3])
    })
  )
})

const kinds = ['counter', 'set'] as const

/** A table with names of two kinds, and a Map with the id of each name. */
class Pair {
  readonly names = new Names(key)
  readonly map = new Map<string, number>()
  private readonly ids = new Set<number>()
  /** Whether an id was ever used for two names. */
  clash = false

  put(text: string): void {
    this.remove(text)
    for (const kind of kinds) {
      const { id } = this.names.add(kind, text)
      this.clash ||= this.ids.has(id)
      this.ids.add(id)
      this.map.set(`${kind} ${text}`, id)
    }
  }

  remove(text: string): void {
    for (const kind of kinds) {
      const name = this.names.find(kind, text)
      if (this.map.delete(`${kind} ${text}`) && name !== undefined) remove(this.names, name)
    }
  }

  agrees(text: string): boolean {
    return !this.clash &&
      kinds.every((kind) =>
        this.names.find(kind, text)?.id === this.map.get(`${kind} ${text}`) &&
        2 * (this.names.groups.get(kind)?.size ?? 0) === this.map.size
      )
  }

  get told(): boolean {
    const told = [...this.names]
    return told.length === this.map.size && told.every(({ kind, text, id }) => this.map.get(`${kind} ${text}`) === id)
  }
}

/** The segments of the hash table. */
function segmentsOf(names: Names): { size: number; slots: Int32Array }[] {
  return [...new Set((names.hashTable as unknown as { segments: { size: number; slots: Int32Array }[] }).segments)]
}

function remove(names: Names, name: Name): void {
  names.remove(name)
  names.release()
}

const phase = fc.record({ goes: fc.boolean(), from: fc.nat(400), count: fc.nat(300) })

test('finds the same names as a Map after random adds and removals', slow, async (t) => {
  await holds(
    t,
    'after every step',
    fc.property(fc.array(phase, { maxLength: 12 }), (phases) => {
      const pair = new Pair()
      return phases.every(({ goes, from, count }) => {
        for (let i = from; i < from + count; i += 1) {
          if (goes) pair.remove(`n${i}`)
          else pair.put(`n${i}`)
          if (!pair.agrees(`n${i}`) || !pair.agrees(`n${(i * 7) % 700}`)) return false
        }
        return pair.told
      })
    })
  )
  const pair = new Pair()
  for (let i = 0; i < 100_000; i += 1) pair.put(String(i))
  for (let i = 0; i < 100_000; i += 1) if (i % 1_000 !== 0) pair.remove(String(i))
  t.ok(pair.told && pair.agrees('99000') && pair.agrees('99001'), 'and with a hundred thousand, of which a hundred stay')
  for (let i = 1_000; i < 100_000; i += 1_000) pair.remove(String(i))
  t.equal(
    pair.names.blocks.filter(({ used }) => used > 0).length,
    2,
    'where none but the first is left, all blocks begin anew but the first and the last, which is not full'
  )
  for (let i = 0; i < 5_000; i += 1) pair.put(String(i))
  t.ok(pair.told && pair.agrees('4999'), 'and what comes then takes its place')
})

test('leaves nothing of a removed name, at any size of the table', (t) => {
  const wrong: string[] = []
  for (let size = 1; size <= 200; size += 1) {
    const names = new Names(key)
    const add = (from: number, to: number): void => {
      for (let i = from; i < to; i += 1) names.add('counter', String(i))
    }
    const find = (i: number): Name | undefined => names.find('counter', String(i))
    add(0, size)
    for (let i = 0; i < size; i += 3) names.remove(find(i) as Name)
    for (let i = 0; i < size; i += 1) if ((find(i) === undefined) !== (i % 3 === 0)) wrong.push(`${i} of ${size}`)
    names.release()
    // These names reuse the freed rows, possibly before the table has finished growing.
    add(size, size + 9)
    for (let i = 0; i < size + 9; i += 1) if (i >= size || i % 3 > 0) remove(names, find(i) as Name)
    if (segmentsOf(names).some(({ size: used, slots }) => used > 0 || slots.some((slot, i) => i % 2 === 1 && slot !== 0)))
      wrong.push(`slots of ${size}`)
  }
  t.deepEqual(wrong, [])
  t.end()
})

test('moves at most one segment of 1,024 slots in a step', slow, (t) => {
  const names = new Names(key)
  let most = 0
  const step = (act: () => void): void => {
    const before = segmentsOf(names)
    act()
    const after = new Set(segmentsOf(names))
    most = Math.max(most, before.reduce((moved, segment) => moved + (after.has(segment) ? 0 : segment.slots.length / 2), 0))
  }
  for (let i = 0; i < 50_000; i += 1) step(() => names.add('counter', String(i)))
  t.equal(most, 1_024, 'while names come')
  t.ok(segmentsOf(names).every(({ size, slots }) => 8 * size <= 3 * slots.length), 'no segment is more than three quarters full')
  most = 0
  for (let i = 0; i < 50_000; i += 1) step(() => remove(names, names.find('counter', String(i)) as Name))
  t.equal(most, 0, 'while they go')
  t.equal(names.groups.size, 0, 'and all came and went')
  t.end()
})

test('visits every name that stays when other names are added and removed during the iteration', async (t) => {
  const change = fc.record({ at: fc.nat(300), count: fc.integer({ min: -200, max: 400 }) })
  await holds(
    t,
    'none is left out',
    fc.property(fc.integer({ min: 1, max: 300 }), fc.array(change, { maxLength: 4 }), (stay, changes) => {
      const names = new Names(key)
      for (let i = 0; i < stay; i += 1) names.add('counter', `stays ${i}`)
      let [first, last] = [0, 0]
      for (; last < 200; last += 1) names.add('counter', `goes ${last}`)
      const told = new Set<string>()
      let steps = 0
      for (const { text } of names) {
        told.add(text)
        for (const { at, count } of changes) {
          if (at !== steps) continue
          for (let i = 0; i < count; i += 1, last += 1) names.add('counter', `goes ${last}`)
          for (let i = 0; i > count && first < last; i -= 1, first += 1)
            remove(names, names.find('counter', `goes ${first}`) as Name)
        }
        steps += 1
      }
      return Array.from({ length: stay }, (_, i) => `stays ${i}`).every((text) => told.has(text))
    }),
    500
  )
})
