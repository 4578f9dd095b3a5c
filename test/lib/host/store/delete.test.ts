/**
 * Tests `store.delete` and `store.deleteAll`. Random histories are in test/sim/deletions.ts.
 */
import test from 'tape'
import { bigint, link, type Store } from '../../../../index.js'
import { journals } from '../../../../lib/host/core/parts.js'
import { createSmallStore } from '../../../../addons/node/browser/create-small.js'
import { deleteAll } from '../../../../addons/entries/browser.js'
import { query } from '../../../../lib/host/store/query/live-query.js'
import { budget } from '../../../../addons/entries/kinds.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { ann, bob, hostOf, meet as meetSigned } from '../../../addons/signed/hosts.js'
import { Clock } from '../../../support/clock.js'
import { FakePeer, storeAt, storesAt } from '../../../support/stores.js'
import { codeOf, thrown } from '../../../support/thrown.js'
import { warningsIn } from '../../../support/warnings.js'

const minute = 60_000
const votes = { kind: 'counter', name: 'votes' }
const motd = { kind: 'register', name: 'motd' }
const tags = { kind: 'set', name: 'tags' }

function meet(clock: Clock, a: Store, b: Store, ms = 2_000): void {
  const cut = link(a, b)
  clock.run(ms)
  cut()
  clock.run(10)
}

function fill(store: Store): void {
  store.counter('votes').increment(10)
  store.register('motd').write('a secret')
  store.set('tags').add('a secret')
}

function valuesOf(store: Store): unknown[] {
  return [store.counter('votes').value, store.register('motd').value, store.set('tags').value]
}

/** Runs the clock until a promise has settled. Returns its value, or its error's code. */
async function finish(clock: Clock, promise: Promise<number>): Promise<unknown> {
  let result: unknown
  promise.then((count) => (result = count), (error: unknown) => (result = codeOf(error)))
  for (;;) {
    await new Promise(setImmediate)
    if (result !== undefined) return result
    clock.run(0)
  }
}

test('subtracts once, and keeps concurrent writes, when two hosts delete 400 days apart', (t) => {
  const clock = new Clock()
  const [a, b, c] = storesAt(clock, 'a', 'b', 'c')
  fill(a)
  a.counter('votes').decrement(3)
  for (const other of [b, c]) meet(clock, a, other)
  for (const other of [b, c]) for (const one of [votes, motd, tags]) other.delete(one)
  clock.run(1)
  a.counter('votes').increment()
  a.register('motd').write('later')
  a.set('tags').add('later')
  clock.run(400 * 1_440 * minute)
  for (const other of [b, c, b]) meet(clock, a, other)
  for (const store of [a, b, c]) t.deepEqual(valuesOf(store), [1, 'later', ['later']])
  t.end()
})

test('hides a name when it was cleared, is zero, or counts in bigint', (t) => {
  const store = storeAt(new Clock(), 'a')
  fill(store)
  store.counter('votes').reset()
  store.register('motd').clear()
  store.set('tags').clear()
  store.counter('empty').extend('never')
  store.counter('big', bigint).increment(2n ** 70n)
  t.deepEqual(store.names().map((one) => store.delete(one)), [true, true, true, true, true])
  t.deepEqual(store.names(), [])
  t.equal(store.counter('big', bigint).increment().value, 1n)
  t.end()
})

test('leaves no cell, and reports no marker as expired, when deleted names expire', (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'a', 'b')
  const expired: string[] = []
  a.on('expire', ({ kind }) => expired.push(kind))
  fill(a)
  for (const handle of [a.counter('votes'), a.register('motd'), a.set('tags')]) handle.extend(clock.date() + minute)
  meet(clock, a, b)
  for (const one of [votes, motd, tags]) b.delete(one)
  meet(clock, a, b)
  clock.run(40 * minute)
  // Hosts that are cut off keep their counters.
  meet(clock, a, b)
  t.deepEqual([a.statistics().cells, b.statistics().cells, expired.sort()], [0, 0, ['counter', 'register', 'set']])
  t.end()
})

test('keeps names deleted, also over a restart, when they are extended after the deletion', (t) => {
  for (const [until, cells] of [[120 * minute, 0], ['never', 6]] as const) {
    const [clock, shelf] = [new Clock(), new Shelf(new Chance(1))]
    const before = storeAt(clock, 'a', { journal: shelf.open(clock) })
    fill(before)
    const handles = [before.counter('votes'), before.register('motd'), before.set('tags')]
    for (const handle of handles) handle.extend(clock.date() + minute)
    for (const one of [votes, motd, tags]) before.delete(one)
    for (const handle of handles) handle.extend(until === 'never' ? until : clock.date() + until)
    clock.run(1_000)
    shelf.crash()
    clock.run(60 * minute)
    const after = storeAt(clock, 'a', { journal: shelf.open(clock) })
    clock.run(40 * minute)
    t.deepEqual([after.names(), valuesOf(after)], [[], [0, undefined, []]])
    clock.run(60 * minute)
    t.equal(after.statistics().cells, cells)
  }
  t.end()
})

