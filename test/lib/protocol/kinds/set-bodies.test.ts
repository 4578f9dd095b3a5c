/**
 * Tests that the kind `set` validates bodies, and encodes them back unchanged.
 */
import * as fc from 'fast-check'
import test from 'tape'
import { packSeqs, unpackSeqs } from '../../../../lib/protocol/kinds/set-reach.js'
import { SetKind } from '../../../../lib/protocol/kinds/set.js'
import { Clock } from '../../../support/clock.js'
import { holds } from '../../../support/property.js'
import { storeAt } from '../../../support/stores.js'
import { cellsOf, fakePeer, kind, max, refusals, said, values } from './sets.js'

const oddHost = fc.constantFrom('α', '__proto__', 'constructor', '0', '"\\', 'toString', '日本')
const host = fc.oneof(oddHost, fc.string({ minLength: 1, maxLength: 8 }))
const author = fc.tuple(host, fc.constantFrom('1', '0', 'zz9', 'a'.repeat(32))).map((parts) => parts.join('~')).filter(isAuthor)
const seq = fc.oneof(fc.integer({ min: 1, max: 9 }), fc.integer({ min: 1, max }))
const rising = fc.uniqueArray(seq, { minLength: 1, maxLength: 4 }).map((seqs) => seqs.sort((a, b) => a - b))
const upto = fc.dictionary(author, seq, { maxKeys: 5 })
const seen = fc.dictionary(author, rising, { maxKeys: 4 })
const added = fc.oneof(fc.constant(0), seq)
const elementBody = fc.tuple(added, upto)
const sparingBody = fc.tuple(author, rising, seen, fc.constantFrom(0, 50)).map(([id, seqs, above, from]) => {
  return [0, { [id]: seqs.at(-1) }, above, from, { [id]: packSeqs(seqs) }]
})
const clearBody = fc.tuple(fc.constant(0), upto, seen)

/** An independent definition of a valid author id. */
function isAuthor(id: string): boolean {
  return /^[^~\p{Cc}\p{Cs}]+~[0-9a-z]{1,32}$/u.test(id) && Buffer.byteLength(id.slice(0, id.indexOf('~'))) <= 64
}

function isSeq(value: unknown, min = 1): value is number {
  return Number.isSafeInteger(value) && (value as number) >= min
}

function isMap(value: unknown, isEntry: (entry: unknown) => boolean): boolean {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return false
  return Object.entries(value).every(([id, entry]) => isAuthor(id) && isEntry(entry))
}

function isRising(value: unknown): boolean {
  return Array.isArray(value) && value.length > 0 &&
    value.every((one, i) => isSeq(one, i === 0 ? 1 : (value[i - 1] as number) + 1))
}

/** Whether an honest host could have sent a body. */
function isBody(body: unknown, part: string): boolean {
  if (!Array.isArray(body)) return false
  const [adds, removed, above] = body as unknown[]
  if (!isMap(removed, (entry) => isSeq(entry))) return false
  const place = part.replace(/^@50\.1/, '')
  if (body.length !== (place === '' ? 3 : 2)) return false
  return place === '' ? adds === 0 && isMap(above, isRising) : place.startsWith('=') && isSeq(adds, 0)
}

function throughJson(value: unknown): unknown {
  return JSON.parse(JSON.stringify(value)) as unknown
}

test('encodes a decoded body back to the same JSON, and does not underestimate its bytes', async (t) => {
  const isCarried = (body: unknown, part: string): boolean => {
    const taken = kind.decode(throughJson(body), part)
    const text = JSON.stringify(body)
    return JSON.stringify(kind.encode(taken, part)) === text && kind.bytes(taken) >= Buffer.byteLength(text)
  }
  await holds(t, 'of an element', fc.property(elementBody, fc.string(), (body, element) => isCarried(body, `=${element}`)), 1_000)
  await holds(t, 'of a clear', fc.property(fc.oneof(clearBody, sparingBody), (body) => isCarried(body, '@50.1')), 1_000)
})

