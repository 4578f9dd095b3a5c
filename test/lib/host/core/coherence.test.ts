/**
 * Tests `coherent`, `doubts` and `settled`.
 */
import test from 'tape'
import { createStore, link, type StreamOptions } from '../../../../index.js'
import type { Time } from '../../../../lib/base/time.js'
import { resumingHost } from '../../../sim/resume-after-stall.js'
import { faultsIn, seedsOf, toldOf } from '../../../sim/seeds.js'
import { Clock, runPromises } from '../../../support/clock.js'
import { heldByPeerAtSync } from '../../../sim/stories.js'
import { codeOf, FakePeer, join, storeAt, storesAt } from '../../../support/stores.js'

type Fate = { hosts: string[] | null; error: string | null }

/** What becomes of a promise of hosts. */
function fateOf(promise: Promise<string[]>): Fate {
  const fate: Fate = { hosts: null, error: null }
  promise.then((hosts) => {
    fate.hosts = hosts.sort()
  }, (error: unknown) => {
    fate.error = codeOf(error)
  })
  return fate
}

/** Echoes the last ping that the peer has heard, and claims. */
function answer(clock: Clock, peer: FakePeer): void {
  clock.settle()
  const pings = peer.heard.flat().flatMap((message) => ('t' in message ? [message.t[0]] : []))
  peer.say({ t: [2, pings.at(-1), 0] }).say({ a: {}, y: true })
}

test('doubts an expected host until it is in sync, with the reason and its start time', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'α', { expect: ['hand'], pingMs: 1_000 })
  const told: string[] = []
  store.on('coherent', () => {
    told.push('coherent')
  })
  store.on('incoherent', () => {
    told.push('incoherent')
  })
  const since = (ms: number): number => clock.epoch + ms
  store.counter('n').increment()
  t.deepEqual(store.doubts(), [{ host: 'hand', why: 'disconnected', since: since(0) }])
  t.deepEqual(store.counter('n').read(), { coherent: false, value: 1 })
  clock.run(1_000)
  const hand = new FakePeer(store.createStream()).hello()
  t.deepEqual(store.doubts(), [{ host: 'hand', why: 'unclaimed', since: since(1_000) }])
  hand.say({ a: {}, u: 0 })
  clock.run(500)
  hand.say({ a: {}, u: 0 })
  t.deepEqual(store.doubts(), [{ host: 'hand', why: 'unclaimed', since: since(1_000) }], 'our claim alone is not enough')
  hand.say({ a: {}, u: 0, y: true })
  t.equal(store.doubts()[0]?.why, 'unclaimed', 'nor are both claims, before the peer has received our change')
  const pings = hand.heard.flatMap((frame) => ('t' in frame ? [frame.t[0]] : []))
  hand.say({ t: [1, pings.at(-1), 0] })
  t.deepEqual(store.doubts(), [])
  t.ok(store.coherent)
  t.deepEqual(store.counter('n').read(), { coherent: true, value: 1 })
  clock.run(2_299)
  t.deepEqual(store.doubts(), [], 'silent for less than 2.3 intervals')
  clock.run(1)
  t.deepEqual(store.doubts(), [{ host: 'hand', why: 'silent', since: since(3_800) }])
  t.equal(store.peers()[0]?.silent, true)
  clock.run(1_000)
  hand.say({})
  t.equal(store.peers()[0]?.silent, false, 'any frame counts as life')
  hand.say({ a: {}, y: true })
  t.deepEqual(store.doubts(), [{ host: 'hand', why: 'unclaimed', since: since(4_800) }], 'but an old claim ends no doubt')
  answer(clock, hand)
  t.deepEqual(store.doubts(), [], 'a claim after the echo does')
  hand.stop()
  t.deepEqual(store.doubts(), [{ host: 'hand', why: 'disconnected', since: since(4_800) }])
  t.deepEqual(told, ['coherent', 'incoherent', 'coherent', 'incoherent'])
  t.end()
})

test('marks a peer as silent again after a second silence, even if it reads nothing', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'α', { expect: ['hand'], pingMs: 1_000 })
  const hand = new FakePeer(store.createStream(), { deaf: true }).hello()
  clock.run(2_299)
  const why = (): string | undefined => store.doubts()[0]?.why
  t.equal(why(), 'unclaimed')
  clock.run(1)
  t.equal(why(), 'silent')
  clock.run(1_000)
  hand.say([])
  t.equal(why(), 'unclaimed')
  clock.run(2_299)
  t.equal(why(), 'unclaimed')
  clock.run(1)
  t.equal(why(), 'silent', 'not only when it is given up')
  t.end()
})

