/**
 * Tests the handle of a register: which values it takes, and what it returns.
 */
import { isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import test from 'tape'
import { createStore, limits, type Json, type Register, type Store } from '../../../../index.js'
import { Clock } from '../../../support/clock.js'
import { character, holds } from '../../../support/property.js'
import { storeAt, storesAt } from '../../../support/stores.js'
import { thrown } from '../../../support/thrown.js'
import { wire, nested } from './registers.js'

type Expect<Holds extends true> = Holds
type Same<A, B> = (<T>() => T extends A ? 1 : 2) extends (<T>() => T extends B ? 1 : 2) ? true : false

function isNumber(value: Json): value is number {
  return typeof value === 'number'
}

/** A value whose type `check` narrows, and a value without a check. */
export function typed(store: Store) {
  const narrow: number | undefined = store.register('x', { check: isNumber }).value
  const both = store.register('x', { check: isNumber, expire: 'never' }).value
  return [both, store.register('x', { expire: 'never' }).value, narrow] as const
}

/** Each line is a compile error if its type is wrong. */
export type Proofs = [
  Expect<Same<ReturnType<typeof typed>, readonly [number | undefined, Json | undefined, number | undefined]>>,
  Expect<Same<Register['value'], Json | undefined>>,
  Expect<Same<Register<number>['value'], number | undefined>>,
  Expect<Same<Parameters<Register<number>['write']>[0], number>>,
  Expect<Same<ReturnType<Register<'on' | 'off'>['read']>['value'], 'on' | 'off' | undefined>>
]

test('holds the last written value until it is cleared', (t) => {
  const store = storeAt(new Clock(), 'α')
  const mode = store.register('mode')
  t.equal(mode.name, 'mode')
  t.equal(mode.value, undefined, 'nothing at first')
  t.deepEqual(mode.read(), { coherent: true, value: undefined })
  t.deepEqual(mode.write('day'), { coherent: true, value: 'day' })
  t.deepEqual(mode.write({ night: [1, null] }), { coherent: true, value: { night: [1, null] } })
  t.deepEqual(mode.read(), { coherent: true, value: { night: [1, null] } })
  t.deepEqual(mode.clear(), { coherent: true, value: undefined })
  t.equal(mode.value, undefined)
  t.deepEqual(mode.write(null), { coherent: true, value: null }, 'null is a value')
  t.deepEqual(storeAt(new Clock(), 'β', { expect: ['γ'] }).register('x').write(1), { coherent: false, value: 1 })
  t.end()
})

test('keeps no state in a handle: creating one writes nothing, and two handles of a name read the same', (t) => {
  const store = storeAt(new Clock(), 'α')
  const [one, other] = [store.register('x'), store.register('x', { check: isNumber })]
  t.deepEqual([store.statistics().cells, store.names()], [0, []])
  one.write(3)
  t.equal(other.value, 3)
  other.write(4)
  t.equal(one.value, 4)
  t.deepEqual(store.names(), [{ kind: 'register', name: 'x' }])
  t.equal(store.counter('x').value, 0, 'a counter of the same name is another thing')
  t.equal(store.statistics().cells, 1, 'however often it is written')
  t.end()
})

test('copies values, so that neither readers nor the writer can change them afterwards', (t) => {
  const store = storeAt(new Clock(), 'α')
  const x = store.register('x')
  const mine = { list: [1, 2] }
  x.write(mine)
  mine.list.push(3)
  const [first, second] = [x.value, x.value]
  t.deepEqual(first, { list: [1, 2] })
  t.notEqual(first, second)
  Object.assign(first as object, { list: 'gone' })
  t.deepEqual([second, x.value], [{ list: [1, 2] }, { list: [1, 2] }])
  let shown: unknown = null
  store.on('change', ({ body }) => {
    shown = body
  })
  x.write([mine])
  Object.assign((shown as Json[])[1] as object, ['gone'])
  t.deepEqual(x.value, [{ list: [1, 2, 3] }], 'nor can those who are shown the change')
  t.end()
})

test('reads every JSON value back equal, locally and at another host', async (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'α', 'β')
  wire(a, b)
  clock.run(500)
  const odd: fc.Arbitrary<unknown> = fc.constantFrom(
    '',
    '\ud83d',
    '\u0000\u2028\n',
    { ['__proto__']: 1, constructor: null, length: 0, '': '' },
    JSON.parse('{"__proto__": {"a": []}}'),
    1e308,
    5e-324,
    Number.MAX_SAFE_INTEGER + 2,
    [[], {}, [[]]],
    Object.assign(Object.create(null) as object, { a: 1 })
  )
  const any = fc.oneof({ weight: 4, arbitrary: fc.jsonValue({ stringUnit: character }) }, odd)
  await holds(
    t,
    'minus zero as zero',
    fc.property(any, (value) => {
      a.register('x').write(value as Json)
      clock.run(100)
      const plain = JSON.parse(JSON.stringify(value)) as unknown
      return [a, b].map((store) => store.register('x')).every((x) => isDeepStrictEqual([x.value, x.read().value], [plain, plain]))
    }),
    500
  )
})

