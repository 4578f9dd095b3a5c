/**
 * Tests the public API of a store: options, events, names and statistics.
 */
import test from 'tape'
import {
  createStore,
  link,
  type ChangeView,
  type Frame,
  type PeerView,
  type Source,
  type Store,
  type StoreOptions
} from '../../../../index.js'
import { jsonOf } from '../../../../lib/protocol/wire/ascii-escape.js'
import { Clock } from '../../../support/clock.js'
import { FakePeer, storeAt, storesAt } from '../../../support/stores.js'
import { refuses } from '../../../support/thrown.js'

test('agrees on every counter in any chain of two, three or four stores', (t) => {
  for (const count of [2, 3, 4]) {
    const clock = new Clock()
    const stores = Array.from({ length: count }, (_, i) => storeAt(clock, `h${i}`))
    stores.forEach((store, i) => store.counter('before').increment(10 ** i))
    for (let i = 1; i < count; i += 1) link(stores[i - 1] as Store, stores[i] as Store)
    clock.run(500)
    stores.forEach((store, i) => store.counter('after').decrement(10 ** i))
    clock.run(500)
    const total = Number('1'.repeat(count))
    t.deepEqual(stores.map((store) => store.counter('before').value), Array(count).fill(total), `${count} stores`)
    t.deepEqual(stores.map((store) => store.counter('after').value), Array(count).fill(-total))
    t.ok(stores.every((store) => store.coherent))
    t.ok(stores.every((store) => store.peers().every(({ lag }) => lag === 0)), 'and nothing is owed')
  }
  t.end()
})

test('agrees in a ring of four, with few duplicate changes', (t) => {
  const clock = new Clock()
  const stores = storesAt(clock, 'α', 'β', 'γ', 'δ')
  stores.forEach((store, i) => link(store, stores[(i + 1) % 4] as Store))
  clock.run(500)
  for (let i = 0; i < 10; i += 1) {
    stores[0].counter(`n${i}`).increment()
    clock.run(500)
  }
  t.ok(stores.every((store) => store.names().length === 10))
  const sent = stores.reduce((sum, store) => sum + store.statistics().sentChanges, 0)
  t.ok(sent <= 10 * (2 * 4 - 3), `${sent} changes were sent, a flood sends at most 50`)
  t.end()
})

test('emits every event with its arguments, and with the store as this', (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'α', 'β')
  const told: unknown[] = []
  a.on('change', function({ name, host, body }, from) {
    told.push(['change', this === a, name, host, body, from])
  })
  a.on('connect', function({ host, connected }) {
    told.push(['connect', this === a, host, connected])
  })
  a.on('sync', function({ host, synced }) {
    told.push(['sync', this === a, host, synced])
  })
  a.on('disconnect', function({ host, connected }, error) {
    told.push(['disconnect', this === a, host, connected, error])
  })
  a.on('coherent', function() {
    told.push(['coherent', this === a, this.coherent])
  })
  a.on('incoherent', function(doubts) {
    told.push(['incoherent', this === a, this.coherent, doubts.map(({ host, why }) => [host, why])])
  })
  a.counter('n').increment()
  b.counter('m').decrement()
  const cut = link(a, b)
  clock.run(500)
  cut()
  clock.run(500)
  t.deepEqual(told, [
    ['change', true, 'n', 'α', [1, 0], null],
    ['incoherent', true, false, [['β', 'disconnected']]],
    ['connect', true, 'β', true],
    ['change', true, 'm', 'β', [0, 1], 'β'],
    ['sync', true, 'β', true],
    ['coherent', true, true],
    ['incoherent', true, false, [['β', 'disconnected']]],
    ['disconnect', true, 'β', false, null]
  ])
  t.end()
})

