/**
 * Tests that a host with several connections receives most changes only once.
 *
 * A peer that delivers an author's changes later than another peer holds them back for a while.
 */
import test from 'tape'
import { createStore, link, type Counter, type Rights, type Store } from '../../../../index.js'
import { VirtualClock } from '../../../../addons/sim/clock.js'
import { Network } from '../../../../addons/sim/network.js'
import { simulate } from '../../../../addons/sim/simulation.js'
import { behindEachOther, latestAfterSilence, lostBehindEvents } from '../../../sim/stories.js'
import { FakePeer } from '../../../support/stores.js'
import { slow } from '../../../support/slow.js'

test('delivers a change about once to each host in a full mesh', slow, (t) => {
  const { redundancy, missed, frames, writes } = simulate({
    hosts: 6,
    topology: 'mesh',
    seed: 7,
    seconds: 3,
    rate: 300,
    writers: 6,
    links: { latencyMs: 1 },
    limits: { pingMs: 200 }
  })
  t.ok(redundancy < 0.6, `${redundancy.toFixed(2)} more than needed; each connection would bring it without that, 4 more`)
  t.ok(frames.total < 12 * writes, `${frames.total} frames for ${writes} writes`)
  t.equal(missed, 0)
  t.end()
})

test('keeps duplicates low over time when hosts seldom write', slow, (t) => {
  const { redundancy } = simulate({
    hosts: 5,
    topology: 'mesh',
    seed: 7,
    seconds: 60,
    rate: 20,
    writers: 5,
    links: { latencyMs: { mean: 1 } }
  })
  t.ok(redundancy < 0.8, `${redundancy.toFixed(2)} more than needed`)
  t.end()
})

test('delivers over another connection within half a second when the fastest falls silent', slow, (t) => {
  const [left, right] = [latestAfterSilence('left'), latestAfterSilence('right')]
  t.ok(Math.max(left, right) <= 700, `${left} ms and ${right} ms`)
  t.ok(Math.min(left, right) <= 100, 'and if another falls silent, nobody notices')
  t.end()
})

test('delivers held-back changes when events of their author overtook them', slow, (t) => {
  t.equal(lostBehindEvents(), 0)
  t.end()
})

/** Three hosts that are connected to each other and write all the time; `run` lets time pass. */
function busyTriangle(): { stores: Store[]; run: (ms: number) => void } {
  const clock = new VirtualClock()
  const stores = ['a', 'b', 'c'].map((host, i) => createStore({ host, time: clock, now: clock.date, random: () => (i + 1) / 7 }))
  const [a, b, c] = stores as [Store, Store, Store]
  link(a, b)
  link(b, c)
  link(c, a)
  let count = 0
  const run = (ms: number): void => {
    for (let i = 0; i < ms; i += 5) {
      for (const store of stores) store.counter(`${store.host}${count % 50}`).increment()
      count += 1
      clock.run(5)
    }
  }
  return { stores, run }
}

test('releases held-back changes when a caller waits for peers', slow, async (t) => {
  const { stores: [a, b, c], run } = busyTriangle() as { stores: [Store, Store, Store]; run: (ms: number) => void }
  run(6_000)
  const done: string[] = []
  void a.settled().then(() => done.push('settled'))
  void b.counter('a1').read({ peers: 'all' }).then(() => done.push('read'))
  void c.prove('a2').then((proofs) => done.push(`${proofs.length} proofs`))
  for (let i = 0; i < 40; i += 1) {
    run(5)
    for (let j = 0; j < 20; j += 1) await Promise.resolve()
  }
  t.deepEqual(done.toSorted(), ['2 proofs', 'read', 'settled'], 'within 200 ms, though all three write on')
})

