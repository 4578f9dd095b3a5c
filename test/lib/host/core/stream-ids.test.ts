/**
 * Tests that an id names one connection across reconnects, and that options may follow it.
 */
import { MessageChannel } from 'node:worker_threads'
import test from 'tape'
import { createBus, createFlood, createGossip, createStore, type Store, type StreamOptions } from '../../../../index.js'
import { replicate } from '../../../../addons/entries/stream.js'
import { Process } from '../../../addons/rooms/world/process.js'
import { Wire } from '../../../addons/rooms/world/wire.js'
import { Clock, doneIn } from '../../../support/clock.js'
import { slow } from '../../../support/slow.js'
import { FakePeer, join, storeAt } from '../../../support/stores.js'
import { warningsIn } from '../../../support/warnings.js'

/** Connects a client to a new server with that name, and lets them sync. */
function connect(clock: Clock, client: Store, host: string, options: StreamOptions = { id: 'server' }): Wire {
  const endOf = (store: Store, given: StreamOptions) => {
    return { name: store.host, process: new Process(clock), stream: store.createStream({ ...given, onEnd() {} }) }
  }
  const wire = new Wire(clock, endOf(client, options), endOf(storeAt(clock, host), {}), {})
  clock.run(100)
  return wire
}

function doubted(store: Store): string[] {
  return store.doubts().map(({ host }) => host)
}

test('ends the pending waits when the server returns under another name', async (t) => {
  const clock = new Clock()
  const client = storeAt(clock, 'client')
  connect(clock, client, 'pod-1').cut()
  clock.run(100)
  client.counter('calls').increment()
  const waits = Promise.all([client.settled(), client.ready()])
  t.deepEqual([await doneIn(clock, 1_000, waits), doubted(client)], [false, ['pod-1']])
  connect(clock, client, 'pod-2')
  t.ok(await doneIn(clock, 0, waits))
  t.deepEqual([(await waits)[0], client.coherent, client.peers().map(({ host }) => host)], [['pod-2'], true, ['pod-2']])
})

test('stops expecting the former server when its stream ends only after the next one has connected', async (t) => {
  for (const ending of ['cut', 'stall'] as const) {
    const clock = new Clock()
    const client = storeAt(clock, 'client')
    const old = connect(clock, client, 'pod-1')
    const next = connect(clock, client, 'pod-2')
    old[ending]()
    client.counter('calls').increment()
    t.deepEqual([await doneIn(clock, 70_000, client.settled()), doubted(client)], [true, []])
    next.cut()
    clock.run(100)
    t.deepEqual(doubted(client), ['pod-2'])
  }
})

test('stops expecting a host that leaves while the former one is still connected under the id', (t) => {
  const clock = new Clock()
  const client = storeAt(clock, 'client')
  const old = connect(clock, client, 'pod-1')
  connect(clock, client, 'pod-2').cut()
  clock.run(100)
  t.deepEqual(doubted(client), [])
  old.cut()
  clock.run(100)
  t.deepEqual(doubted(client), ['pod-1'])
  t.end()
})

test('goes on expecting an absent host that has another reason than the id', (t) => {
  const reasons: Record<string, (clock: Clock, client: Store) => void> = {
    expect: (clock, client) => {
      client.expect('pod-1')
      connect(clock, client, 'pod-1').cut()
    },
    host: (clock, client) => connect(clock, client, 'pod-1', { id: 'server', host: 'pod-1' }).cut(),
    'a stream without an id': (clock, client) => {
      for (const options of [{ expected: true }, { id: 'server' }]) connect(clock, client, 'pod-1', options).cut()
    },
    'another id': (clock, client) => {
      for (const id of ['backup', 'server']) connect(clock, client, 'pod-1', { id }).cut()
    }
  }
  for (const [reason, visit] of Object.entries(reasons)) {
    const clock = new Clock()
    const client = storeAt(clock, 'client')
    visit(clock, client)
    clock.run(100)
    connect(clock, client, 'pod-2')
    t.deepEqual(doubted(client), ['pod-1'], reason)
    connect(clock, client, 'pod-2', { id: 'backup' })
    t.deepEqual(doubted(client), reason === 'another id' ? [] : ['pod-1'])
  }
  t.end()
})

test('lets no peer replace a host through a stream with expected: false', (t) => {
  const clock = new Clock()
  const client = storeAt(clock, 'client')
  connect(clock, client, 'pod-1').cut()
  connect(clock, client, 'visitor', { id: 'server', expected: false })
  t.deepEqual(doubted(client), ['pod-1'])
  t.end()
})

