/**
 * Tests that packed ranges are read as they were written, and that invalid ones are refused.
 */
import * as fc from 'fast-check'
import test from 'tape'
import type { GossipError } from '../../../../lib/base/errors.js'
import { limits } from '../../../../lib/base/limits.js'
import { packVector } from '../../../../lib/protocol/wire/packed-ranges.js'
import { parse } from '../../../../lib/protocol/wire/parse.js'
import { character, holds } from '../../../support/property.js'

type Ranges = [number, number][]

const have = (text: string, below = 3): object => ({ a: { 1: below }, ranges: { 1: text } })

/** Returns all ranges of a frame, or the code of its error. */
function read(frame: object): Ranges | string {
  try {
    return parse(frame, limits).flatMap((message) => ('stated' in message ? message.stated.flatMap(({ dots }) => dots) : []))
  } catch (error) {
    return (error as GossipError).code
  }
}

test('reads the same ranges when they are packed', async (t) => {
  t.deepEqual(packVector({ 1: 3 }, { 1: [[5, 6], [9, 9], [20, 40]] }), have('FIolB'), 'the example of the specification')
  const top = Number.MAX_SAFE_INTEGER
  for (const from of [1, top]) t.deepEqual(read(packVector({ 1: 0 }, { 1: [[from, top]] })), [[from, top]])
  const step = fc.oneof(fc.nat(9), fc.nat(5_000), fc.integer({ min: 0, max: 2 ** 48 }))
  const property = fc.property(step, fc.array(fc.tuple(step, step), { minLength: 1, maxLength: 15 }), (first, steps) => {
    let below = first
    const ranges: Ranges = steps.map(([gap, span]) => [below += gap + 1, below += span])
    return String(read(packVector({ 1: first }, { 1: ranges }))) === String(ranges)
  })
  await holds(t, 'any ranges', property)
})

test('reads ranges that are valid as a list, or fails with ERR_FRAME, when the text is arbitrary', async (t) => {
  const run = fc.tuple(fc.constantFrom(...'ABEfghk-_'), fc.nat(30)).map(([digit, count]) => digit.repeat(count))
  const text = fc.string({ unit: fc.oneof({ arbitrary: run, weight: 20 }, character), maxLength: 5 })
  const property = fc.property(text, fc.oneof(fc.nat(), fc.maxSafeNat()), (given, below) => {
    const ranges = read(have(given, below))
    return ranges === 'ERR_FRAME' || Array.isArray(read({ a: { 1: below }, d: { 1: ranges } }))
  })
  await holds(t, 'any text', property, 2_000)
})

test('refuses a frame when its messages and authors together have over 65,536 packed ranges', (t) => {
  const half = 'E'.repeat(32_768)
  t.equal(read([have(half), have(half)]).length, 65_536)
  t.equal(read([have(half), have(`${half}E`)]), 'ERR_FRAME')
  t.equal(read({ a: { 1: 0, 2: 0 }, ranges: { 1: half, 2: `${half}E` } }), 'ERR_FRAME')
  t.end()
})
