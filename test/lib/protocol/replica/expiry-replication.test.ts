/**
 * Tests how expiries are sent to peers, and how received expiries are applied.
 */
import test from 'tape'
import { link, type Until } from '../../../../index.js'
import { Clock } from '../../../support/clock.js'
import { codeOf, FakePeer } from '../../../support/stores.js'
import { cellsOf, chain, goTo, graceMs, keptMs, lifeMs, mortal, newMs, phaseOf, skewMsMax, sorts } from './expiring-stores.js'

/** The columns of ends in what was heard, by the host whose changes they were; undefined where there was none. */
function heardEnds(peer: FakePeer): Map<string, unknown> {
  const hosts = new Map<number, string>()
  const heard = new Map<string, unknown>()
  for (const message of peer.heard.flat()) {
    if ('a' in message) {
      for (const key of Object.keys(message.a)) hosts.set(Number(key.split('~')[0]), key.split('~')[1] ?? '')
    }
    if (!('c' in message)) continue
    const [number, id] = Array.isArray(message.s) ? message.s : [message.s, '']
    if (id !== '') hosts.set(number, id.split('~')[0] ?? '')
    heard.set(hosts.get(number) ?? '', message.e)
  }
  return heard
}

test('sends the author’s expiry, paired with the latest known one if that differs', (t) => {
  const clock = new Clock()
  const [early, late] = [clock.date() + lifeMs, clock.date() + 2 * lifeMs]
  const cases: [what: string, alpha: Until | undefined, beta: Until | undefined, gamma: Until | undefined, e: unknown[]][] = [
    ['nobody said anything', undefined, undefined, undefined, [undefined, undefined, undefined]],
    ['one said', early, undefined, undefined, [[early], [[null, early]], [[null, early]]]],
    ['two said', early, late, undefined, [[[early, late]], [late], [[null, late]]]],
    ['all said the same', early, early, early, [[early], [early], [early]]],
    ['one said never', early, 'never', undefined, [[[early, 0]], [0], [[null, 0]]]]
  ]
  for (const [what, ...rest] of cases) {
    const e = rest.pop() as unknown[]
    const stores = chain(clock, 'α', 'β', 'γ')
    stores.forEach((store, i) => store.counter(what).increment(1, { expire: rest[i] as Until | undefined }))
    clock.run(100)
    const peer = new FakePeer(stores[1].createStream()).hello().say({ a: {}, u: 0 })
    clock.run(100)
    const heard = heardEnds(peer)
    t.deepEqual(['α', 'β', 'γ'].map((host) => heard.get(host)), e, what)
  }
  t.end()
})

test('adds an expiry on the wire only for the names that have one', (t) => {
  const clock = new Clock()
  const store = mortal(clock, 'α')
  const end = clock.date() + lifeMs
  store.counter('a').increment()
  store.counter('b').increment(1, { expire: end })
  store.counter('c').increment(1, { expire: 'never' })
  const peer = new FakePeer(store.createStream()).hello().say({ a: {}, u: 0 })
  clock.run(100)
  t.deepEqual(heardEnds(peer).get('α'), [null, end, 0])
  t.end()
})

test('ends the session with ERR_FRAME on an invalid expiry, and accepts nothing of the frame', (t) => {
  const clock = new Clock()
  const store = mortal(clock, 'α')
  const ended: string[] = []
  store.on('disconnect', (_, error) => ended.push(codeOf(error)))
  const end = clock.date() + lifeMs
  const wrong: unknown[] = [
    null,
    5,
    'never',
    {},
    [],
    [end, end],
    [-1],
    [0.5],
    ['5'],
    [true],
    [{}],
    [Number.MAX_SAFE_INTEGER + 1],
    [[]],
    [[end]],
    [[end, end, end]],
    [[end, -1]],
    [[-1, end]],
    [[end, '5']],
    [[end, [end]]],
    [[[end, end], end]],
    [[end, 0.5]],
    [[end, true]]
  ]
  for (const e of wrong) {
    const peer = new FakePeer(store.createStream()).hello().say({ a: {}, u: 0 })
    peer.say({ s: [1, 'z~1'], k: 'counter', q: [1], n: ['n'], e, c: [[1, 0]] })
    clock.run(100)
    t.deepEqual([ended.splice(0), peer.heard.at(-1)], [['ERR_FRAME'], { b: 'frame' }], JSON.stringify(e))
  }
  t.deepEqual([store.names(), store.statistics().authors], [[], 1])
  t.end()
})