test('disconnects a silent peer after timeoutMs', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'α')
  const ends: string[] = []
  new FakePeer(store.createStream({ onEnd: (error) => ends.push(codeOf(error)) })).hello()
  clock.run(59_999)
  t.deepEqual(ends, [], 'not a moment before')
  clock.run(1)
  t.deepEqual(ends, ['ERR_TIMEOUT'])
  t.end()
})

/** The time of a process that stands still at times. When it goes on, its timers run before it reads what arrived meanwhile, as in Node. */
class HaltingTime implements Time {
  private due: (() => void)[] | null = null

  constructor(private readonly clock: Clock) {}

  now(): number {
    return this.clock.now()
  }
  soon(run: () => void): void {
    this.clock.soon(run)
  }
  after(ms: number, run: () => void): () => void {
    return this.clock.after(ms, () => {
      this.due === null ? run() : this.due.push(run)
    })
  }

  /** Stands still for so long, then reads. */
  halt(ms: number, read: () => void): void {
    this.due = []
    this.clock.run(ms)
    const { due } = this
    this.due = null
    for (const run of due) run()
    read()
    this.clock.settle()
  }
}

test('reads pending frames before it checks timeouts when the process was paused', (t) => {
  const clock = new Clock()
  const time = new HaltingTime(clock)
  const store = storeAt(clock, 'α', { time, expect: ['hand'] })
  const told: string[] = []
  store.on('incoherent', () => {
    told.push('incoherent')
  })
  const hand = new FakePeer(store.createStream({ onEnd: (error) => told.push(codeOf(error)) })).hello().say({ a: {}, u: 0 }).say({
    a: {},
    u: 0,
    y: true
  })
  clock.run(1_000)
  t.ok(store.coherent)
  for (const haltMs of [12_000, 59_000, 61_000, 3_600_000]) {
    time.halt(haltMs, () => hand.say({}))
    t.deepEqual(told.splice(0), ['incoherent'], `after ${haltMs} ms the session goes on`)
    t.deepEqual(store.doubts().map(({ why }) => why), ['unclaimed'], 'but the host has to catch up')
    answer(clock, hand)
    t.ok(store.coherent)
  }
  time.halt(61_000, () => {})
  t.deepEqual([told, store.doubts().map(({ why }) => why)], [['incoherent'], ['silent']], 'a peer that said nothing is silent')
  clock.run(5_000)
  t.deepEqual(told, ['incoherent', 'ERR_TIMEOUT'], 'and is given up unless it answers the next ping')
  t.end()
})

for (const expect of [['β', 'γ'], 'all'] as const) {
  test(`is in doubt in the first turn after a pause, before it has read a frame (expect: ${String(expect)})`, (t) => {
    const clock = new Clock()
    let pausedMs = 0
    const time: Time = {
      now: () => clock.now() + pausedMs,
      soon: (run) => clock.soon(run),
      after: (ms, run) => clock.after(ms, run)
    }
    const store = storeAt(clock, 'α', { time, expect })
    for (const host of ['β', 'γ']) link(store, storeAt(clock, host, { expect: 'all' }))
    clock.run(3_000)
    pausedMs = 5_000
    t.ok(store.coherent, 'a short pause is no silence')
    pausedMs = 12_000
    t.deepEqual(store.counter('calls').read(), { coherent: false, value: 0 })
    t.deepEqual(store.doubts().map(({ host, why }) => `${host} ${why}`), ['β silent', 'γ silent'])
    clock.run(10_000)
    t.ok(store.coherent, 'the peers answer')
    t.end()
  })
}

test('is in doubt at an increment after a real pause, also when many increments came before', async (t) => {
  const pingMs = 20
  const [store, peer] = [createStore({ host: 'α', expect: ['β'], pingMs }), createStore({ host: 'β', pingMs })]
  link(store, peer)
  const calls = store.counter('calls')
  const burst = (count: number): boolean[] => Array.from({ length: count }, () => calls.increment().coherent)
  const pause = (): unknown => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3 * pingMs)
  const untilCoherent = async (): Promise<void> => {
    do await new Promise((resolve) => setTimeout(resolve, 1))
    while (!store.coherent)
  }
  await untilCoherent()
  burst(40)
  await Promise.resolve()
  pause()
  t.deepEqual(burst(1), [false], 'at once in a later turn')
  await untilCoherent()
  burst(40)
  pause()
  t.equal(burst(32).at(-1), false, 'within 32 increments in the same turn')
  await untilCoherent()
  burst(40)
  pause()
  t.equal(calls.read().coherent, false, 'at once at a read in the same turn')
  await Promise.all([store.close(), peer.close()])
})

