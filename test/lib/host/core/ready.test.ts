/**
 * Tests `ready()` over streams that the user pipes, and what a stuck `ready()` or `settled()` says.
 * test/promises/cases/ready.ts has what holds for every sort of store.
 */
import test, { type Test } from 'tape'
import { createFlood, createGossip, createStore, link, type Store, type StreamOptions } from '../../../../index.js'
import { createKeys, followGraph, signed } from '../../../../addons/entries/signed.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { Process } from '../../../addons/rooms/world/process.js'
import { Wire, type WireOptions } from '../../../addons/rooms/world/wire.js'
import { Clock, doneIn, runPromises } from '../../../support/clock.js'
import { slow } from '../../../support/slow.js'
import { FakePeer, join, storeAt, storesAt } from '../../../support/stores.js'

/** A client, and a server whose counter `calls` is 100. That counter is sent after the `others`. */
function pair(others = 0, options: Parameters<typeof storeAt>[2] = {}): { clock: Clock; client: Store; server: Store } {
  const clock = new Clock()
  return { clock, client: storeAt(clock, 'client', options), server: serverAt(clock, 'server', others) }
}

function serverAt(clock: Clock, host: string, others = 0): Store {
  const server = storeAt(clock, host)
  for (let i = 0; i < others; i += 1) server.counter(`calls/${i}`).increment()
  server.counter('calls').increment(100)
  return server
}

function dial(clock: Clock, client: Store, server: Store, options: StreamOptions = {}, line: WireOptions = {}): Wire {
  const endOf = (store: Store, given: StreamOptions) => {
    return { name: store.host, process: new Process(clock), stream: store.createStream({ onEnd() {}, ...given }) }
  }
  return new Wire(clock, endOf(client, options), endOf(server, {}), line)
}

/** Calls `ready`. The result lets time pass, and returns `calls` as of the resolution, the error's message, or 'waits'. */
function watch(clock: Clock, store: Store, timeoutMs?: number): (ms: number, eachStep?: () => void) => Promise<number | string> {
  let outcome: number | string = 'waits'
  store.ready({ timeoutMs }).then(() => (outcome = store.counter('calls').value), (error: Error) => (outcome = error.message))
  return async (ms, eachStep) => {
    await runPromises()
    for (let passedMs = 0; passedMs < ms; passedMs += 10) {
      if (outcome !== 'waits') break
      eachStep?.()
      clock.run(10)
      await runPromises()
    }
    return outcome
  }
}

/** Collects the warnings about waits. */
function warningsOf(t: Test): string[] {
  const warnings: string[] = []
  const emitWarning = process.emitWarning.bind(process)
  Object.assign(process, { emitWarning: (text: string) => void (/is still waiting/.test(text) && warnings.push(text)) })
  t.teardown(() => void Object.assign(process, { emitWarning }))
  return warnings
}

test('has the last of many counters when it is ready, whatever names the peer', async (t) => {
  const ways: StreamOptions[] = [{}, { id: 'up' }, { host: 'server' }, { id: 'up', expected: false }]
  for (const options of ways) {
    const { clock, client, server } = pair(3_000)
    dial(clock, client, server, options)
    t.equal(await watch(clock, client)(5_000), 100, JSON.stringify(options))
  }
})

test('waits for every stream that was open at the call, and for no later one', async (t) => {
  for (const expect of [[], ['server']]) {
    const { clock, client, server } = pair(0, { expect })
    dial(clock, client, server)
    dial(clock, client, serverAt(clock, 'far'), {}, { latencyMs: 500 })
    const outcome = watch(clock, client)
    void new FakePeer(client.createStream())
    t.equal(await outcome(5_000), 200)
  }
})

test('does not wait for a stream with expected: false once another peer is in sync', async (t) => {
  const { clock, client, server } = pair()
  const visitors = [0, 1].map(() => new FakePeer(client.createStream({ expected: false })))
  dial(clock, client, server)
  const outcome = watch(clock, client)
  visitors[0]?.stop()
  t.equal(await outcome(200), 100)
})