function cycle(): unknown {
  const cyclic: { me?: unknown } = {}
  cyclic.me = [cyclic]
  return cyclic
}

test('throws ERR_OPTION and changes nothing when a value is not JSON', (t) => {
  const store = storeAt(new Clock(), 'α')
  const x = store.register('x')
  x.write('before')
  let changes = 0
  store.on('change', () => {
    changes += 1
  })
  const wrong: [string, unknown][] = [
    ['undefined', undefined],
    ['NaN', NaN],
    ['Infinity', -Infinity],
    ['a bigint', 1n],
    ['a symbol', Symbol('x')],
    ['a function', () => 1],
    ['a Date', new Date(0)],
    ['a Map', new Map()],
    [
      'a class',
      new (class Point {
        readonly x = 1
      })()
    ],
    ['a boxed number', Object(1)],
    ['bytes', new Uint8Array(1)],
    ['a regular expression', /x/],
    ['an error', new Error('x')],
    ['a cycle', cycle()],
    ['an object with its own way to JSON', { toJSON: () => 1 }]
  ]
  for (const [name, value] of wrong) {
    t.equal(thrown(() => x.write(value as Json)), 'ERR_OPTION', name)
    t.equal(thrown(() => x.write([{ deep: value }] as Json)), 'ERR_OPTION', `${name}, inside`)
  }
  t.deepEqual([x.value, changes, store.statistics().cells], ['before', 0, 1])
  t.end()
})

test('throws ERR_OPTION for sparse arrays and for arrays that are not plain', (t) => {
  const x = storeAt(new Clock(), 'α').register('x')
  class Sly extends Array<number> {
    toJSON(): unknown {
      return undefined
    }
  }
  const wrong: [string, unknown][] = [
    ['a hole', [, 1]],
    ['nothing but holes', new Array(5)],
    ['more holes than a string can tell', new Array(2 ** 32 - 1)],
    ['a class of arrays', new (class List extends Array<number> {})()],
    ['one with its own way to JSON', new Sly()],
    ['an array with a key', Object.assign([1], { key: 1 })],
    ['a symbol as key', { [Symbol('key')]: 1 }],
    ['a hidden way to JSON', Object.defineProperty({ a: 1 }, 'toJSON', { value: () => undefined })]
  ]
  for (const [name, value] of wrong) t.equal(thrown(() => x.write(value as Json)), 'ERR_OPTION', name)
  t.end()
})

test('limits a value to depthMax levels and bodyBytesMax bytes', (t) => {
  const clock = new Clock()
  const bounds = { bodyBytesMax: 600, depthMax: 8 }
  const [a, b] = [storeAt(clock, 'α', { limits: bounds }), storeAt(clock, 'β', { limits: bounds })]
  wire(a, b)
  clock.run(500)
  const list = Array<number>(299).fill(1)
  const fits: [string, Json][] = [
    ['depth', nested(8)],
    ['bytes, quotes counted', 'x'.repeat(598)],
    ['bytes of two', 'é'.repeat(299)],
    ['a list', list]
  ]
  const not: [string, Json][] = [
    ['depth', nested(9)],
    ['bytes', 'x'.repeat(599)],
    ['bytes of two', `é${'x'.repeat(597)}`],
    ['a list', [...list, 1]]
  ]
  for (const [name, value] of fits) {
    a.register('x').write(value)
    clock.run(100)
    t.deepEqual(b.register('x').value, value, `${name}: at the bound it is written, and taken`)
  }
  for (const [name, value] of not) t.equal(thrown(() => a.register('x').write(value)), 'ERR_OPTION', `${name}: one above`)
  t.deepEqual(b.register('x').value, list)
  const wide = storeAt(clock, 'γ')
  t.deepEqual(wide.register('x').write(nested(limits.depthMax)).value, nested(limits.depthMax), 'so deep by default')
  t.equal(thrown(() => wide.register('x').write(nested(limits.depthMax + 1))), 'ERR_OPTION')
  t.equal(thrown(() => wide.register('x').write(nested(100_000))), 'ERR_OPTION', 'however deep it is')
  t.equal(wide.register('y').write('x'.repeat(limits.bodyBytesMax - 2)).value, 'x'.repeat(limits.bodyBytesMax - 2))
  t.equal(thrown(() => wide.register('y').write('x'.repeat(limits.bodyBytesMax - 1))), 'ERR_OPTION')
  t.end()
})