test('uses the better stream when a host has two', (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'α', 'β')
  const cut = link(a, b)
  link(a, b)
  clock.run(500)
  cut()
  t.ok(a.coherent && b.coherent)
  t.deepEqual(a.peers().map(({ connected }) => connected), [true])
  t.end()
})

test('has no doubt when a bad stream opens before or after a good one', (t) => {
  for (const good of [0, 1]) {
    const clock = new Clock()
    const store = storeAt(clock, 'α', { expect: ['hand'] })
    for (const at of [0, 1]) new FakePeer(store.createStream()).hello().say({ a: {}, u: 0, ...(at === good ? { y: true } : {}) })
    clock.run(500)
    t.deepEqual(store.peers().map(({ synced }) => synced), [good === 0, good === 1])
    t.ok(store.coherent)
  }
  t.end()
})

test('stops waiting for a forgotten host, and keeps its stream open', (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'α', 'β')
  const told: string[] = []
  const c = storeAt(clock, 'γ', { expect: ['δ'] })
  c.on('coherent', () => {
    told.push('coherent')
  })
  c.forget('ε')
  t.notOk(c.coherent, 'another host changes nothing')
  c.forget('δ')
  t.deepEqual(told, ['coherent'])
  t.deepEqual(c.peers(), [])
  const cut = link(a, b)
  clock.run(500)
  a.forget('β')
  b.counter('n').increment()
  clock.run(500)
  t.equal(a.counter('n').value, 1)
  cut()
  t.ok(a.coherent)
  t.notOk(b.coherent)
  t.end()
})

test('returns a copy from doubts()', (t) => {
  const store = storeAt(new Clock(), 'α', { expect: ['β'] })
  const [doubt] = store.doubts()
  Object.assign(doubt as object, { host: 'x' })
  t.equal(store.doubts()[0]?.host, 'β')
  t.end()
})

test('resolves settled() when enough peers hold all local writes', async (t) => {
  const clock = new Clock()
  const [a, b, c] = storesAt(clock, 'α', 'β', 'γ')
  a.counter('n').increment()
  const one = fateOf(a.settled({ peers: 1 }))
  const two = fateOf(a.settled({ peers: 2 }))
  clock.run(500)
  await runPromises()
  t.deepEqual([one, two].map(({ hosts }) => hosts), [null, null])
  link(a, b)
  clock.run(500)
  await runPromises()
  t.deepEqual([one, two].map(({ hosts }) => hosts), [['β'], null])
  link(b, c)
  clock.run(500)
  await runPromises()
  t.equal(two.hosts, null, 'a peer of a peer is not asked')
  link(a, c)
  clock.run(500)
  await runPromises()
  t.deepEqual(two.hosts, ['β', 'γ'])
})

test('waits in settled() only for writes before the call', async (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'α')
  let author = ''
  store.on('change', (change) => {
    author = change.author
  })
  store.counter('n').increment()
  store.counter('m').increment()
  const before = fateOf(store.settled({ peers: 1 }))
  store.counter('o').increment()
  const after = fateOf(store.settled({ peers: 1 }))
  const hand = new FakePeer(store.createStream()).hello().say({ a: { [author]: 1 }, u: 0 })
  await runPromises()
  t.equal(before.hosts, null, 'one of two')
  hand.say({ a: { [author]: 2 }, u: 0 })
  await runPromises()
  t.deepEqual(before.hosts, ['hand'])
  t.equal(after.hosts, null)
  hand.say({ a: { [author]: 3 }, u: 0 })
  await runPromises()
  t.deepEqual(after.hosts, ['hand'])
})

test('counts expected and connected hosts for settled() with all', async (t) => {
  const clock = new Clock()
  const a = storeAt(clock, 'α', { expect: ['γ'] })
  const [b, c] = storesAt(clock, 'β', 'γ')
  a.counter('n').increment()
  const all = fateOf(a.settled())
  join(a.createStream(), b.createStream())
  clock.run(500)
  await runPromises()
  t.equal(all.hosts, null, 'the expected one is not there')
  join(a.createStream(), c.createStream())
  clock.run(500)
  await runPromises()
  t.deepEqual(all.hosts, ['β', 'γ'])
  const rest = fateOf(a.settled())
  a.counter('n').increment()
  const forgotten = fateOf(storeWithout(clock))
  await runPromises()
  t.deepEqual(rest.hosts, ['β', 'γ'], 'what is confirmed already is settled at once')
  t.deepEqual(forgotten.hosts, ['ζ'], 'and it waits no longer for one who was forgotten')
})