test('brings nothing back when a name is deleted just after its expiry, and then revived', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a')
  store.counter('votes').increment(10, { expire: clock.date() + 1_000 })
  clock.run(2_000)
  t.equal(store.delete(votes), false)
  t.equal(store.counter('votes').increment(1, { expire: 'never' }).value, 1)
  t.end()
})

test('shows listeners only the finished deletion, and keeps what they write', (t) => {
  const clock = new Clock()
  const [a, b, c] = storesAt(clock, 'a', 'b', 'c')
  for (const store of [a, b, c]) store.counter('votes').increment(5)
  link(a, b)
  link(a, c)
  clock.run(1_000)
  const [subscribed, remote]: [number[], number[]] = [[], []]
  a.counter('votes').subscribe(() => subscribed.push(a.counter('votes').value))
  b.counter('votes').on('change', (value) => remote.push(value))
  a.delete(votes)
  t.deepEqual(subscribed, [0])
  clock.run(1_000)
  t.equal(remote.at(-1), 0)
  a.counter('votes').increment(5)
  a.once('change', () => a.counter('votes').increment(2))
  a.delete(votes)
  clock.run(1_000)
  t.deepEqual([a, b, c].map((store) => store.counter('votes').value), [2, 2, 2])
  t.end()
})

test('asks the rights about the deleted kind when a marker arrives', (t) => {
  const clock = new Clock()
  const asked = new Set<string>()
  const a = storeAt(clock, 'a', { authorize: () => ({ write: ({ kind }) => asked.add(kind) && kind === 'register' }) })
  const page = storeAt(clock, 'page')
  fill(a)
  meet(clock, a, page)
  for (const one of [votes, motd]) page.delete(one)
  meet(clock, a, page)
  t.deepEqual([a.names(), a.counter('votes').value, [...asked].sort()], [[tags, votes], 10, ['counter', 'register']])
  t.end()
})

test('reads a deletion when the store is the small one of pages', (t) => {
  const clock = new Clock()
  const [a, page] = [storeAt(clock, 'a'), createSmallStore({ host: 'page', time: clock, now: clock.date })]
  link(a, page)
  page.counter('votes').increment(10)
  clock.run(1_000)
  a.delete(votes)
  clock.run(1_000)
  t.deepEqual([page.names(), page.counter('votes').increment().value], [[], 1])
  t.end()
})

test('refuses a marker when its body or part is not valid', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a')
  const bad: [string, string, unknown][] = [
    ['-counter', 'no author', [1, 0]],
    ['-counter', 'a~1', [-1, 0]],
    ['-counter', 'a~1', 1],
    ['-counter', 'a~1', [1, 0, null]],
    ['-counter', 'a~1', [1, 0, { 'no author': [1, 0] }]],
    ['-counter', 'a~1', [1, 0, { '': 'one' }]],
    ['-counter', 'a~1', [1, 0, Object.fromEntries(Array.from({ length: 65 }, (_, i) => [`a~${i}`, [1, 0]]))]],
    ['-register', '', [1, 'value']],
    ['-register', 'part', [1]],
    ['-set', '', 1]
  ]
  const peer = new FakePeer(store.createStream()).hello()
  peer.say(bad.map(([k, part, body], i) => ({ s: i === 0 ? [0, 'hand~1'] : 0, k, q: [i + 1], n: ['x'], p: [part], c: [body] })))
  clock.run(100)
  t.deepEqual([store.statistics().cells, store.peers()[0]?.refused], [0, { body: bad.length }])
  t.end()
})

test("sends a cancel in the frame of its counter's cell when it arrived after that cell", (t) => {
  const clock = new Clock()
  const relay = storeAt(clock, 'relay', { limits: { batchMessages: 1 } })
  const far = new FakePeer(relay.createStream()).hello('far').say({ a: {} })
  clock.run(100)
  new FakePeer(relay.createStream()).hello().say([
    { s: [0, 'hand~1'], k: 'counter', q: [2], n: ['votes'], c: [1] },
    { s: 0, k: '-counter', q: [1], n: ['votes'], c: [[0, 0]] }
  ])
  clock.run(1_000)
  const frames = far.heard.map((frame) => [frame].flat().flatMap((message) => ('k' in message ? [message.k] : [])))
  t.deepEqual(frames.find((kinds) => kinds.includes('counter')), ['-counter', 'counter'])
  t.end()
})

