/**
 * Tests that the default limits are frozen and consistent, and that overrides are validated.
 */
import { readdirSync, readFileSync } from 'node:fs'
import test, { type Test } from 'tape'
import { isGossipError } from '../../../lib/base/errors.js'
import { hostLimits } from '../../../lib/host/core/host-limits.js'
import { limits, silentPings, withLimits, type Limits } from '../../../lib/base/limits.js'
import { next, nodeOf, until } from '../../support/nodes.js'

/** Users of plain JavaScript can pass anything; so do we. */
function asLimits(overrides: unknown): Partial<Limits> {
  return overrides as Partial<Limits>
}

function refuses(t: Test, overrides: unknown, pattern: RegExp, name: string): void {
  try {
    withLimits(asLimits(overrides))
    t.fail(`${name} was taken`)
  } catch (error) {
    t.ok(isGossipError(error) && error.code === 'ERR_OPTION' && pattern.test(error.message), `${name}: ${String(error)}`)
  }
}

test('freezes the defaults', (t) => {
  t.ok(Object.isFrozen(limits))
  t.throws(() => Object.assign(limits, { pingMs: 1 }), TypeError)
  t.end()
})

test('returns a copy of the defaults without overrides', (t) => {
  for (const all of [withLimits(), withLimits({}), withLimits(undefined)]) {
    t.deepEqual(all, limits)
    t.notEqual(all, limits)
    t.notOk(Object.isFrozen(all))
  }
  t.end()
})

test('accepts every default, and the minimum, as an override', (t) => {
  t.deepEqual(withLimits(limits), limits)
  const least = Object.fromEntries(Object.keys(limits).map((name) => [name, 1]))
  t.deepEqual(withLimits(least), least)
  t.equal(withLimits({ cellsMax: Number.MAX_SAFE_INTEGER }).cellsMax, Number.MAX_SAFE_INTEGER, 'and the greatest')
  t.end()
})

test('changes only the overridden limit, and modifies neither the defaults nor its argument', (t) => {
  const overrides = Object.freeze({ pingMs: 7, rangesMax: 3 })
  t.deepEqual(withLimits(overrides), { ...limits, pingMs: 7, rangesMax: 3 })
  t.equal(limits.pingMs, 5_000)
  t.end()
})

test('ignores an override that is undefined', (t) => {
  t.deepEqual(withLimits({ pingMs: undefined, rangesMax: 3 }), { ...limits, rangesMax: 3 })
  t.end()
})

test('refuses an unknown limit, and names it', (t) => {
  refuses(t, { pingMS: 1 }, /there is no limit "pingMS".*"pingMs".*docs\/reference\/limits\.md/, 'another spelling')
  refuses(t, { pingMS: undefined }, /there is no limit "pingMS"/, 'another spelling, undefined')
  refuses(t, { toString: 1 }, /there is no limit "toString"/, 'what every object has')
  refuses(t, JSON.parse('{"__proto__": 1}'), /there is no limit "__proto__"/, 'a prototype')
  t.end()
})

test('refuses a limit that is not a whole number above zero, and names it', (t) => {
  const wrong: unknown[] = [
    0,
    -0,
    -1,
    0.5,
    1.5,
    NaN,
    Infinity,
    -Infinity,
    Number.MAX_SAFE_INTEGER + 1,
    '5',
    '',
    5n,
    true,
    null,
    [],
    [5],
    {},
    Symbol('5')
  ]
  for (const value of wrong) {
    refuses(t, { pingMs: value }, /limit pingMs must be a whole number above zero, not /, `${typeof value} ${String(value)}`)
  }
  refuses(t, { rangesMax: 3, pingMs: 0 }, /limit pingMs/, 'one wrong beside one right')
  t.end()
})

test('has defaults that fit each other as documented', (t) => {
  t.ok(limits.batchBytes * 4 <= limits.frameBytesMax, 'our frames are far smaller than what others accept')
  t.ok(limits.bodyBytesMax * 4 <= limits.frameBytesMax, 'a body stays well under a frame')
  t.ok(limits.bodyBytesMax + limits.nameBytesMax + limits.partBytesMax < limits.batchBytes, 'one change fits into a batch')
  t.ok(limits.pingMs * silentPings < limits.timeoutMs, 'a peer is silent before it is given up')
  t.ok(limits.haveMs < limits.pingMs && limits.roundMs < limits.pingMs, 'acknowledgements and rounds come between pings')
  t.ok(limits.helloMs <= limits.timeoutMs, 'a hello is not waited for longer than anything else')
  t.end()
})