test('shows a change with its author, seq, kind, part and expire', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'α')
  const views: ChangeView[] = []
  store.on('change', (change) => views.push(change))
  store.counter('n').increment(2)
  const hand = new FakePeer(store.createStream()).hello().say({ a: {}, u: 0 })
  hand.say({
    s: [4, 'β~7'],
    k: 'mood',
    q: [3, 2, 1],
    n: ['x', 'y', 'z'],
    p: ['=1', '', ''],
    e: [0, clock.epoch + 99, null],
    c: [{ a: 1 }, null, 'z']
  })
  t.match(views[0]?.author ?? '', /^α~[0-9a-z]{18}$/)
  t.deepEqual(
    { ...views[0], author: '' },
    { author: '', host: 'α', seq: 1, kind: 'counter', name: 'n', part: '', expire: null, body: [2, 0] }
  )
  const from = { author: 'β~7', host: 'β', kind: 'mood' }
  t.deepEqual(views.slice(1), [
    { ...from, seq: 3, name: 'x', part: '=1', expire: 'never', body: { a: 1 } },
    { ...from, seq: 5, name: 'y', part: '', expire: clock.epoch + 99, body: null },
    { ...from, seq: 6, name: 'z', part: '', expire: null, body: 'z' }
  ])
  t.end()
})

test('reports refusals at both ends, by code', (t) => {
  const clock = new Clock()
  const small = storeAt(clock, 'α', { limits: { cellsMax: 1 } })
  const large = storeAt(clock, 'β')
  const told: unknown[] = []
  for (const store of [small, large]) {
    store.on('refused', function({ peer, code, count, by }) {
      told.push([this.host, peer.host, code, count, by])
    })
  }
  large.counter('a').increment()
  large.counter('b').increment()
  large.counter('c').increment()
  link(small, large)
  clock.run(1_000)
  t.deepEqual(told, [['α', 'β', 'room', 2, 'us'], ['β', 'α', 'room', 2, 'peer']])
  t.deepEqual(small.peers()[0]?.refused, { room: 2 })
  t.deepEqual(large.peers()[0]?.refusedByPeer, { room: 2 })
  t.equal(small.statistics().refused, 2)
  t.equal(small.statistics().cells, 1)
  t.deepEqual(small.doubts().map(({ why }) => why), ['refused'])
  t.deepEqual(large.doubts().map(({ why }) => why), ['refused'])
  t.end()
})

test('reports a forged change of its own life as impostor, and does not store it', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'α')
  const told: unknown[] = []
  let author = ''
  store.on('change', (change) => {
    author = change.author
  })
  store.on('impostor', function(claim) {
    told.push([this === store, claim.author === author, claim.seq, claim.peer.host])
  })
  store.counter('n').increment()
  new FakePeer(store.createStream()).hello().say({ a: {}, u: 0 }).say({
    s: [1, author],
    k: 'counter',
    q: [2],
    n: ['n'],
    c: [[50, 0]]
  })
  clock.run(200)
  t.deepEqual(told, [[true, true, 2, 'hand']])
  t.equal(store.counter('n').value, 1)
  t.equal(store.counter('n').increment().value, 2, 'and our own second change goes on')
  t.end()
})

test("emits a listener's exception as error, and continues", (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'α', 'β')
  const told: unknown[] = []
  a.on('change', () => {
    throw new Error('mine')
  })
  a.on('connect', () => {
    throw new Error('mine too')
  })
  a.on('error', function(error) {
    told.push(this === a, String(error))
  })
  link(a, b)
  b.counter('n').increment()
  clock.run(500)
  t.deepEqual(told, [true, 'Error: mine too', true, 'Error: mine'])
  t.equal(a.counter('n').value, 1)
  t.ok(a.coherent)
  t.end()
})