test('throws, and changes nothing, when the call is wrong or the store is closed', async (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a', { kinds: [budget] })
  fill(store)
  store.use(budget, 'votes').grant(1)
  const kinds = ['budget', '-counter', 'counter:other', undefined].map((kind) => ({ ...votes, kind }))
  for (const wrong of [...kinds, { ...votes, name: '' }, 'votes', null, undefined]) {
    t.equal(thrown(() => store.delete(wrong as never)), 'ERR_OPTION', JSON.stringify(wrong))
  }
  for (const wrong of [{ prefix: '' }, {}, { prefix: 'v', kind: 'budget' }, { prefix: 'v', kinds: [] }, 'v', undefined]) {
    t.equal(await store.deleteAll(wrong as never).catch(codeOf), 'ERR_OPTION', JSON.stringify(wrong))
  }
  void store.close()
  t.deepEqual(
    [thrown(() => store.delete(votes)), await store.deleteAll({ prefix: 'v' }).catch(codeOf)],
    ['ERR_CLOSED', 'ERR_CLOSED']
  )
  t.equal(store.names().length, 4)
  t.end()
})

test('deletes a counter whole or not at all when its quotes just fit into four times the limit', (t) => {
  for (const [markers, code, value] of [[3, null, 0], [4, 'ERR_FULL', 2]] as const) {
    const clock = new Clock()
    const store = storeAt(clock, 'deleter', { limits: { cellsMax: 2 } })
    for (const author of storesAt(clock, 'a', 'b')) {
      author.counter('votes').increment()
      meet(clock, author, store)
    }
    const peer = new FakePeer(store.createStream()).hello()
    for (let i = 0; i < markers; i += 1) peer.say({ s: [i, `h${i}~1`], k: '-counter', q: [1], n: ['votes'], c: [[0, 0]] })
    clock.run(100)
    t.deepEqual([thrown(() => store.delete(votes)), store.counter('votes').value], [code, value])
  }
  t.end()
})

test('deletes the names of a prefix and kind when deleteAll is called', async (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a')
  for (const name of ['_a', '_server/a', 'a/1', 'a/2', 'ab']) store.counter(name).increment()
  store.register('a/1').write(1)
  store.set('a/1').add('1')
  const counts = [{ prefix: 'a/', kind: 'set' }, { prefix: 'a/' }, { prefix: 'a/' }, { prefix: '_' }]
  t.deepEqual(await Promise.all(counts.map((options) => store.deleteAll(options))), [1, 3, 0, 1])
  t.deepEqual(store.names().map(({ kind, name }) => `${kind} ${name}`), ['counter _server/a', 'counter ab'])
  t.equal(await store.deleteAll({ prefix: '_server/' }), 1)
  t.end()
})

test('deletes the other names, and then rejects, when deleteAll meets a budget', async (t) => {
  const store = storeAt(new Clock(), 'a', { kinds: [budget] })
  store.use(budget, 'a/1').grant(1)
  for (const name of ['a/1', 'a/2']) store.counter(name).increment()
  t.match(await store.deleteAll({ prefix: 'a/' }).then(String, String), /ERR_OPTION.*"budget".*Pass kind/)
  t.deepEqual(store.names(), [{ kind: 'budget', name: 'a/1' }])
  t.equal(await store.deleteAll({ prefix: 'a/', kind: 'counter' }), 0, 'with a kind, it leaves the budget alone')
})

test('works in several turns, and spares new names, when deleteAll has much to do', async (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a')
  for (let i = 0; i < 1_000; i += 1) store.counter(`a/${i}`).increment()
  const deleting = store.deleteAll({ prefix: 'a/' })
  t.ok(store.names().length > 500, 'the first turn deletes only some')
  store.counter('a/new').increment()
  t.equal(await finish(clock, deleting), 1_000)
  t.deepEqual(store.names(), [{ kind: 'counter', name: 'a/new' }])
  t.end()
})

test('rejects, and says how far it came, when the store closes during deleteAll', async (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a')
  for (let i = 0; i < 1_000; i += 1) store.counter(`a/${i}`).increment()
  const deleting = store.deleteAll({ prefix: 'a/' })
  void store.close()
  t.equal(await finish(clock, deleting), 'ERR_CLOSED')
  t.match(await deleting.then(String, String), new RegExp(` ${1_000 - store.names().length} names`))
  t.end()
})

test('deletes all counters when deleteAll is called in a full store', async (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a', { limits: { cellsMax: 1_000 } })
  for (let i = 0; i < 1_000; i += 1) store.counter(`a/${i}`).increment()
  t.deepEqual([await finish(clock, store.deleteAll({ prefix: 'a/' })), store.names()], [1_000, []])
  t.end()
})