test("rejects with a stream's error when that ends early, even if another peer is in sync", async (t) => {
  for (const afterMs of [0, 15]) {
    const { clock, client, server } = pair()
    link(client, serverAt(clock, 'near'))
    const wire = dial(clock, client, server)
    const outcome = watch(clock, client)
    clock.run(afterMs)
    wire.cut()
    t.match(String(await outcome(100)), /^ERR_RESET: the simulated connection broke/)
  }
})

test('rejects when the peer hangs up, never greets, or belongs to another network', async (t) => {
  const { clock, client, server } = pair(0, { net: 'lab' })
  const peer = new FakePeer(client.createStream())
  const outcome = watch(clock, client)
  peer.stop()
  t.match(String(await outcome(10)), /^ERR_RESET: .*before "client" had caught up/)
  void new FakePeer(client.createStream({ onEnd() {} }))
  t.match(String(await watch(clock, client)(11_000)), /^ERR_HELLO/)
  dial(clock, client, server)
  t.match(String(await watch(clock, client)(100)), /^ERR_NET/)
})

test('waits across reconnects for an expected host', async (t) => {
  const ways: [string[], StreamOptions, number][] = [[['server'], {}, 0], [[], { host: 'server' }, 0], [[], { id: 'up' }, 15]]
  for (const [expect, options, afterMs] of ways) {
    const { clock, client, server } = pair(0, { expect })
    const wire = dial(clock, client, server, options)
    const outcome = watch(clock, client)
    clock.run(afterMs)
    wire.cut()
    t.equal(await outcome(1_000), 'waits')
    dial(clock, client, server, options)
    t.equal(await outcome(1_000), 100)
  }
})

test('waits for a stream that replaces an ended one in the same turn', async (t) => {
  const { clock, client, server } = pair()
  const wire = dial(clock, client, server, { onEnd: () => dial(clock, client, server) })
  const outcome = watch(clock, client)
  wire.cut()
  t.equal(await outcome(1_000), 100)
})

test('is ready when a new stream to a host is in sync, although an old one is dead', async (t) => {
  const { clock, client, server } = pair()
  const old = dial(clock, client, server)
  clock.run(100)
  old.stall()
  clock.run(12_000)
  server.counter('calls').increment()
  dial(clock, client, server)
  t.equal(await watch(clock, client)(200), 101)
})

/** A client whose line to the server has died unnoticed, after which the server has counted on to 101. */
function afterDeadLine(options: StreamOptions): ReturnType<typeof pair> & { old: Wire } {
  const { clock, client, server } = pair()
  const old = dial(clock, client, server, options)
  clock.run(100)
  old.stall()
  server.counter('calls').increment()
  return { clock, client, server, old }
}

test('waits for the new stream when it reconnects before it has noticed that the old line is dead', async (t) => {
  for (const options of [{}, { id: 'up' }, { host: 'server' }]) {
    for (const callAfterMs of [0, 15]) {
      const { clock, client, server } = afterDeadLine(options)
      dial(clock, client, server, options)
      clock.run(callAfterMs)
      t.equal(await watch(clock, client)(200), 101, `${JSON.stringify(options)}, ${callAfterMs} ms`)
    }
  }
})

test('takes an older stream for one that was cut only when the older one answers again', async (t) => {
  for (const options of [{}, { id: 'up' }]) {
    const { clock, client, server, old } = afterDeadLine(options)
    const next = dial(clock, client, server, options)
    const outcome = watch(clock, client)
    clock.run(15)
    next.cut()
    t.equal(await outcome(2_000), 'waits')
    old.resume()
    t.equal(await outcome(200), 101)
  }
})