test('refuses unknown and invalid options', (t) => {
  const wrong: [string, unknown][] = [
    ['no host', {}],
    ['an empty host', { host: '' }],
    ['a host with ~', { host: 'a~b' }],
    ['65 bytes', { host: 'a'.repeat(65) }],
    ['a number', { host: 1 }],
    ['a bigint', { host: 1n }],
    ['an expected host with ~', { host: 'a', expect: ['~'] }],
    ['an expected number', { host: 'a', expect: [1] }],
    ['an empty net', { host: 'a', net: '' }],
    ['a long net', { host: 'a', net: 'x'.repeat(65) }],
    ['a net of another type', { host: 'a', net: 7 }],
    ['a net that is a bigint', { host: 'a', net: 7n }],
    ['null as net', { host: 'a', net: null }],
    ['an unknown limit', { host: 'a', limits: { cells: 1 } }],
    ['a limit of 0', { host: 'a', limits: { cellsMax: 0 } }],
    ['pingMs 0', { host: 'a', pingMs: 0 }],
    ['pingMs NaN', { host: 'a', pingMs: NaN }],
    ['pingMs 1.5', { host: 'a', pingMs: 1.5 }],
    ['a clock that gives NaN', { host: 'a', now: () => NaN }],
    ['a clock before 1970', { host: 'a', now: () => -1 }],
    ['chance that gives 2', { host: 'a', random: () => 1e9 }],
    ['chance that gives NaN', { host: 'a', random: () => NaN }],
    ['chance below 0', { host: 'a', random: () => -1 }]
  ]
  for (const [name, options] of wrong) refuses(t, () => createStore(options as StoreOptions), 'ERR_OPTION', name)
  for (const host of ['a', 'ä'.repeat(32), '__proto__']) t.equal(createStore({ host }).host, host)
  t.ok(createStore({ host: 'a', net: 'x'.repeat(64), pingMs: 1, expect: [], limits: {} }))
  t.end()
})

test('starts a new life at every start, even in the same millisecond', (t) => {
  const lives = new Set(Array.from({ length: 100 }, () => {
    const store = createStore({ host: 'α', now: () => 5 })
    let author = ''
    store.on('change', (change) => {
      author = change.author
    })
    store.counter('n').increment()
    return author
  }))
  t.equal(lives.size, 100)
  const first = createStore({ host: 'α', now: () => 1e12, random: () => 0.999999 })
  first.on('change', ({ author }) => {
    t.match(author, /^α~0cre66i9s[0-9a-z]{9}$/)
  })
  first.counter('n').increment()
  t.end()
})

test('lists names by prefix, with their kinds, sorted', (t) => {
  const store = storeAt(new Clock(), 'α')
  for (const name of ['b.2', 'a.1', '__proto__', 'b.1', 'constructor']) store.counter(name).increment()
  t.deepEqual(store.names().map(({ name }) => name), ['__proto__', 'a.1', 'b.1', 'b.2', 'constructor'])
  t.deepEqual(store.names('b.'), [{ kind: 'counter', name: 'b.1' }, { kind: 'counter', name: 'b.2' }])
  t.deepEqual(store.names('__'), [{ kind: 'counter', name: '__proto__' }])
  t.deepEqual(store.names('c'), [{ kind: 'counter', name: 'constructor' }])
  t.deepEqual(store.names('x'), [])
  t.end()
})

test('treats two Unicode forms of one text as different names and elements, at every host', (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'a', 'b')
  link(a, b)
  const forms = ['caf\u00e9', 'cafe\u0301']
  forms.forEach((form, i) => {
    a.counter(form).increment(i + 1)
    a.set('tags').add(form)
  })
  clock.run(1_000)
  t.deepEqual(forms.map((form) => b.counter(form).value), [1, 2])
  t.deepEqual([...b.set('tags').values()].sort(), [...forms].sort())
  t.end()
})

test('replicates names that are special properties of objects', (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, '__proto__', 'constructor')
  for (const name of ['__proto__', 'toString', 'hasOwnProperty']) a.counter(name).increment(3)
  b.counter('__proto__').increment(4)
  link(a, b)
  clock.run(500)
  t.deepEqual(b.names('__').map(({ name }) => name), ['__proto__'])
  t.equal(b.counter('__proto__').value, 7)
  t.equal(a.counter('__proto__').value, 7)
  t.ok(a.coherent && b.coherent)
  t.equal(({} as Record<string, unknown>)['3'], undefined)
  t.end()
})