test('deletes names that have just expired with deleteAll, and warns when their tombstones would fill the store', async (t) => {
  const warnings = warningsIn(t)
  for (const [held, deleted] of [[60, 3], [69, 1], [70, 0]] as const) {
    const clock = new Clock()
    const store = storeAt(clock, 'a', { limits: { cellsMax: 80 } }).on('filling', () => {})
    const names = ['a/1', 'a/2', 'a/3']
    for (const name of names) store.counter(name).increment(10, { expire: clock.date() + minute })
    for (let i = names.length; i < held; i += 1) store.counter(`b/${i}`).increment()
    clock.run(2 * minute)
    t.equal(await finish(clock, store.deleteAll({ prefix: 'a/' })), 0)
    for (const name of names) store.counter(name).extend('never')
    const anew = names.filter((name) => store.counter(name).value === 0)
    t.deepEqual([anew.length, warnings.splice(0).length], [deleted, deleted === names.length ? 0 : 1], `with ${held} cells`)
  }
})

test('deletes all other names, and then rejects, when deleteAll meets a number type that the store lacks', async (t) => {
  const clock = new Clock()
  const [a, page] = [storeAt(clock, 'a'), createSmallStore({ host: 'page', time: clock, now: clock.date })]
  a.counter('ann/bytes', bigint).increment()
  a.set('ann/tags').add('x')
  a.register('ann/motd').write('x')
  a.counter('ann/votes').increment()
  a.counter('bob/bytes', bigint).increment(1n, { expire: clock.date() + minute })
  link(a, page)
  clock.run(2 * minute)
  t.equal(await finish(clock, page.deleteAll({ prefix: 'ann/' })), 'ERR_OPTION')
  t.equal(await finish(clock, deleteAll(page, { prefix: 'bob/' })), 0, 'but not if that name has expired')
  clock.run(1_000)
  t.deepEqual(a.names(), [{ kind: 'counter:bigint', name: 'ann/bytes' }])
})

test('drops deleted registers and sets from its memory and journal when a page has no handles for them', (t) => {
  const [clock, shelf] = [new Clock(), new Shelf(new Chance(1))]
  const page = createSmallStore({ host: 'page', time: clock, now: clock.date, journal: shelf.open(clock) }, { journals })
  const [a, b] = storesAt(clock, 'a', 'b')
  const cuts = [link(a, page), link(a, b)]
  const isStored = (): boolean => JSON.stringify([...shelf.copy()]).includes('a secret')
  fill(a)
  clock.run(2_000)
  t.deepEqual([page.names().length, isStored()], [3, true])
  for (const one of [votes, motd, tags]) b.delete(one)
  clock.run(60 * minute)
  t.deepEqual([page.names(), page.statistics().cells, isStored()], [[], a.statistics().cells, false])
  for (const cut of cuts) cut()
  t.end()
})

test('deletes exactly one name of each kind when a page calls delete', (t) => {
  const clock = new Clock()
  const [a, page] = [storeAt(clock, 'a'), createSmallStore({ host: 'page', time: clock, now: clock.date })]
  fill(a)
  a.counter('votes2').increment()
  const cut = link(a, page)
  clock.run(500)
  t.deepEqual([votes, motd, tags].map((one) => page.delete(one)), [true, true, true])
  clock.run(500)
  t.deepEqual(a.names(), [{ kind: 'counter', name: 'votes2' }])
  cut()
  t.end()
})

test('stays in sync beside registers when a page has no handles for them, and its clock is a week slow', (t) => {
  const clock = new Clock()
  const page = createSmallStore({ host: 'page', expect: ['a'], time: clock, now: () => clock.date() - 7 * 24 * 60 * minute })
  const a = storeAt(clock, 'a')
  fill(a)
  const cut = link(a, page)
  clock.run(2_000)
  t.deepEqual([page.coherent, page.peers()[0]?.refused], [true, {}])
  t.equal(thrown(() => query(page, { kind: 'register' })), 'ERR_OPTION', 'although it cannot show them')
  cut()
  t.end()
})

test('deletes all other names, and then rejects, when deleteAll meets a signed counter that expires', async (t) => {
  const clock = new Clock()
  const store = hostOf(clock, ann)
  store.counter('ann/visits').increment(1, { expire: clock.date() + minute })
  store.register('ann/post').write('a secret')
  t.equal(await finish(clock, store.deleteAll({ prefix: 'ann/' })), 'ERR_OPTION')
  t.deepEqual(store.names(), [{ kind: 'counter', name: 'ann/visits' }])
})

test('resolves deleteAll in a signed store when only other identities have written a kind that it lacks', async (t) => {
  const clock = new Clock()
  const cents = { ...bigint, name: 'cents' }
  const [store, other] = [hostOf(clock, ann, { numbers: [] }), hostOf(clock, bob, { numbers: [cents] })]
  other.counter('likes/a', cents).increment(1n)
  store.counter('likes/b').increment()
  meetSigned(clock, store, other)
  t.equal(store.names().length, 2)
  t.equal(await finish(clock, store.deleteAll({ prefix: 'likes/' })), 1)
})
