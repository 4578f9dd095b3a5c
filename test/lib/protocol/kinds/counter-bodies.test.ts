/**
 * Tests the kind of counters, which validates, encodes and sums bodies.
 */
import * as fc from 'fast-check'
import test from 'tape'
import { bigint, integer } from '../../../../index.js'
import { CounterKind } from '../../../../lib/protocol/kinds/counter.js'
import { bigintOf } from '../../../../lib/protocol/kinds/bigint.js'
import { CustomNumberCounterKind } from '../../../../lib/protocol/kinds/custom-number-counter.js'
import { TextKind } from '../../../../lib/protocol/kinds/json-body.js'
import { holds } from '../../../support/property.js'

const max = Number.MAX_SAFE_INTEGER

const integers = new CounterKind(integer)
const bigints = new CounterKind(bigint)

/** Valid totals for a body: small, large, and at the limit. */
const count = fc.oneof(fc.nat(3), fc.maxSafeNat(), fc.constantFrom(0, max, max - 1))
const bigCount = fc.oneof(fc.bigInt({ min: 0n, max: 5n }), fc.bigInt({ min: 0n, max: 10n ** 40n }))
const safe = fc.oneof(fc.maxSafeInteger(), fc.constantFrom(0, -0, max, -max), fc.integer({ min: -3, max: 3 }))

test('encodes a decoded body back to the same JSON', async (t) => {
  await holds(
    t,
    'safe integers',
    fc.property(count, count, (plus, minus) => {
      const kept = integers.decode([plus, minus], '')
      return JSON.stringify(integers.encode(kept)) === JSON.stringify([plus, minus]) && integers.plusOf(kept) === plus &&
        integers.minusOf(kept) === minus && integers.differenceOf(kept) === plus - minus
    }),
    500
  )
  await holds(
    t,
    'bigints, as decimal strings',
    fc.property(bigCount, bigCount, (plus, minus) => {
      const body = [String(plus), String(minus)]
      const kept = bigints.decode(body, '')
      return JSON.stringify(bigints.encode(kept)) === JSON.stringify(body) && bigints.differenceOf(kept) === plus - minus
    }),
    500
  )
  await holds(
    t,
    'and its bytes are not underrated',
    fc.property(count, count, bigCount, bigCount, (plus, minus, more, less) => {
      const small = integers.decode([plus, minus], '')
      const large = bigints.decode([String(more), String(less)], '')
      return integers.bytes(small) >= JSON.stringify([plus, minus]).length &&
        bigints.bytes(large) >= JSON.stringify([String(more), String(less)]).length
    })
  )
})

test('stores a counter as a plain number when it only went up', (t) => {
  t.equal(integers.decode([7, 0], ''), 7)
  t.equal(bigints.decode(['7', '0'], ''), 7n)
  t.equal(typeof integers.decode([7, 1], ''), 'object')
  t.equal(integers.keep(3, 0), 3)
  t.equal(integers.kind, 'counter')
  t.equal(bigints.kind, 'counter:bigint')
  t.end()
})

/** Whether a value is what an honest host could send. */
function isCount(n: unknown): boolean {
  return Number.isSafeInteger(n) && (n as number) >= 0
}

test('rejects bodies that no counter can have written', async (t) => {
  await holds(
    t,
    'of any shape',
    fc.property(fc.jsonValue(), (json) => {
      const proper = isCount(json) || (Array.isArray(json) && json.length === 2 && json.every(isCount))
      return (integers.decode(json, '') !== undefined) === proper
    }),
    1_000
  )
  await holds(
    t,
    'of two of anything',
    fc.property(fc.anything(), fc.oneof(count, fc.anything()), (plus, minus) => {
      return (integers.decode([plus, minus], '') !== undefined) === (isCount(plus) && isCount(minus))
    }),
    1_000
  )
  const digits = /^(0|[1-9][0-9]*)$/
  const almost = fc.string({ unit: fc.constantFrom(...'0123456789', '-', '+', ' ', 'n', 'x', '.', 'e', '\n'), maxLength: 5 })
  await holds(
    t,
    'of strings that are almost numbers',
    fc.property(almost, (text) => {
      return (bigints.decode([text, '0'], '') !== undefined) === digits.test(text)
    }),
    1_000
  )
  const wrong: unknown[] = [
    undefined,
    null,
    -1,
    0.5,
    max + 1,
    NaN,
    true,
    '-1',
    '01',
    '',
    [],
    [1],
    [1, 0, 0],
    [1, -1],
    [-1, 0],
    [0.5, 0],
    [max + 1, 0],
    [0, max + 1],
    [NaN, 0],
    [Infinity, 0],
    ['1', 0],
    [1, '0'],
    [1n, 0n],
    [null, 0],
    [[1], 0],
    [true, 0],
    { 0: 1, 1: 0, length: 2 },
    new Array(2)
  ]
  for (const body of wrong) t.equal(integers.decode(body, ''), undefined, `integer: ${typeof body}`)
  for (
    const body of [...wrong, [1, 0], ['01', '0'], ['', '0'], ['-0', '0'], ['1\n', '0'], ['１', '0'], ['1e3', '0'], ['0x1', '0']]
  ) {
    t.equal(bigints.decode(body, ''), undefined, `bigint: ${typeof body}`)
  }
  for (const [kind, body] of [[integers, '1'], [bigints, 1]] as const)
    t.equal(kind.decode(body, ''), undefined, `${kind.kind}: ${typeof body}`)
})