for (
  const [when, overlapMs, isBye, count] of [
    ['is cut off after a long time beside another', 90_000, false, 1],
    ['says goodbye after a long time beside another', 90_000, true, 0],
    ['is cut off soon after its successor has come', 30_000, false, 0]
  ] as const
) {
  test(`${count > 0 ? 'still expects' : 'forgets'} a host with a shared id that ${when}`, async (t) => {
    const [clock, warnings] = [new Clock(), warningsIn(t)]
    const store = storeAt(clock, 'primary')
    const replicas = ['west', 'north', 'east'].map((host) => storeAt(clock, host))
    const streams = replicas.map((replica) => replica.createStream())
    for (const stream of streams) {
      join(store.createStream('replica'), stream)
      clock.run(10)
    }
    clock.run(overlapMs)
    for (const i of [0, 1]) {
      if (isBye) void replicas[i]?.close()
      else streams[i]?.source(true, () => {})
      clock.run(2_000)
    }
    await new Promise(setImmediate)
    t.deepEqual([warnings, doubted(store)], [[], count > 0 ? ['west', 'north'] : []])
  })
}

test('waits for a replica that was dialled together with another under one id, until a host takes its place', async (t) => {
  for (const successor of ['west', 'north']) {
    const clock = new Clock()
    const client = storeAt(clock, 'client')
    const streams = ['east', 'west'].map((host) => storeAt(clock, host).createStream())
    for (const [near, far] of streams.map((one) => [client.createStream('server'), one] as const)) join(near, far)
    clock.run(100)
    streams[1]?.source(true, () => {})
    clock.run(100)
    client.counter('calls').increment()
    const settled = client.settled()
    t.deepEqual([await doneIn(clock, 1_000, settled), doubted(client)], [false, ['west']])
    connect(clock, client, successor)
    t.deepEqual([await doneIn(clock, 1_000, settled), doubted(client)], [true, []])
  }
})

test('warns once, with the remedy, when a server has given ids to 10,000 visitors', slow, (t) => {
  const [clock, warnings] = [new Clock(), warningsIn(t)]
  const server = storeAt(clock, 'server')
  const visit = (i: number, options: StreamOptions = {}): number => {
    new FakePeer(server.createStream(`10.0.0.1:${i}`, options)).hello(`visitor-${i}`).stop()
    clock.run(1)
    return warnings.length
  }
  for (let i = 1; i <= 9_999; i += 1) visit(i)
  t.deepEqual([visit(1), visit(-1, { expected: false }), visit(-2, { host: 'visitor--2' })], [0, 0, 0], 'these add none')
  server.forget('visitor-1')
  server.expect('visitor-2')
  t.deepEqual([10_000, 10_001, 10_002, 10_003].map((i) => visit(i)), [0, 0, 1, 1])
  t.match(warnings.join(), /10\.0\.0\.1:10002.*no id.*expected: false/)
  t.end()
})

test('obeys the options after an id', (t) => {
  const clock = new Clock()
  const options = { host: 'a', time: clock, now: clock.date }
  for (const host of [createStore(options), createFlood(options), createBus(options), createGossip(options)]) {
    const ends: unknown[] = []
    const peer = storeAt(clock, 'b')
    join(host.createStream('up', { send: false, expected: false, onEnd: (error) => ends.push(error) }), peer.createStream())
    clock.run(100)
    t.deepEqual(host.peers().map(({ id, obstacle }) => [id, obstacle]), [['up', 'sendOff']])
    void peer.close()
    clock.run(2_000)
    t.deepEqual([ends, host.peers()], [[null], []])
  }
  t.end()
})

test('obeys the options after an id in replicate', async (t) => {
  const [a, b] = [createStore({ host: 'a' }), createStore({ host: 'b' })]
  const { port1, port2 } = new MessageChannel()
  t.teardown(() => Promise.all([a.close(), b.close()]))
  replicate(a, port1, 'up', { send: false, reopen: false })
  replicate(b, port2, { reopen: false })
  await a.ready()
  t.deepEqual(a.peers().map(({ id, obstacle }) => [id, obstacle]), [['up', 'sendOff']])
})

test('ignores an index after an id, and throws at a mistake there', (t) => {
  const a = storeAt(new Clock(), 'a')
  t.equal(['x', 'y'].map(a.createStream.bind(a)).length, 2)
  t.throws(() => a.createStream('up', { sned: false } as never), /ERR_OPTION.*"sned".*"send"/)
  t.throws(() => a.createStream('up', { send: 'false' } as never), /ERR_OPTION/)
  t.throws(() => a.createStream('up', (() => {}) as never), /ERR_OPTION.*onEnd/)
  t.end()
})

test('throws when JavaScript passes a number as the id', (t) => {
  t.throws(() => storeAt(new Clock(), 'client').createStream({ id: 4_000 as never }), /ERR_OPTION.*id.*a string/)
  t.end()
})