/** A limit, another one that must leave room for it, and the most that is left. */
const pairs: readonly [given: Partial<Limits>, limit: keyof Limits, most: number, other: keyof Limits][] = [
  [{ nameBytesMax: 10, partBytesMax: 10 }, 'bodyBytesMax', 1_048_576 - 632, 'frameBytesMax'],
  [{ frameBytesMax: 100_000, nameBytesMax: 10, partBytesMax: 10 }, 'bodyBytesMax', 100_000 - 632, 'frameBytesMax'],
  [{ nameBytesMax: 10, partBytesMax: 10 }, 'removedBytesMax', 1_048_576 - 632, 'frameBytesMax'],
  [{ nameBytesMax: 10, partBytesMax: 10 }, 'digitsMax', (1_048_576 - 632) / 2, 'frameBytesMax'],
  [{}, 'packetBytesMax', 1_048_576 - 6, 'frameBytesMax'],
  [{ nameBytesMax: 10, partBytesMax: 10 }, 'batchBytes', 1_048_576 - 632, 'frameBytesMax'],
  [{}, 'batchMessages', 4_096, 'messagesMax'],
  [{}, 'depthMax', 32_764, 'frameDepthMax'],
  [{ timeoutMs: 23_000 }, 'pingMs', 9_999, 'timeoutMs'],
  [{}, 'backoffMsMin', 30_000, 'backoffMsMax']
]

test('refuses conflicting limits with both names, and accepts them at the boundary', (t) => {
  for (const [more, limit, most, other] of pairs) {
    const given = { [other]: limits[other], ...more }
    t.doesNotThrow(() => hostLimits({ ...given, [limit]: most }), `${limit} ${most}`)
    try {
      hostLimits({ ...given, [limit]: most + 1 })
      t.fail(`${limit} ${most + 1} was taken`)
    } catch (error) {
      t.match(String(error), new RegExp(`ERR_OPTION: ${limit} ${most + 1} must be below ${other} .* room for ${most}:`))
    }
  }
  t.end()
})

test('raises a default when a given limit needs more room, as released programs expect', async (t) => {
  for (const [more, limit, most, other] of pairs) {
    if (more[other] !== undefined) continue
    const all = hostLimits({ ...more, [limit]: 2 * most })
    if (limit !== 'batchBytes') t.equal(all[limit], 2 * most)
    t.ok(all[other] > limits[other], `${other} ${all[other]}`)
  }
  const text = 'x'.repeat(1_500_000)
  const options = { limits: { bodyBytesMax: 2_000_000, batchBytes: 65_536 } }
  const hub = nodeOf(t, 'hub', { ...options, listen: 'tcp://127.0.0.1:0' })
  const [uri] = await next(hub, 'listening')
  const other = nodeOf(t, 'other', { ...options, connect: uri })
  hub.store.register('text').write(text)
  await until('the value arrived', () => other.store.register('text').value === text)
  t.pass('and the largest value reaches a host of the same limits')
})

test('lowers a default to fit a given limit', (t) => {
  t.deepEqual(hostLimits(), limits, 'and to no other default')
  const { frameBytesMax, bodyBytesMax, removedBytesMax, packetBytesMax, batchBytes } = hostLimits({ frameBytesMax: 10_000 })
  t.deepEqual([frameBytesMax, bodyBytesMax, removedBytesMax, packetBytesMax], [10_000, 6_416, 6_416, 9_994])
  t.ok(batchBytes >= 1)
  t.equal(hostLimits({ timeoutMs: 2_300 }).pingMs, 999)
  t.equal(hostLimits({ backoffMsMax: 50 }).backoffMsMin, 50)
  t.throws(
    () => hostLimits({ frameBytesMax: 1_000 }),
    /ERR_OPTION: bodyBytesMax 16384 must be below frameBytesMax 1000, which has room for 0:/
  )
  t.end()
})

test('leaves room in a frame for the largest change', (t) => {
  const { batchBytes, bodyBytesMax, frameBytesMax } = hostLimits({ bodyBytesMax: 1_000_000 })
  t.ok(6 * batchBytes + bodyBytesMax < frameBytesMax)
  t.end()
})

test('has the defaults that the pages under spec state', (t) => {
  const folder = new URL('../../../spec/', import.meta.url)
  const page = readdirSync(folder).map((name) => readFileSync(new URL(name, folder), 'utf8')).join('')
  const units = new Map([['s', 1_000], ['MiB', 1 << 20]])
  const told = [...page.matchAll(/`(\w+)`\s\(([\d,]+)\s?(\w*)\)/g)].filter(([, name = '']) => Object.hasOwn(limits, name))
  t.ok(told.length >= 10, `${told.length} are told`)
  for (const [, name = '', number = '', unit = ''] of told) {
    t.equal(limits[name as keyof Limits], Number(number.replaceAll(',', '')) * (units.get(unit) ?? 1), name)
  }
  t.end()
})