test('doubts an older stream only once, however often it is called while a newer one is stuck', async (t) => {
  const { clock, client, server } = pair()
  dial(clock, client, server, { id: 'up' })
  clock.run(100)
  new FakePeer(client.createStream('up')).hello('server')
  let doubts = 0
  client.on('incoherent', () => (doubts += 1))
  clock.run(10)
  for (let i = 0; i < 3; i += 1) t.equal(await watch(clock, client)(200), 100)
  t.equal(doubts, 1)
})

test('warns of settled when its only stream fails before the hello, long after the call', (t) => {
  const warnings = warningsOf(t)
  const { clock, server } = pair()
  void new FakePeer(server.createStream({ onEnd() {} }))
  void server.settled()
  clock.run(60_000)
  t.deepEqual(warnings.map((text) => text.includes('ERR_HELLO')), [true])
  t.end()
})

test('does not take a stream that only sends for one that receives from the same host', async (t) => {
  const { clock, client, server } = pair()
  dial(clock, client, server, {}, { latencyMs: 200 })
  clock.run(210)
  dial(clock, client, server, { receive: false })
  t.equal(await watch(clock, client)(2_000), 100)
})

test('waits for the next receiving stream when one is cut beside a stream that only sends', async (t) => {
  const { clock, client, server } = pair(3_000)
  dial(clock, client, server, { id: 'out', receive: false })
  const wire = dial(clock, client, server, { id: 'in', send: false }, { bytesPerMs: 10 })
  const outcome = watch(clock, client)
  clock.run(500)
  wire.cut()
  t.equal(await outcome(1_000), 'waits')
  dial(clock, client, server, { id: 'in', send: false })
  t.equal(await outcome(1_000), 100)
})

test('waits for a host in expect that has closed with leave during the catch-up', async (t) => {
  const { clock, client } = pair(0, { expect: ['server'] })
  const leaving = new FakePeer(client.createStream()).hello('server')
  const outcome = watch(clock, client)
  leaving.say({ b: 'close', leave: true })
  t.equal(await outcome(1_000), 'waits')
  dial(clock, client, serverAt(clock, 'server'))
  t.equal(await outcome(1_000), 100)
})

test('rejects when a stream breaks while it catches up, although expect names another host', async (t) => {
  const { clock, client, server } = pair(0, { expect: ['server'] })
  dial(clock, client, server)
  const wire = dial(clock, client, serverAt(clock, 'west', 3_000), {}, { bytesPerMs: 10 })
  const outcome = watch(clock, client)
  clock.run(500)
  wire.cut()
  t.match(String(await outcome(100)), /^ERR_RESET/)
})

test("rejects, and names expected: false, when a visitor hangs up while another visitor's stream is open", async (t) => {
  for (const reason of [true, new Error('read ECONNRESET')] as const) {
    const { clock, client, server } = pair()
    dial(clock, client, server)
    const visitor = new FakePeer(client.createStream({ onEnd() {} }))
    const outcome = watch(clock, client)
    dial(clock, client, serverAt(clock, 'later'))
    visitor.stop(reason)
    t.match(String(await outcome(100)), /^ERR_RESET.*`expected: false`/)
  }
})

test('waits for a later stream with the same id when the first one ends before its hello', async (t) => {
  const { clock, client, server } = pair()
  const first = new FakePeer(client.createStream('up', { onEnd() {} }))
  const outcome = watch(clock, client)
  dial(clock, client, server, { id: 'up' })
  first.stop()
  t.equal(await outcome(200), 100)
})

test('is ready when the name of its peer is a URL with a query', async (t) => {
  const { clock, client } = pair()
  dial(clock, client, serverAt(clock, 'wss://sync.example/?shard=1'), { id: 'up' })
  t.equal(await watch(clock, client)(200), 100)
})

test('is ready at a later call when a value has expired only by its own fast clock', async (t) => {
  const clock = new Clock()
  const [server, client] = [serverAt(clock, 'server'), storeAt(clock, 'client', { now: () => clock.date() + 7_200_000 })]
  server.register('offer').write('soup', { expire: clock.date() + 3_000_000 })
  link(client, server)
  clock.run(60_000)
  t.deepEqual([client.doubts().map(({ why }) => why), await watch(clock, client)(0)], [['differs'], 100])
})

