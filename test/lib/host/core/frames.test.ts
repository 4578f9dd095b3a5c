/**
 * Counts the frames that a write costs a hub and its peers.
 */
import pull from 'pull-stream'
import test from 'tape'
import { createBus, createStore, type Frame, type Store } from '../../../../index.js'
import { createStore as createPageStore } from '../../../../addons/entries/browser.js'
import { Clock, doneIn } from '../../../support/clock.js'
import { FakePeer, storeAt } from '../../../support/stores.js'

/** Connects three peers to a hub, and records the frames after the first pings. */
function hubOf(create: typeof createStore | typeof createPageStore) {
  const clock = new Clock()
  const hub = create({ host: 'hub', time: clock, now: clock.date })
  const peers = ['a', 'b', 'c'].map((host) => storeAt(clock, host)) as [Store, Store, Store]
  const [sent, received]: [Frame[], Frame[]] = [[], []]
  for (const peer of peers) {
    const stream = hub.createStream()
    const note = (frames: Frame[]) => pull.through((frame: Frame) => void frames.push(frame))
    pull(stream, note(sent), peer.createStream(), note(received), stream)
    hub.counter('calls').increment()
    clock.run(100)
  }
  clock.run(6_000)
  sent.length = received.length = 0
  return { clock, hub, peers, sent, received }
}

for (const [sort, create] of [['a store', createStore], ["a page's store", createPageStore]] as const) {
  test(`sends one shared frame, and gets one from each peer, when ${sort} awaits a write`, async (t) => {
    const { clock, hub, sent, received } = hubOf(create)
    hub.counter('calls').increment()
    t.ok(await doneIn(clock, 1, hub.settled()))
    clock.run(1_000)
    t.deepEqual([sent.length, new Set(sent).size, received.length], [3, 1, 3])
  })

  test(`sends no vector behind a change when ${sort} forwards it`, (t) => {
    const { clock, hub, peers, sent } = hubOf(create)
    peers[0].counter('calls').increment()
    clock.run(1_000)
    t.deepEqual(sent.map((frame) => ('a' in frame ? 'vector' : 'change')).sort(), ['change', 'change', 'vector'])
    t.ok([hub, ...peers].every((store) => store.peers().every(({ lag }) => lag === 0)), 'nobody lags')
    t.end()
  })

  test(`claims at each peer when ${sort} forwards an event`, (t) => {
    const { clock, hub, sent } = hubOf(create)
    const bus = createBus({ host: 'bus', time: clock, now: clock.date })
    const stream = hub.createStream()
    pull(stream, bus.createStream(), stream)
    clock.run(100)
    void bus.emit('news', 1)
    clock.run(1_000)
    t.equal(sent.filter((frame) => 'y' in frame).length, 3)
    t.end()
  })
}

test('takes fewer than three frames for each write when ten confirmations overlap', async (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a')
  const [near, far] = [store.createStream(), storeAt(clock, 'b').createStream()]
  let frames = 0
  for (const [from, to] of [[near, far], [far, near]] as const) {
    const reader = new FakePeer(to, { deaf: true })
    const delay = (frame: Frame): void => {
      frames += 1
      clock.after(50, () => void reader.say(frame))
    }
    pull(from.source, pull.drain(delay))
  }
  clock.run(6_000)
  frames = 0
  const waits: Promise<unknown>[] = []
  for (let i = 0; i < 100; i += 1) {
    store.counter('calls').increment()
    waits.push(store.settled())
    clock.run(10)
  }
  t.ok(await doneIn(clock, 100, Promise.all(waits)))
  t.ok(frames < 300, `${frames} frames`)
})