test('sends a body without a minus as a plain number, which means the same as the pair', (t) => {
  const money = new CustomNumberCounterKind({ ...integers.numbers, name: 'money' }, { bodyBytesMax: 1_000, depthMax: 8 })
  for (
    const [kind, pair, packed] of [
      [integers, [5, 0], 5],
      [integers, [5, 1], [5, 1]],
      [bigints, ['5', '0'], '5'],
      [bigints, ['5', '1'], ['5', '1']]
    ] as const
  ) {
    const kept = kind.decode(pair, '')
    t.deepEqual([kind.encodeCompact(kept), kind.encode(kept), kind.decode(packed, '')], [packed, pair, kept])
  }
  t.deepEqual(
    [money.encodeCompact(5), money.decode(5, ''), money.decode([5, 0], '')],
    [[5, 0], undefined, 5],
    "users' numbers are pairs always: hosts that do not know them show them as they come"
  )
  t.end()
})

test('reads negative zero as zero', (t) => {
  const kept = integers.decode([-0, -0], '')
  t.ok(Object.is(kept, 0))
  t.deepEqual(integers.encode(kept), [0, 0])
  t.ok(Object.is(integer.sum([-0, -0]), 0), 'and a sum is never minus zero')
  t.end()
})

test('sums safe integers exactly when partial sums leave the safe range', async (t) => {
  await holds(
    t,
    'and where it leaves the range itself, it is the nearest number',
    fc.property(fc.array(safe, { maxLength: 30 }), (list) => {
      return integer.sum(list) === Number(list.reduce((sum, n) => sum + BigInt(n), 0n))
    }),
    2_000
  )
  t.equal(integer.sum([max, max, -max, -max, 5]), 5)
  t.equal(integer.sum([max, 2, -max]), 2)
  t.equal(integer.sum([]), 0)
  t.equal(bigint.sum([10n ** 30n, 1n, -(10n ** 30n)]), 1n)
})

test('accepts a bigint up to its limit of digits, and not above', (t) => {
  const numbers = bigintOf(5)
  t.equal(numbers.decode('99999'), 99_999n)
  t.equal(numbers.decode('100000'), undefined, 'one above')
  t.ok(numbers.fits(99_999n) && numbers.fits(-99_999n))
  t.notOk(numbers.fits(100_000n) || numbers.fits(-100_000n))
  t.equal(bigint.decode('9'.repeat(1_000)), 10n ** 1_000n - 1n)
  t.equal(bigint.decode('9'.repeat(1_001)), undefined)
  t.end()
})

/** Arrays nested to the given depth. */
function nested(depth: number): unknown {
  let json: unknown = 1
  for (let i = 0; i < depth; i += 1) json = i % 2 === 0 ? [json] : { a: json }
  return json
}

test('stores the body of an unknown kind unchanged, within the limits of bytes and depth', async (t) => {
  const kind = new TextKind('mood', { bodyBytesMax: 100, depthMax: 64 })
  await holds(
    t,
    'any JSON that fits',
    fc.property(fc.jsonValue(), (json) => {
      const kept = kind.decode(json)
      const text = JSON.stringify(json)
      return Buffer.byteLength(text) <= 100 ? kept === text && JSON.stringify(kind.encode(kept)) === text : kept === undefined
    }),
    500
  )
  t.equal(kind.decode('x'.repeat(98)), `"${'x'.repeat(98)}"`, 'at the bound of bytes, quotes counted')
  t.equal(kind.decode('x'.repeat(99)), undefined, 'one above')
  t.equal(kind.decode('é'.repeat(50)), undefined, 'counted in bytes')
  t.equal(kind.decode(null), 'null', 'null is a body')
  t.equal(kind.decode(undefined), undefined)
  const deep = new TextKind('mood', { bodyBytesMax: 10_000, depthMax: 64 })
  t.notEqual(deep.decode(nested(64)), undefined, 'at the bound of depth')
  t.equal(deep.decode(nested(65)), undefined, 'one above')
  t.equal(new TextKind('mood', { bodyBytesMax: 1e9, depthMax: 64 }).decode(nested(200_000)), undefined, 'however deep it is')
})
