/**
 * Tests which bodies and stamps of registers are refused, and how hosts recover from a wrong clock.
 */
import * as fc from 'fast-check'
import test, { type Test } from 'tape'
import { limits, type Doubt, type Limits, type Store } from '../../../../index.js'
import { RegisterKind } from '../../../../lib/protocol/kinds/register.js'
import { StampClock, stampsPerMs } from '../../../../lib/protocol/kinds/hybrid-clock.js'
import { Clock } from '../../../support/clock.js'
import { character, holds } from '../../../support/property.js'
import { FakePeer, storeAt } from '../../../support/stores.js'
import { skewed, wire, stamps, nested } from './registers.js'

/** The first stamp of the current millisecond, or of a later one. */
function stampOf(clock: Clock, aheadMs = 0): number {
  return (clock.date() + aheadMs) * stampsPerMs
}

/** A message with register changes of `author`. */
function written(author: string, seq: number, names: string[], bodies: unknown[], more: object = {}): object {
  return { s: [1, author], k: 'register', q: names.map((_, i) => (i === 0 ? seq : 1)), n: names, c: bodies, ...more }
}

/** The refusals that the event `refused` reports. */
function refusals(store: Store): [peer: string, code: string, count: number, by: string][] {
  const told: [string, string, number, string][] = []
  store.on('refused', ({ peer, code, count, by }) => told.push([peer.host ?? '', code, count, by]))
  return told
}

function reasons(...stores: Store[]): Doubt['why'][][] {
  return stores.map((store) => store.doubts().map(({ why }) => why))
}

test('accepts only bodies that a register can have written', async (t) => {
  const kind = new RegisterKind(new StampClock(limits), limits)
  const isProper = (body: unknown): boolean =>
    Array.isArray(body) && (body.length === 1 || body.length === 2) && Number.isSafeInteger(body[0]) && (body[0] as number) >= 0
  const stamp = fc.oneof(fc.maxSafeNat(), fc.anything(), fc.constantFrom(-1, 0.5, NaN, 2 ** 53, '1', null, -0))
  const value = fc.jsonValue()
  const body = fc.oneof(value, fc.tuple(stamp), fc.tuple(stamp, value), fc.tuple(stamp, value, value))
  await holds(
    t,
    'and given back as it came',
    fc.property(body, (json) => {
      const kept = kind.decode(json, '')
      return (kept !== undefined) === isProper(json) &&
        (kept === undefined || JSON.stringify(kind.encode(kept)) === JSON.stringify(json))
    }),
    2_000
  )
  await holds(
    t,
    'and its bytes are not underrated',
    fc.property(fc.maxSafeNat(), fc.jsonValue({ stringUnit: character }), (at, value) => {
      return kind.bytes(kind.decode([at, value], '')) >= Buffer.byteLength(JSON.stringify([at, value]))
    })
  )
})

/** A store, and a fake peer that it expects and is in sync with. */
function met(
  clock: Clock,
  bounds: Partial<Limits> = {}
): { store: Store; fakePeer: FakePeer; told: ReturnType<typeof refusals> } {
  const store = storeAt(clock, 'α', { expect: ['hand'], limits: bounds, stamps: 'near' })
  const told = refusals(store)
  return { store, told, fakePeer: new FakePeer(store.createStream()).hello().say({ a: {}, u: 0, y: true }) }
}

test('refuses a malformed body, or one with a part, and keeps the session', (t) => {
  const clock = new Clock()
  const { store, fakePeer, told } = met(clock, { bodyBytesMax: 100 })
  clock.run(100)
  const stamp = stampOf(clock)
  const improper: unknown[] = [
    null,
    1,
    'x',
    true,
    {},
    [],
    [null],
    ['1'],
    [-1],
    [0.5],
    [2 ** 53],
    [true, 1],
    [[stamp], 1],
    [stamp, 1, 2],
    { 0: stamp, 1: 1, length: 2 },
    [1, 0, 0],
    [stamp, 'x'.repeat(99)],
    [stamp, nested(65)]
  ]
  fakePeer.say(written('β~1', 1, improper.map((_, i) => `n${i}`), improper))
  t.deepEqual(told, [['hand', 'body', improper.length, 'us']])
  fakePeer.say(written('β~1', 50, ['x', 'x'], [[stamp, 1], [stamp, 2]], { p: ['part', '='] }))
  t.deepEqual(told.at(-1), ['hand', 'body', 2, 'us'], 'a register has no parts')
  fakePeer.say(written('β~1', 60, ['x', 'y'], [[stamp, 'taken'], [stamp, 'x'.repeat(98)]]))
  t.deepEqual([store.register('x').value, store.register('y').value], ['taken', 'x'.repeat(98)])
  t.deepEqual([store.names().length, store.peers()[0]?.connected, fakePeer.ended, told.length], [2, true, null, 2])
  t.deepEqual(reasons(store), [['refused']])
  clock.run(60_000)
  t.notOk(fakePeer.heard.flat().some((message) => 'w' in message), 'and none of it is asked for again')
  t.end()
})

