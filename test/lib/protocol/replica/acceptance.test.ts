/**
 * Tests the code with which a host refuses a peer's change, and that it stores the change beside it.
 */
import test from 'tape'
import { link, type StoreOptions } from '../../../../index.js'
import { Clock } from '../../../support/clock.js'
import { FakePeer, storeAt } from '../../../support/stores.js'

type Case = [code: string, when: string, limits: StoreOptions['limits'], good: object, bad: object]

const counter = (name: string, body: unknown = 1): object => ({ k: 'counter', n: [name], c: [body] })
const element = (text: string): object => ({ k: 'set', n: ['s'], p: [`=${text}`], c: [[1, {}]] })
const register = (name: string, value: string, aheadMs = 0): object => ({
  k: 'register',
  n: [name],
  c: [[(Math.floor(new Clock().date()) + aheadMs) * 1_024, value]]
})
const unknown = (name: string, body: string): object => ({ k: 'later', n: [name], c: [body] })
const quote = { k: '-counter', n: ['a'], p: ['hand~1'], c: [[1, 0]] }
const large = 'x'.repeat(4_000)

const cases: Case[] = [
  ['name', 'a name is one byte too long', { nameBytesMax: 4 }, counter('éé'), counter('ééx')],
  ['name', 'a name is empty', {}, counter('a'), counter('')],
  ['part', 'an element is one byte too long', { partBytesMax: 4 }, element('abc'), element('abcd')],
  ['part', "a long element looks like an author's id", { partBytesMax: 4 }, quote, element('hand~1')],
  ['body', 'a count is negative', {}, counter('a', [1, 0]), counter('b', [-1, 0])],
  ['skew', 'a stamp is too far ahead', { skewMsMax: 5_000 }, register('a', '', 4_900), register('b', '', 6_000)],
  ['elements', 'a set is full', { elementsMax: 1 }, element('a'), element('b')],
  ['room', 'the store has cellsMax cells', { cellsMax: 1 }, counter('a'), counter('b')],
  ['room', 'a value exceeds bytesMax', { bytesMax: 4_000 }, register('a', ''), register('b', large)],
  ['share', 'a value exceeds authorBytesMax', { authorBytesMax: 4_000 }, register('a', ''), register('b', large)],
  ['unknown', 'unknown kinds exceed unknownBytesMax', { unknownBytesMax: 4_000 }, unknown('a', ''), unknown('b', large)],
  ['authors', 'the store has authorsMax authors', { authorsMax: 2 }, counter('a'), { ...counter('b'), s: [1, 'other~1'] }]
]

for (const [code, when, limits, good, bad] of cases) {
  test(`refuses with ${code} when ${when}`, (t) => {
    const clock = new Clock()
    const store = storeAt(clock, 'host', { limits })
    store.on('filling', () => {})
    new FakePeer(store.createStream()).hello().say([{ s: [0, 'hand~1'], q: [1], ...good }, { s: 0, q: [2], ...bad }])
    clock.run(100)
    t.deepEqual([store.statistics().cells, store.peers()[0]?.refused], [1, { [code]: 1 }])
    t.end()
  })
}

test('gets a change that was too far ahead when its time has come', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'host', { limits: { skewMsMax: 1_000 } })
  const ahead = storeAt(clock, 'ahead', { now: () => clock.date() + 5_000 })
  ahead.register('r').write('early')
  link(store, ahead)
  clock.run(3_500)
  t.equal(store.register('r').value, undefined)
  clock.run(2_000)
  t.equal(store.register('r').value, 'early')
  t.end()
})