test('names a failure from just before the call, and does not advise a first stream', async (t) => {
  const warnings = warningsOf(t)
  const { clock, client } = pair()
  client.counter('calls').increment()
  new FakePeer(client.createStream({ onEnd() {} })).stop(
    Object.assign(new Error('connect ECONNREFUSED'), { code: 'ECONNREFUSED' })
  )
  clock.run(100)
  void Promise.all([client.ready(), client.settled()])
  clock.run(10_000)
  t.deepEqual(warnings.map((text) => [/ECONNREFUSED/.test(text), /Create a stream/.test(text)]), [[true, false], [true, false]])
})

test('does not blame the codec when the timeout is shorter than a round trip', async (t) => {
  const { clock, client, server } = pair()
  dial(clock, client, server)
  t.doesNotMatch(String(await watch(clock, client, 5)(100)), /codec|waits/)
  void new FakePeer(client.createStream({ onEnd() {} }))
  t.match(String(await watch(clock, client, 3_000)(3_100)), /codec/)
})

test('ends settled when a write expires that a peer with a fast clock has dropped', async (t) => {
  const clock = new Clock()
  const writer = serverAt(clock, 'writer')
  link(writer, storeAt(clock, 'peer', { now: () => clock.date() + 7_200_000 }))
  clock.run(1_000)
  writer.counter('brief').increment(1, { expire: clock.date() + 3_000 })
  const settled = writer.settled()
  t.deepEqual([await doneIn(clock, 2_000, settled), await doneIn(clock, 10_000, settled)], [false, true])
})

test('is not ready when its only stream has ended before the call', async (t) => {
  const { clock, client, server } = pair()
  const wire = dial(clock, client, server)
  clock.run(100)
  wire.cut()
  clock.run(10)
  t.match(String(await watch(clock, client, 50)(100)), /^ERR_TIMEOUT: "client" was not ready within 50 ms\. No peer is connected/)
})

test('says in the timeout what it waits for', async (t) => {
  const { clock, client, server } = pair(3_000, { expect: ['server'] })
  const peer = new FakePeer(client.createStream({ id: 'up', onEnd() {} }))
  t.match(String(await watch(clock, client, 50)(100)), /Nothing has answered on the stream "up".*both directions/)
  const failure = new Error('no route')
  const failed = client.ready({ timeoutMs: 50 }).catch((error: Error) => error)
  peer.stop(failure)
  clock.run(50)
  t.deepEqual([(await failed)?.cause, /"server" is not connected.*no route/.test(String(await failed))], [failure, true])
  dial(clock, client, server, {}, { bytesPerMs: 10 })
  t.match(String(await watch(clock, client, 500)(600)), /ms\. Peer "server" is still syncing\.$/)
})

test('is not ready, and says why, when it has no space for the changes of its peer', async (t) => {
  const { clock, client, server } = pair(10, { limits: { cellsMax: 2 } })
  dial(clock, client, server)
  t.match(String(await watch(clock, client, 1_000)(1_100)), /refuses changes of peer "server" for lack of space/)
})

test('is ready without a warning over a slow line, although its peer writes faster than the line carries', slow, async (t) => {
  const warnings = warningsOf(t)
  const { clock, client, server } = pair(5_000)
  dial(clock, client, server, {}, { bytesPerMs: 10, windowBytes: 8_000 })
  let written = 0
  const write = (): void => {
    for (let i = 0; i < 20; i += 1) server.counter(`calls/${(written += 1) % 5_000}`).increment()
  }
  t.equal(await watch(clock, client)(120_000, write), 100)
  t.deepEqual([clock.now() > 10_000, warnings], [true, []])
})