test('packs spared seqs into a few digits, and reads them back', async (t) => {
  t.equal(packSeqs([2, 3, 35, 1_059]), 'CBgBggB')
  await holds(t, 'any seqs', fc.property(rising, (seqs) => unpackSeqs(packSeqs(seqs))?.join() === seqs.join()), 300)
})

test('rejects a clear whose last items are invalid, or could be left out', (t) => {
  const texts = ['', 'A', 'gA', 'Bg', '!', 'K', `${'_'.repeat(11)}B`, `${'g'.repeat(300)}B`, 1, [1]]
  const tails = [[0], [50, 0], [0, {}], [-1], ['50'], [49], [51], [0, { 'b~1': 'B' }], [0, { 'a~1': 'B' }, 0]]
  for (const tail of [...tails, ...texts.map((text) => [0, { 'a~1': text }])])
    t.equal(kind.decode([0, { 'a~1': 9 }, {}, ...tail], '@50.1'), undefined, JSON.stringify(tail).slice(0, 40))
  t.equal(kind.decode([0, { 'a~1': 9 }, 50], '@50.1=x'), undefined, 'the cell of an element has no reach')
  t.notEqual(kind.decode([0, { 'a~1': 9 }, {}, 0, { 'a~1': 'J' }], ''), undefined)
  t.end()
})

test('stores a plain add as its seq, and an empty body as zero', (t) => {
  t.equal(kind.decode([7, {}], '=x'), 7)
  t.equal(kind.decode([0, {}], '=x'), 0)
  t.equal(kind.decode([0, {}, {}], ''), kind.empty)
  t.equal(typeof kind.decode([7, { 'a~1': 1 }], '=x'), 'object')
  t.end()
})

test('rejects bodies that no set can have written', async (t) => {
  const oddKey = fc.constantFrom('__proto__', '', '~', '~1', 'a~', 'a~A', 'a~1~2', 'a\u0000~1', 'a~-1', `${'é'.repeat(33)}~1`)
  const key = fc.oneof(author, fc.string(), oddKey)
  const oddEntry = fc.constantFrom(0, -1, 0.5, max + 1, '1', null, [], [0], [2, 1], [1, 1], [1, '2'])
  const entry = fc.oneof(seq, rising, oddEntry, fc.jsonValue({ maxDepth: 1 }))
  const map = fc.oneof(upto, seen, fc.dictionary(key, entry, { maxKeys: 3 }))
  const first = fc.oneof(added, fc.constantFrom(-1, 0.5, max + 1, '1', null, true))
  const mixed = fc.array(fc.oneof(first, map), { maxLength: 4 })
  const nearly = fc.oneof(elementBody, clearBody, fc.tuple(first, map), fc.tuple(first, map, map), mixed)
  const part = fc.constantFrom(
    '',
    '=',
    '=x',
    'x',
    ' =x',
    '＝x',
    '\u0000',
    '@50.1',
    '@50.1=x',
    '@50.1x',
    '@50=x',
    '@0.1=x',
    '@050.1',
    '@50.0',
    '@',
    '@=x'
  )
  await holds(
    t,
    'nearly proper ones',
    fc.property(nearly, part, (body, at) => {
      const given = throughJson(body)
      return (kind.decode(given, at) !== undefined) === isBody(given, at)
    }),
    5_000
  )
  await holds(
    t,
    'of any shape',
    fc.property(fc.jsonValue(), part, (body, at) => {
      return (kind.decode(body, at) !== undefined) === isBody(body, at)
    }),
    1_000
  )
  await holds(
    t,
    'and of what is no JSON',
    fc.property(fc.anything(), part, (body, at) => {
      return isBody(body, at) || kind.decode(body, at) === undefined
    }),
    1_000
  )
})