test('reads a value as undefined, and does not write it, when check rejects it', (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'α', 'β')
  wire(a, b)
  const number = b.register('x', { check: isNumber })
  a.register('x').write('text')
  clock.run(500)
  t.deepEqual([number.value, number.read()], [undefined, { coherent: true, value: undefined }])
  t.equal(b.register('x').value, 'text', 'while another handle reads it')
  t.equal(thrown(() => number.write('7' as unknown as number)), 'ERR_OPTION')
  t.equal(b.register('x').value, 'text', 'and nothing was written')
  t.deepEqual(number.write(7), { coherent: true, value: 7 })
  number.clear()
  a.register('x').write('text again')
  clock.run(500)
  t.equal(number.clear().value, undefined)
  clock.run(500)
  t.equal(a.register('x').value, undefined, 'what it does not take it clears all the same')
  t.deepEqual(typed(b), [undefined, undefined, undefined])
  t.end()
})

test('rethrows the error and writes nothing when check throws', (t) => {
  const store = storeAt(new Clock(), 'α')
  store.register('x').write(1)
  const mine = new Error('mine')
  const fussy = store.register('x', {
    check: (_value): _value is number => {
      throw mine
    }
  })
  for (
    const [name, run] of [['value', () => fussy.value], ['read', () => fussy.read()], ['write', () => fussy.write(2)]] as const
  ) {
    try {
      run()
      t.fail(`${name}: nothing was thrown`)
    } catch (error) {
      t.equal(error, mine, name)
    }
  }
  t.equal(store.register('x').value, 1)
  t.end()
})

test('throws ERR_OPTION immediately when check is not a function or an option is unknown', (t) => {
  const store = storeAt(new Clock(), 'α')
  for (const check of ['number', null, 1, {}]) {
    t.equal(thrown(() => store.register('x', { check } as object)), 'ERR_OPTION', String(check))
  }
  t.end()
})

test('allows reads and throws ERR_CLOSED for writes after close', async (t) => {
  const store = storeAt(new Clock(), 'α')
  const x = store.register('x')
  x.write(1)
  await store.close()
  for (
    const [name, run] of [['write', () => x.write(2)], ['clear', () => x.clear()], ['extend', () => x.extend('never')]] as const
  ) {
    t.equal(thrown(run), 'ERR_CLOSED', name)
  }
  t.equal(thrown(() => store.register('empty').clear()), 'ERR_CLOSED', 'even where there is nothing to clear')
  t.equal(store.register('x').value, 1)
})

test('refuses a new local register at cellsMax, and still writes existing ones', (t) => {
  const store = createStore({ host: 'α', limits: { cellsMax: 1 } })
  store.register('x').write(1)
  t.equal(thrown(() => store.register('y').write(1)), 'ERR_FULL')
  t.equal(store.register('x').write(2).value, 2)
  t.equal(store.register('y').clear().value, undefined, 'to clear nothing needs no room')
  t.end()
})

test('returns a copy from write that equals a later read', (t) => {
  const register = storeAt(new Clock(), 'a').register('x')
  const value = JSON.parse('{"list":[-0,{"__proto__":{"a":1}}]}') as { list: Json[] }
  const written = register.write(value).value
  value.list.push(1)
  t.ok(isDeepStrictEqual(written, register.value))
  register.on('change', () => {
    if (register.value === 'first') register.write('by the listener')
  })
  t.deepEqual(register.write('first').value, register.value)
  t.end()
})

test('counts one byte for each character of a value, and two if one is beyond Latin-1', (t) => {
  const bytesOf = (value: string): number => {
    const store = storeAt(new Clock(), 'a')
    store.register('x').write(value)
    return store.statistics().bytes
  }
  t.equal(bytesOf('é'.repeat(1_001)) - bytesOf('é'), 1_000)
  t.equal(bytesOf('語'.repeat(1_001)) - bytesOf('語'), 2_000)
  t.end()
})