/** Settled, at a store that forgets one of the two whom it waited for. */
function storeWithout(clock: Clock): Promise<string[]> {
  const store = storeAt(clock, 'δ', { expect: ['ε'] })
  store.counter('n').increment()
  link(store, storeAt(clock, 'ζ'))
  clock.run(500)
  const settled = store.settled()
  store.forget('ε')
  return settled
}

test('ignores peers that receive no writes for settled() with all', async (t) => {
  const oneWay: [string, StreamOptions, StreamOptions][] = [
    ['we only listen', { send: false }, {}],
    ['the peer takes nothing', {}, { receive: false }]
  ]
  for (const [name, ours, theirs] of oneWay) {
    const clock = new Clock()
    const [a, b, c] = storesAt(clock, 'α', 'β', 'γ')
    a.counter('n').increment()
    join(a.createStream({ id: 'β', ...ours }), b.createStream(theirs))
    join(a.createStream(), c.createStream())
    clock.run(500)
    const fate = fateOf(a.settled())
    await runPromises()
    t.ok(a.coherent, name)
    t.deepEqual(fate.hosts, ['γ'], `${name}: settled by the one to whom they do`)
  }
})

test('rejects settled() on timeout and on close, and keeps the writes', async (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'α')
  store.counter('n').increment()
  const late = fateOf(store.settled({ peers: 1, timeoutMs: 100 }))
  const open = fateOf(store.settled({ peers: 1 }))
  clock.run(99)
  await runPromises()
  t.equal(late.error, null, 'not a moment before')
  clock.run(1)
  await runPromises()
  t.equal(late.error, 'ERR_TIMEOUT')
  void store.close()
  await runPromises()
  t.equal(open.error, 'ERR_CLOSED')
  t.equal(clock.pending, 0)
  t.equal(store.counter('n').value, 1)
})

test('refuses an invalid number of peers in settled()', async (t) => {
  const store = storeAt(new Clock(), 'α')
  for (const peers of [0, -1, 1.5, NaN, '1']) {
    const fate = fateOf(store.settled({ peers: peers as number }))
    await runPromises()
    t.equal(fate.error, 'ERR_OPTION', String(peers))
  }
  for (const timeoutMs of [-1, NaN, '1']) {
    const fate = fateOf(new Promise((resolve) => {
      resolve(store.settled({ peers: 1, timeoutMs: timeoutMs as number }))
    }))
    await runPromises()
    t.equal(fate.error, 'ERR_OPTION', `timeoutMs ${String(timeoutMs)}`)
  }
})

test('cancels the timer when settled() resolves', async (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'α', 'β')
  a.counter('n').increment()
  const fate = fateOf(a.settled({ peers: 1, timeoutMs: 1e9 }))
  const cut = link(a, b)
  clock.run(500)
  await runPromises()
  t.deepEqual(fate.hosts, ['β'])
  cut()
  clock.run(2_000)
  t.equal(clock.pending, 0)
})

test('is in sync only once the peer has received the changes that were made offline', (t) => {
  t.equal(heldByPeerAtSync(), 3, 'in memory')
  t.equal(heldByPeerAtSync({ journal: { writeMs: 30 } }), 3, 'with journals')
  t.end()
})

test('expects a host again when it comes back after it left', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'α', { expect: ['β'] })
  const seen = [true, false, true].map((leave) => {
    const other = storeAt(clock, 'β')
    join(store.createStream(), other.createStream())
    clock.run(100)
    void other.close({ leave })
    clock.run(100)
    return store.coherent
  })
  t.deepEqual(seen, [true, false, true])
  t.end()
})

test('holds all that was written during a stall or a pause when it is coherent again', (t) => {
  const seeds = seedsOf(200)
  t.deepEqual(faultsIn(seeds, (seed) => resumingHost(seed)), [], toldOf(seeds))
  t.deepEqual(faultsIn(seeds, (seed) => resumingHost(seed, true)), [], "also with expect: 'all'")
  t.end()
})