test('shows the same numbers at both ends in statistics and peers', (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'α', 'β')
  for (let i = 0; i < 7; i += 1) a.counter(`a${i}`).increment()
  for (let i = 0; i < 3; i += 1) b.counter(`b${i}`).increment()
  const cut = link(a, b)
  clock.run(20_000)
  const [ours, theirs] = [a.statistics(), b.statistics()]
  t.deepEqual([ours.sentChanges, ours.recvChanges, ours.cells, ours.authors, ours.peers], [7, 3, 10, 2, 1])
  t.deepEqual([theirs.sentChanges, theirs.recvChanges, theirs.cells, theirs.authors, theirs.peers], [3, 7, 10, 2, 1])
  t.equal(ours.sent, theirs.recv)
  t.equal(theirs.sent, ours.recv)
  t.deepEqual([ours.duplicates, ours.refused, ours.sentBytes, ours.recvBytes], [0, 0, null, null])
  const [peer] = a.peers() as [PeerView]
  t.deepEqual(
    { ...peer },
    {
      host: 'β',
      id: 'β',
      connected: true,
      silent: false,
      synced: true,
      lag: 0,
      rttMs: 0,
      differs: 0,
      changesIn: 3,
      changesOut: 7,
      bytesIn: null,
      bytesOut: null,
      duplicates: 0,
      paced: 0,
      refused: {},
      refusedByPeer: {}
    }
  )
  cut()
  clock.run(100)
  const { recv, sent } = a.statistics()
  t.deepEqual({ ...a.statistics(), peers: 1 }, { ...ours, recv, sent }, 'what a stream counted stays counted')
  t.equal(a.peers()[0]?.connected, false, 'and the peer is shown as gone')
  link(a, b)
  clock.run(500)
  t.equal(a.statistics().sentChanges, 7, 'a reconnect with nothing changed sends no change')
  t.equal(a.peers()[0]?.changesOut, 0)
  t.end()
})

test('counts unacknowledged changes as lag', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'α')
  for (let i = 0; i < 5; i += 1) store.counter(`n${i}`).increment()
  let author = ''
  store.on('change', (change) => {
    author = change.author
  })
  store.counter('n0').increment()
  const hand = new FakePeer(store.createStream()).hello().say({ a: {}, u: 0 })
  clock.run(100)
  t.equal(store.peers()[0]?.lag, 6)
  hand.say({ a: { [author]: 2 }, d: { [author]: [[4, 5]] }, u: 0 })
  t.equal(store.peers()[0]?.lag, 2)
  hand.say({ a: { [author]: 6 }, u: 0 })
  t.equal(store.peers()[0]?.lag, 0)
  t.end()
})

test('recovers its total from peers after a restart without a journal, and adds to it', (t) => {
  const clock = new Clock()
  const [first, peer] = storesAt(clock, 'α', 'β')
  first.counter('n').increment(10)
  first.counter('n').decrement(3)
  const cut = link(first, peer)
  clock.run(500)
  cut()
  const second = storeAt(clock, 'α')
  t.equal(second.counter('n').increment(5).value, 5, 'before it is connected it knows only its own')
  link(second, peer)
  clock.run(500)
  t.equal(second.counter('n').value, 12)
  t.equal(second.counter('n').increment().value, 13)
  clock.run(500)
  t.equal(peer.counter('n').value, 13)
  t.equal(second.statistics().authors, 3 - 1, 'two lives of one host')
  t.end()
})

test('reconnects idle default stores in at most 119 bytes each way, with newlines and without the host name', (t) => {
  const clock = new Clock()
  const [alpha, beta] = storesAt(clock, 'alpha', 'beta')
  const texts: string[][] = [[], []]
  const meet = (heard: string[][] | null): void => {
    const [left, right] = [alpha.createStream(), beta.createStream()]
    const tapped = (source: Source<Frame>, into: string[] | undefined): Source<Frame> => (abort, cb) => {
      source(abort, (end, frame) => {
        if (!end) into?.push(`${jsonOf(frame)}\n\n`)
        cb(end, frame)
      })
    }
    left.sink(tapped(right.source, heard?.[1]))
    right.sink(tapped(left.source, heard?.[0]))
    clock.run(1_000)
    if (heard === null) left.source(true, () => {})
    clock.run(100)
  }
  for (let i = 0; i < 100; i += 1) alpha.counter(`calls ${i}`).increment()
  beta.counter('calls 1').increment()
  meet(null)
  meet(texts)
  for (const [i, frames] of texts.entries()) {
    const bytes = Buffer.byteLength(frames.join('')) - ['alpha', 'beta'][i]!.length
    t.equal(frames.length, 2, 'a hello, and a claim of nothing')
    t.ok(bytes <= 119, `${bytes} bytes: ${frames.join('').replaceAll('\n', '')}`)
  }
  t.end()
})