test('accepts a body of removedBytesMax and refuses one byte more, at any part', async (t) => {
  await holds(
    t,
    'counted as it counts its own',
    fc.property(elementBody, clearBody, (ofElement, ofClear) => {
      return ([[ofElement, '=x'], [ofClear, '']] as const).every(([body, part]) => {
        const removedBytesMax = kind.bytes(kind.decode(body, part))
        const [at, above] = [removedBytesMax, removedBytesMax - 1].map((bytes) =>
          new SetKind({ removedBytesMax: bytes, elementsMax: 1 })
        )
        const small = typeof kind.decode(body, part) === 'number'
        return at?.decode(body, part) !== undefined && (small || above?.decode(body, part) === undefined)
      })
    })
  )
})

test('refuses malformed bodies of a peer, notifies the peer, and stays intact', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'α')
  const told = refusals(store)
  const strange: [part: string, body: unknown][] = [
    ['x', [1, {}]],
    ['', [1, {}, {}]],
    ['', [0, {}]],
    ['=x', [1, {}, {}]],
    ['=x', [0]],
    ['=x', 1],
    ['=x', null],
    ['=x', {}],
    ['=x', '[1,{}]'],
    ['=x', [-1, {}]],
    ['=x', [1.5, {}]],
    ['=x', ['1', {}]],
    ['=x', [max + 1, {}]],
    ['=x', [1, []]],
    ['=x', [1, null]],
    ['=x', [1, 'a~1']],
    ['=x', [1, { a: 1 }]],
    ['=x', [1, { '~1': 1 }]],
    ['=x', [1, { 'a~': 1 }]],
    ['=x', [1, { 'a~LIFE': 1 }]],
    ['=x', [1, { 'a~1~1': 1 }]],
    ['=x', [1, { 'a~1': 0 }]],
    ['=x', [1, { 'a~1': -1 }]],
    ['=x', [1, { 'a~1': '1' }]],
    ['=x', [1, { 'a~1': max + 1 }]],
    ['=x', [1, { 'a~1': [1] }]],
    ['=x', [1, JSON.parse('{"__proto__":1}')]],
    ['=x', [1, JSON.parse('{"__proto__":{"a~1":1}}')]],
    ['=x', [1, { constructor: 1 }]],
    ['', [0, {}, { 'a~1': [] }]],
    ['', [0, {}, { 'a~1': [0] }]],
    ['', [0, {}, { 'a~1': [2, 1] }]],
    ['', [0, {}, { 'a~1': [1, 1] }]],
    ['', [0, {}, { 'a~1': 1 }]],
    ['', [0, {}, { 'a~1': ['1'] }]],
    ['', [0, {}, []]],
    ['', [0, {}, JSON.parse('{"__proto__":[1]}')]],
    ['=x', [1, Object.fromEntries(Array.from({ length: 20_000 }, (_, i) => [`host ${i}~1`, 1]))]]
  ]
  const peer = fakePeer(store)
  strange.forEach(([part, body], i) => peer.say(said('z~1', 1, [i + 1, part, body])))
  clock.run(200)
  t.deepEqual(told, strange.map(() => 'body by us'))
  t.deepEqual([store.names(), cellsOf(store), store.statistics().authors, peer.ended], [[], [0], 1, null])
  const places = new Set(strange.map(([part]) => part)).size
  t.ok(JSON.stringify(peer.heard).includes(`"r":{"body":${places}}`), 'the stranger is told in how many cells')
  peer.say(said('z~1', 1, [100, '=y', [100, { '__proto__~1': 3, 'constructor~1': 4 }]]))
  clock.run(200)
  t.deepEqual([values(store), told.length], [['y'], strange.length], 'odd names of hosts are names')
  t.deepEqual(store.explain('s')[0]?.cells[0]?.body, JSON.parse('[100,{"__proto__~1":3,"constructor~1":4}]'))
  t.end()
})