test('is ready over a one-way stream once the changes have gone that way', async (t) => {
  const reader = pair(3_000)
  dial(reader.clock, reader.client, reader.server, { send: false })
  t.equal(await watch(reader.clock, reader.client)(1_000), 100)
  const { clock, client, server } = pair()
  client.counter('calls').increment()
  dial(clock, client, server, { receive: false })
  t.deepEqual([await watch(clock, client)(1_000), server.counter('calls').value], [1, 101])
})

test('does not take the values in its journal for those of its peer', async (t) => {
  const [clock, shelf] = [new Clock(), new Shelf(new Chance(1), { durable: 'sync' })]
  const first = storeAt(clock, 'client', { journal: shelf.open(clock) })
  first.counter('calls').increment()
  const closed = first.close()
  for (let i = 0; i < 10; i += 1) await doneIn(clock, 100, closed)
  const client = storeAt(clock, 'client', { journal: shelf.open(clock) })
  dial(clock, client, serverAt(clock, 'server'))
  t.equal(await watch(clock, client)(1_000), 101)
})

test('rejects only the waits of a store that closes, when its core is shared', async (t) => {
  const clock = new Clock()
  const core = createGossip({ host: 'client', time: clock, now: clock.date })
  const [closing, staying] = [createStore({ gossip: core }), createStore({ gossip: core })]
  const [first, second] = [watch(clock, closing), watch(clock, staying)]
  const others = Promise.all([core.ready(), createFlood({ gossip: core }).ready()])
  await closing.close()
  t.match(String(await first(0)), /^ERR_CLOSED/)
  dial(clock, staying, serverAt(clock, 'server'))
  t.equal(await second(1_000), 100)
  await others
})

test('warns once when ready has no timeout, and no peer comes', async (t) => {
  const warnings = warningsOf(t)
  const { clock, client, server } = pair()
  const outcomes = [watch(clock, client), watch(clock, client), watch(clock, server, 60_000)]
  clock.run(9_999)
  t.deepEqual(warnings, [])
  clock.run(1)
  t.match(warnings.join('\n'), /^ready\(\) of "client" is still waiting\. No peer is connected\.[^\n]*$/)
  dial(clock, client, server)
  for (const outcome of outcomes) t.equal(await outcome(1_000), 100)
})

/** A server with a steady peer, whose visitor has left. */
function afterVisit(options: StreamOptions | string): { clock: Clock; server: Store } {
  const clock = new Clock()
  const [server, replica, visitor] = storesAt(clock, 'server', 'replica', 'job-1')
  link(server, replica)
  join(server.createStream(options), visitor.createStream())
  clock.run(100)
  void visitor.close()
  clock.run(100)
  server.counter('calls').increment()
  return { clock, server }
}

const advice = /Peer "job-1" is not connected\. .*`expected: false`.*`forget`/

test('names a labelled peer that has left, and the remedies, when settled or ready times out', async (t) => {
  for (const call of ['settled', 'ready'] as const) {
    for (const options of ['10.0.0.7:51000', { host: 'job-1' }]) {
      const { clock, server } = afterVisit(options)
      const outcome = server[call]({ timeoutMs: 100 }).then(String, String)
      clock.run(100)
      t.match(await outcome, advice)
      t.doesNotMatch(await outcome, /replica/)
    }
  }
})

test('warns once of a labelled peer that has left when the wait has no timeout, and goes on after forget', async (t) => {
  const warnings = warningsOf(t)
  for (const call of ['settled', 'ready'] as const) {
    const { clock, server } = afterVisit('10.0.0.7:51000')
    const waits = Promise.all([server[call](), server[call]()])
    clock.run(60_000)
    t.deepEqual(warnings.splice(0).map((text) => text.startsWith(call) && advice.test(text)), [true])
    server.forget('job-1')
    await waits
  }
})