test('refuses a stamp more than skewMsMax ahead, and requests and accepts it when its time has come', (t) => {
  const clock = new Clock()
  const { store, fakePeer, told } = met(clock)
  clock.run(100)
  const [most, above] = [stampOf(clock, limits.skewMsMax), stampOf(clock, limits.skewMsMax + 5_000)]
  const early = written('β~1', 2, ['early'], [[above, 'early']])
  fakePeer.say(written('β~1', 1, ['edge'], [[most, 'at the bound']])).say({ a: {}, u: 1 })
  t.deepEqual([store.register('edge').value, told], ['at the bound', []])
  fakePeer.say(early).say({ a: {}, u: 2, y: true })
  t.deepEqual(told, [['hand', 'skew', 1, 'us']])
  t.deepEqual([store.register('early').value, ...reasons(store)], [undefined, ['refused']])
  clock.run(100)
  const heard = fakePeer.heard.flat().findLast((message) => 'r' in message)
  t.deepEqual(heard, { a: { '2~β~1': 1 }, r: { skew: 1 }, y: true }, 'its sender is told')
  const asked = (): boolean => fakePeer.heard.flat().some((message) => 'w' in message)
  clock.runUntil(5_099)
  t.notOk(asked(), 'not a moment before')
  clock.run(100)
  t.ok(asked())
  fakePeer.say(early).say({ a: {}, u: 3, y: true })
  clock.run(100)
  t.deepEqual([store.register('early').value, told.length, ...reasons(store)], ['early', 1, []])
  t.end()
})

test('does not advance the local clock for a refused stamp, neither then nor when its time has come', (t) => {
  for (const [aheadMs, after] of [[65_000, 0], [65_000, 10_000], [1e12, 10_000]] as const) {
    const clock = new Clock()
    const { store, fakePeer, told } = met(clock)
    fakePeer.say(written('β~1', 1, ['x'], [[stampOf(clock, aheadMs), 'far']]))
    clock.run(after)
    store.register('x').write('ours')
    t.deepEqual([told.length, store.register('x').value, stamps(store, 'x')], [1, 'ours', { α: stampOf(clock) }])
    fakePeer.say(written('β~1', 2, ['y'], [[stampOf(clock, 60_000), 'near']]))
    store.register('z').write('ours')
    t.equal(stamps(store, 'z')['α'], stampOf(clock, 60_000) + 1, 'while one that was taken does')
  }
  t.end()
})

test('notifies a store whose clock is too far ahead, and keeps both in doubt until enough time has passed', (t) => {
  const clock = new Clock()
  const [ahead, right] = [skewed(clock, 'ahead', 70_000), skewed(clock, 'right', 0)]
  const [toldAhead, toldRight] = [refusals(ahead), refusals(right)]
  wire(ahead, right)
  clock.run(500)
  ahead.register('x').write('early')
  clock.run(500)
  t.deepEqual([toldRight, toldAhead], [[['ahead', 'skew', 1, 'us']], [['right', 'skew', 1, 'peer']]])
  t.deepEqual(reasons(ahead, right), [['refused'], ['refused']])
  t.notOk(ahead.coherent || right.coherent)
  right.register('y').write('right')
  clock.run(8_000)
  t.deepEqual([ahead.register('y').value, right.register('x').value], ['right', undefined])
  t.equal(stamps(right, 'y')['right'], stampOf(clock, -8_000), 'by its own clock')
  clock.run(8_000)
  t.equal(right.register('x').value, 'early')
  t.deepEqual(reasons(ahead, right), [[], []])
  t.deepEqual([toldRight.length, toldAhead.length], [1, 1], 'and it was refused once')
  t.end()
})

test('ends the doubt of a read-only host once it has accepted the refused change', (t) => {
  for (const [ours, theirs] of [[{}, { send: false }], [{ receive: false }, {}]] as const) {
    const clock = new Clock()
    const [ahead, right] = [skewed(clock, 'ahead', 70_000), skewed(clock, 'right', 0)]
    wire(ahead, right, ours, theirs)
    clock.run(500)
    ahead.register('x').write('early')
    clock.run(60_000)
    t.equal(right.register('x').value, 'early')
    t.deepEqual(reasons(ahead, right), [[], []])
  }
  t.end()
})

test('ends the doubt when a register was written often while the clock was ahead', (t) => {
  const clock = new Clock()
  const [ahead, right] = [skewed(clock, 'ahead', 120_000), storeAt(clock, 'right', { limits: { refusalsMax: 4 } })]
  wire(ahead, right)
  for (let i = 0; i < 6; i += 1) {
    ahead.register('x').write(i)
    clock.run(100)
  }
  clock.run(120_000)
  t.equal(right.register('x').value, 5)
  t.deepEqual(reasons(ahead, right), [[], []])
  t.end()
})

test('reads back an overwrite even when the clock was set back by hours before it', (t) => {
  const clock = new Clock()
  let aheadMs = 7_200_000
  const [a, b] = [storeAt(clock, 'α', { now: () => clock.date() + aheadMs }), skewed(clock, 'β', aheadMs)]
  wire(a, b)
  b.register('x').write('of β')
  clock.run(500)
  aheadMs = 0
  t.equal(a.register('x').write('of α').value, 'of α')
  clock.run(500)
  t.equal(b.register('x').value, 'of α')
  t.end()
})

/** A store writes while its clock is two hours ahead, and again after the clock is corrected. */
function setRight(t: Test, name: string): void {
  const clock = new Clock()
  let aheadMs = 7_200_000
  const [mended, other] = [storeAt(clock, 'mended', { now: () => clock.date() + aheadMs }), storeAt(clock, 'other')]
  wire(mended, other)
  mended.register('x').write('early')
  clock.run(500)
  aheadMs = 0
  mended.register(name).write('right')
  clock.run(8_000)
  t.deepEqual([mended, other].map((store) => store.register(name).value), ['right', 'right'])
}

test('writes other registers normally after a clock that was two hours ahead is corrected', (t) => {
  setRight(t, 'y')
  t.end()
})

test('overwrites the same register normally after a clock that was two hours ahead is corrected', (t) => {
  setRight(t, 'x')
  t.end()
})