test('introduces no author in a request to hold back, which released versions ignore', (t) => {
  const clock = new VirtualClock()
  const stream = { send: false }
  const store = createStore({ host: 'reader', time: clock, now: clock.date })
  const [first, second] = ['first', 'second'].map((host) =>
    new FakePeer(store.createStream(stream)).hello(host).say({ a: {}, y: true })
  ) as [FakePeer, FakePeer]
  clock.run(1_000)
  const write = (author: number): void => {
    for (const hand of [first, second]) hand.say({ s: [author, `w${author}~1`], k: 'counter', q: [1], n: ['calls'], c: [[1, 0]] })
  }
  write(0)
  clock.run(1)
  for (let author = 1; author <= 300; author += 1) write(author)
  clock.run(1_000)
  const haves = second.heard.filter((frame) => 'a' in frame)
  t.ok(haves.some(({ j }) => j !== undefined), 'the peer is asked to hold back')
  const introduced = new Set<string>()
  const unknown = haves.flatMap(({ a }) => Object.keys(a).filter((key) => {
    const [number = '', ...id] = key.split('~')
    if (id.length > 0) introduced.add(number)
    return !introduced.has(number)
  }))
  t.deepEqual(unknown, [], 'every number is introduced in a field that all versions read')
  t.end()
})

test('does not hold back changes in favour of a peer that filters', (t) => {
  const network = new Network({ seed: 1 })
  const authorize = (
    { host }: { host: string }
  ): Rights | true => (host === 'reader' ? { read: ({ name }) => name === 'public' } : true)
  network.add('partial', { authorize })
  for (const name of ['reader', 'whole', 'writer']) network.add(name)
  const links = [['partial', 'reader'], ['whole', 'reader'], ['writer', 'partial'], ['writer', 'whole']] as const
  for (const [left, right] of links) {
    network.link(left, right, { latencyMs: left === 'whole' ? 2 : 1 })
    network.run(100)
  }
  network.run(6_000)
  const [writer, reader] = [network.host('writer').store, network.host('reader').store]
  let latest = 0
  for (let i = 0; i < 300; i += 1) {
    writer.counter('public').increment()
    writer.counter('private').increment()
    network.run(10)
    latest = Math.max(latest, 10 * (writer.counter('private').value - reader.counter('private').value))
  }
  t.ok(latest <= 50, `${latest} ms`)
  t.end()
})

test('stops waiting when two hosts each rely on the other for a third host’s changes', slow, (t) => {
  const network = new Network({ seed: 1 })
  for (const name of ['left', 'right', 'source', 'writer']) network.add(name)
  for (const [one, other] of [['left', 'right'], ['left', 'source'], ['right', 'source'], ['writer', 'source']] as const) {
    network.link(one, other, { latencyMs: { mean: 4 } })
    network.run(100)
  }
  network.run(6_000)
  const [writer, ...readers] = ['writer', 'left', 'right'].map((name) => network.host(name).store.counter('calls')) as [
    Counter,
    Counter,
    Counter
  ]
  let late = 0
  for (let i = 0; i < 3_000; i += 1) {
    writer.increment()
    network.run(10)
    if (i >= 1_000 && readers.some(({ value }) => writer.value - value > 10)) late += 1
  }
  t.equal(late, 0, 'moments after the first 10 s at which one of them was more than 100 ms behind')
  t.end()
})

test('detects such mutual waiting after one wait of at most half a second', slow, (t) => {
  for (const seed of [2, 3, 4, 5]) {
    const behindMs = behindEachOther(seed)
    t.ok(behindMs <= 500, `${behindMs} ms with seed ${seed}`)
  }
  t.end()
})

test('relies on one route again within seconds after it failed once', slow, (t) => {
  const network = new Network({ seed: 1 })
  for (const name of ['writer', 'left', 'right', 'reader']) network.add(name)
  const [, , left] = [['writer', 'left'], ['writer', 'right'], ['left', 'reader'], ['right', 'reader']].map((
    [one = '', other = '']
  ) => network.link(one, other, { latencyMs: 1 }))
  const [writer, reader] = ['writer', 'reader'].map((name) => network.host(name).store) as [Store, Store]
  /** How many changes the reader gets for each that is made. */
  const copies = (seconds: number): number => {
    const before = reader.statistics().recvChanges
    for (let i = 0; i < 20 * seconds; i += 1) {
      writer.counter('calls').increment()
      network.run(50)
    }
    return Math.round((reader.statistics().recvChanges - before) / (20 * seconds))
  }
  network.run(6_000)
  copies(10)
  const usual = copies(10)
  left?.silence(true, true)
  copies(2)
  left?.silence(false, false)
  t.deepEqual([usual, copies(10)], [1, 1])
  t.end()
})