test('keeps a cell with a past expiry until the later expiry that is paired with it', (t) => {
  const clock = new Clock()
  const store = mortal(clock, 'α')
  const [old, later] = [clock.date() - keptMs, clock.date() + lifeMs]
  const peer = new FakePeer(store.createStream()).hello().say({ a: {}, u: 0 })
  const e = [old, [old, old], [old, later], [null, later], [old, null], [null, 0], [old, 0], [1, later]]
  peer.say({ s: [1, 'z~1'], k: 'counter', q: e.map(() => 1), n: e.map((_, i) => `${i}`), e, c: e.map(() => [1, 0]) })
  clock.run(100)
  t.deepEqual(store.names().map(({ name }) => name).sort(), ['2', '3', '5', '6', '7'])
  t.deepEqual(['2', '3', '5', '6', '7'].map((name) => store.counter(name).expire), [later, later, 'never', 'never', later])
  t.equal(store.explain('2')[0]?.cells[0]?.expire, old, 'what the author said is passed on as it was said')
  goTo(clock, later)
  t.deepEqual(store.names().map(({ name }) => name).sort(), ['5', '6'])
  t.end()
})

test('counts a change of a dropped name as held, without a refusal, doubt, new author or request', (t) => {
  const clock = new Clock()
  const store = mortal(clock, 'α')
  const told: unknown[] = []
  store.on('refused', (refusal) => told.push(refusal))
  const past = clock.date() - keptMs
  const peer = new FakePeer(store.createStream({ host: 'hand' })).hello().say({ a: {}, u: 0 })
  peer.say({ s: [1, 'z~1'], k: 'counter', q: [1], n: ['n'], e: [past], c: [[1, 0]] })
  peer.say({ s: [2, 'y~1'], k: 'counter', q: [1, 1, 1], n: ['m', 'n', 'o'], e: [null, past, null], c: [[1, 0], [1, 0], [1, 0]] })
  clock.run(1_000)
  const held = peer.heard.flat().flatMap((message) => ('a' in message ? [JSON.stringify([message.a, message.d])] : []))
  t.ok(held.some((text) => text.includes('~y~1":3},null]')), `of a known author it is acknowledged: ${held.join(' ')}`)
  peer.say({ a: { 1: 1, 2: 3 }, u: 4, y: true })
  clock.run(10_000)
  const { authors, duplicates } = store.statistics()
  t.deepEqual([told, store.names().map(({ name }) => name).sort(), authors, duplicates], [[], ['m', 'o'], 2, 2])
  t.deepEqual(store.doubts(), [])
  t.notOk(JSON.stringify(peer.heard).includes('"w":'), 'nothing is asked for')
  t.end()
})

test('keeps a change as dying when it arrives a millisecond before its name is over', (t) => {
  const clock = new Clock()
  const store = mortal(clock, 'α')
  const peer = new FakePeer(store.createStream()).hello().say({ a: {}, u: 0 })
  peer.say({ s: [1, 'z~1'], k: 'counter', q: [1], n: ['n'], e: [clock.date() + 1 - keptMs], c: [[1, 0]] })
  clock.settle()
  t.deepEqual([phaseOf(store), cellsOf(store)], ['dying', [1]])
  clock.run(5)
  t.deepEqual([phaseOf(store), cellsOf(store)], ['resting', [1]])
  t.end()
})

test('ignores a late change of an earlier name when the name was created again', (t) => {
  const clock = new Clock()
  const store = mortal(clock, 'α')
  const end = clock.date() + lifeMs
  const late = { s: [1, 'z~1'], k: 'counter', q: [1], n: ['n'], e: [end], c: [[7, 0]] }
  new FakePeer(store.createStream()).hello().say({ a: {}, u: 0 }).say(late)
  clock.run(100)
  t.equal(store.counter('n').value, 7)
  goTo(clock, end + newMs)
  store.counter('n').increment()
  new FakePeer(store.createStream()).hello('late').say({ a: {}, u: 0 }).say(late)
  clock.run(100)
  t.deepEqual([store.counter('n').value, store.counter('n').expire, cellsOf(store)], [1, null, [1]])
  t.end()
})

test('sends no change after an idle reconnect when names have expired', (t) => {
  const clock = new Clock()
  const [a, b] = [mortal(clock, 'α'), mortal(clock, 'β')]
  let cut = link(a, b)
  const sent = (): number => a.statistics().sentChanges + b.statistics().sentChanges
  a.counter('first').increment()
  for (const { write } of sorts) for (const store of [a, b]) write(store, { expire: clock.date() + lifeMs })
  b.counter('last').increment()
  for (const wait of [1_500, lifeMs, graceMs, graceMs + skewMsMax, skewMsMax, 2 * keptMs]) {
    clock.run(wait)
    const before = sent()
    cut()
    clock.run(1)
    cut = link(a, b)
    clock.run(1)
    t.deepEqual([sent() - before, a.coherent, b.coherent], [0, true, true], `${wait} ms later`)
  }
  t.end()
})