test('does not warn of settled when the peer is named in expect, returns in time, or is not expected', async (t) => {
  const warnings = warningsOf(t)
  const named = afterVisit('visitor')
  named.server.expect('job-1')
  void named.server.settled()
  named.clock.run(60_000)

  const returning = afterVisit('visitor')
  const waits: Promise<unknown>[] = [returning.server.settled()]
  returning.clock.run(9_000)
  link(returning.server, storeAt(returning.clock, 'job-1'))
  returning.clock.run(60_000)

  const { clock, server } = afterVisit({ id: 'visitor', expected: false })
  waits.push(server.settled(), server.ready())
  clock.run(60_000)
  await Promise.all(waits)
  t.deepEqual(warnings, [])
})

test('warns once when settled has no peer to wait for, or its peer is full', async (t) => {
  const warnings = warningsOf(t)
  const clock = new Clock()
  const [alone, writer] = storesAt(clock, 'alone', 'writer')
  link(writer, storeAt(clock, 'full', { limits: { cellsMax: 1 } }))
  for (const [store, why] of [[alone, /No peer is connected.*'connected'/], [writer, /"full" refuses .* space/]] as const) {
    for (const name of 'abc') store.counter(name).increment()
    for (let count = 0; count < 2; count += 1) void store.settled()
    clock.run(60_000)
    t.deepEqual(warnings.splice(0).filter((text) => text.startsWith('settled')).map((text) => why.test(text)), [true])
  }
})

test('names the connected peer when expect has an address or another name', async (t) => {
  const { clock, client, server } = pair(0, { expect: ['127.0.0.1:4000'] })
  dial(clock, client, server)
  t.match(String(await watch(clock, client, 500)(500)), /^ERR_TIMEOUT.*"server" is connected.*`expect`/)
})

test("gives the error of another package's stage a remedy when it rejects", async (t) => {
  const { clock, client } = pair()
  const failure = new Error('Unexpected end of CBOR data')
  const peer = new FakePeer(client.createStream({ onEnd() {} }))
  const outcome = client.ready().catch((error: Error) => error)
  peer.stop(failure)
  clock.run(10)
  const error = await outcome
  t.deepEqual([/CBOR.*same codec/.test(String(error)), error?.cause], [true, failure])
})

test('names five of many peers that have left, and gives the remedy once', async (t) => {
  const clock = new Clock()
  const server = storeAt(clock, 'server')
  for (let i = 0; i < 50; i += 1) link(server, storeAt(clock, `job-${i}`))()
  server.counter('calls').increment()
  const outcome = server.settled({ timeoutMs: 100 }).then(String, String)
  clock.run(100)
  const text = await outcome
  t.deepEqual([text.match(/job-/g)?.length, text.match(/`forget`/g)?.length, /45 more/.test(text)], [5, 1, true])
})

test('says that no peer is connected when settled times out without one', async (t) => {
  const { clock, server } = pair()
  const outcome = server.settled({ timeoutMs: 50 }).then(String, String)
  clock.run(50)
  t.match(await outcome, /ERR_TIMEOUT: No peer is connected, .* 50 ms\. The write is kept here/)
})

test('has the posts of friends of friends when it is ready, in a signed store with a follow graph', slow, async (t) => {
  const open = async (keys: Awaited<ReturnType<typeof createKeys>>, friend: string, hops: number): Promise<Store> => {
    const graph = followGraph({ hops })
    const store = createStore({ net: 'lunch', signed: await signed({ keys, follow: graph }) })
    t.teardown(() => store.close())
    graph.follow(friend)
    store.counter('calls').increment()
    return store
  }
  const [ann, bob, eve, zoe] = [await createKeys(), await createKeys(), await createKeys(), await createKeys()]
  const [far, middle, near] = [await open(zoe, ann.id, 1), await open(eve, zoe.id, 1), await open(bob, eve.id, 2)]
  link(far, middle)
  await far.settled()
  link(middle, near)
  await near.ready()
  const newcomer = await open(ann, bob.id, 3)
  join(newcomer.createStream(), near.createStream())
  await newcomer.ready()
  t.equal(newcomer.counter('calls').value, 4)
})
