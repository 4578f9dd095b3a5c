/**
 * Tests how often the peers of a host with many sessions acknowledge its changes.
 */
import test from 'tape'
import { createBus, createGossip, createStore, type Bus, type Store, type StreamOptions } from '../../../../index.js'
import type { Source } from '../../../../lib/base/pull.js'
import type { Frame } from '../../../../lib/protocol/wire/message.js'
import { Clock } from '../../../support/clock.js'
import { storeAt } from '../../../support/stores.js'

/** Returns a hub, its last peer, and the times of that peer's acknowledgements. */
function hubOf(clock: Clock, peers: number, options: StreamOptions = {}): { hub: Store; bus: Bus; last: Store; acks: number[] } {
  const gossip = createGossip({ host: 'hub', time: clock, now: clock.date })
  const hub = createStore({ gossip })
  const acks: number[] = []
  let last = hub
  for (let i = 1; i <= peers; i += 1) {
    last = storeAt(clock, `peer${i}`)
    const [near, far] = [hub.createStream(), last.createStream(options)]
    const watched: Source<Frame> = (abort, cb) => far.source(abort, (end, frame) => {
      if (i === peers && frame !== undefined && 'a' in frame) acks.push(clock.now())
      cb(end, frame)
    })
    near.sink(watched)
    far.sink(near.source)
    clock.run(1)
  }
  clock.run(1_000)
  acks.length = 0
  return { hub, bus: createBus({ gossip }), last, acks }
}

/** Calls `write` every 50 ms, for a second. */
function writeOften(clock: Clock, write: () => unknown): void {
  for (let i = 0; i < 20; i += 1) {
    write()
    clock.run(50)
  }
}

for (const [peers, count] of [[100, 20], [101, 5]] as const) {
  test(`acknowledges 20 changes ${count} times when the hub has ${peers} peers`, (t) => {
    const clock = new Clock()
    const { hub, last, acks } = hubOf(clock, peers)
    writeOften(clock, () => hub.counter('calls').increment())
    t.equal(last.counter('calls').value, 20)
    t.equal(acks.length, count)
    t.ok(hub.peers().every(({ lag }) => lag === 0))
    t.end()
  })
}

test('confirms each write without a delay when the hub has a crowd', async (t) => {
  const clock = new Clock()
  const { hub } = hubOf(clock, 101)
  for (let i = 0; i < 3; i += 1) {
    let hosts: string[] = []
    hub.counter('calls').increment()
    clock.run(1)
    void hub.settled().then((confirmed) => hosts = confirmed)
    clock.run(1)
    await new Promise(setImmediate)
    t.equal(hosts.length, 101)
  }
})

test('confirms a write within haveMs when the peers in a crowd send no changes, and so answer no ask', async (t) => {
  const clock = new Clock()
  const { hub } = hubOf(clock, 101, { send: false })
  for (let i = 0; i < 3; i += 1) {
    let hosts: string[] = []
    hub.counter('calls').increment()
    void hub.settled().then((confirmed) => hosts = confirmed)
    clock.run(51)
    await new Promise(setImmediate)
    t.equal(hosts.length, 101)
  }
})

test('acknowledges each change when a peer in a crowd writes too', (t) => {
  const clock = new Clock()
  const { hub, last, acks } = hubOf(clock, 101)
  writeOften(clock, () => [hub, last].map((store) => store.counter('calls').increment()))
  t.ok(acks.length >= 20, `${acks.length} acknowledgements`)
  t.end()
})

test('acknowledges each event when the hub has a crowd', (t) => {
  const clock = new Clock()
  const { bus, acks } = hubOf(clock, 101)
  writeOften(clock, () => bus.emit('said', 'hello'))
  t.ok(acks.length >= 20, `${acks.length} acknowledgements`)
  t.end()
})
