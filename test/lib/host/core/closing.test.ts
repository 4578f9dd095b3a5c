/**
 * Tests that a closing host delivers its writes, or reports the peers that did not receive them.
 */
import test from 'tape'
import { createBus, createFlood, createGossip, createStore, link, type Store } from '../../../../index.js'
import { createBus as createNodeBus, createNode } from '../../../../addons/entries/node.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { Clock, doneIn } from '../../../support/clock.js'
import { leavingHost } from '../../../sim/close-after-write.js'
import { FakePeer, join, storeAt, storesAt } from '../../../support/stores.js'
import { slow } from '../../../support/slow.js'

/** The hosts that a store names as it closes. */
function missedBy(store: Store): string[] {
  const missed: string[] = []
  store.on('undelivered', (hosts) => missed.push(...hosts))
  return missed
}

test('delivers a write from the same turn as close()', async (t) => {
  const ends = {
    store: async () => {
      const [a, b] = [createStore({ host: 'a' }), createStore({ host: 'b' })]
      link(a, b)
      await a.settled()
      a.counter('calls').increment(5)
      await a.close()
      return b.counter('calls').value === 5 && b.close()
    },
    bus: async () => {
      const [a, b] = [createBus({ host: 'a' }), createBus({ host: 'b' })]
      const heard: unknown[] = []
      b.on('bye', (...args) => heard.push(args))
      link(a, b)
      await a.settled()
      a.emit('bye', 'all')
      await a.end()
      return heard.length === 1 && b.end()
    },
    flood: async () => {
      const heard: unknown[] = []
      const [a, b] = [createFlood({ host: 'a' }), createFlood({ host: 'b', onMessage: (message) => heard.push(message) })]
      link(a, b)
      await a.settled()
      a.append('bye')
      await a.close()
      return heard.length === 1 && b.close()
    },
    core: async () => {
      const [a, b] = [createGossip({ host: 'a' }), createStore({ host: 'b' })]
      const store = createStore({ gossip: a })
      link(a, b)
      await a.settled()
      store.set('members').add('ann')
      await Promise.all([store.close(), a.close()])
      return b.set('members').has('ann') && b.close()
    },
    'bus that dials': async () => {
      const [a, b] = [createNodeBus({ host: 'a' }), createNodeBus({ host: 'b' })]
      const heard: unknown[] = []
      a.on('bye', (...args) => heard.push(args))
      await new Promise((resolve) => {
        a.listen(0, '127.0.0.1', resolve)
      })
      b.connect(Number(a.uri?.split(':').at(-1)), '127.0.0.1')
      await new Promise((resolve) => {
        b.stream.once('initialized', resolve)
      })
      b.emit('bye', 'all')
      await b.end()
      return heard.length === 1 && a.end()
    },
    node: async () => {
      const a = createNode({ host: 'a', listen: 'tcp://127.0.0.1:0' })
      await a.ready()
      const b = createNode({ host: 'b', connect: a.info() ?? '' })
      await b.ready()
      const heard: unknown[] = []
      a.bus.on('bye', (...args) => heard.push(args))
      a.on('message', (_host, packet) => heard.push(packet))
      b.store.counter('calls').increment(5)
      b.bus.emit('bye', 'all')
      b.send('a', 'bye')
      await b.close()
      return a.store.counter('calls').value === 5 && heard.length === 2 && a.close()
    }
  }
  for (const [what, end] of Object.entries(ends)) t.notEqual(await end(), false, `of a ${what}`)
})

test('relays changes from one peer to the others before it closes', async (t) => {
  const clock = new Clock()
  const [a, b, c] = storesAt(clock, 'a', 'b', 'c')
  link(a, b)
  link(b, c)
  clock.run(1_000)
  b.on('change', () => {
    void b.close()
  })
  a.counter('calls').increment(5)
  clock.run(2_000)
  t.equal(c.counter('calls').value, 5)
  t.end()
})

test('exchanges the writes of two hosts that write and close in one turn', async (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'a', 'b')
  const missed = [missedBy(a), missedBy(b)]
  link(a, b)
  clock.run(1_000)
  a.counter('calls').increment(5)
  b.counter('calls').increment(7)
  t.ok(await doneIn(clock, 100, Promise.all([a.close(), b.close()])))
  t.deepEqual([a, b].map((store) => store.counter('calls').value), [12, 12])
  t.deepEqual(missed, [[], []])
})

test('ignores delayMs when the host closes', async (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'a', 'b')
  join(a.createStream({ host: 'b', delayMs: 60_000 }), b.createStream())
  clock.run(1_000)
  a.counter('calls').increment(5)
  t.ok(await doneIn(clock, 100, a.close()))
  t.equal(b.counter('calls').value, 5)
})

test('sends and persists its writes when a host with a journal closes', async (t) => {
  const clock = new Clock()
  const shelf = new Shelf(new Chance(1), {})
  const [a, b] = [storeAt(clock, 'a', { journal: shelf.open(clock) }), storeAt(clock, 'b')]
  link(a, b)
  clock.run(1_000)
  a.counter('calls').increment(5)
  const closing = a.close()
  t.notOk(await doneIn(clock, 500, closing), 'the journal is put away last')
  t.ok(await doneIn(clock, 500, closing))
  t.equal(b.counter('calls').value, 5)
  t.equal(storeAt(clock, 'a', { journal: shelf.open(clock) }).counter('calls').value, 5)
})

test('waits for a peer that is still writing its journal, and does not report it', async (t) => {
  for (const writeMs of [1, 5, 20, 50])
    for (const apartMs of [0, 1, 5, 20]) {
      const clock = new Clock()
      const [a, b] = [
        storeAt(clock, 'a'),
        storeAt(clock, 'b', { journal: new Shelf(new Chance(apartMs + 1), { writeMs }).open(clock) })
      ]
      const missed = missedBy(a)
      link(a, b)
      clock.run(1_000)
      for (let i = 0; i < 3; i += 1) {
        a.counter(`calls/${i}`).increment(5)
        clock.run(apartMs)
      }
      t.ok(await doneIn(clock, 1_000, a.close()))
      t.deepEqual([missed, b.counter('calls/2').value], [[], 5], `a write takes ${writeMs} ms, and ${apartMs} lie between`)
    }
})

test('waits closeMs in total for an unresponsive peer, and reports it', async (t) => {
  const clock = new Clock()
  const [a, b] = [storeAt(clock, 'a', { limits: { closeMs: 400 } }), storeAt(clock, 'b')]
  const missed = missedBy(a)
  link(a, b)
  const hand = new FakePeer(a.createStream({ host: 'hand' }), { deaf: true }).hello()
  clock.run(1_000)
  a.counter('calls').increment(5)
  const closing = a.close()
  clock.run(100)
  t.equal(b.counter('calls').value, 5, 'others get what was written meanwhile')
  t.equal(a.peers().filter(({ connected }) => connected).length, 1, 'and are parted from')
  t.notOk(await doneIn(clock, 299, closing))
  t.ok(await doneIn(clock, 1, closing))
  t.deepEqual(missed, ['hand'])
  t.ok(hand.aborted)
  t.equal(clock.pending, 0)
})

test('delivers all writes to healthy peers and reports the others, in random networks', slow, (t) => {
  for (let seed = 1; seed <= 40; seed += 1) t.deepEqual(leavingHost(seed), [], `seed ${seed}`)
  t.end()
})

test('skips the compaction of a set when a listener closes the store during a delete', async (t) => {
  /** Adds and deletes elements until a delete makes two changes, or until that of number `last`, in which a listener closes the store. */
  const deletes = async (last: number): Promise<{ number: number; changes: number }> => {
    const store = createStore({ host: 'a' })
    const set = store.set('members')
    set.add('e0')
    let [number, changes] = [0, 0]
    store.on('change', () => {
      changes += 1
      if (number === last && !set.has(`e${number - 1}`)) void store.close()
    })
    while (changes < 2 && number < last) {
      number += 1
      set.add(`e${number}`)
      changes = 0
      set.delete(`e${number - 1}`)
    }
    await store.close()
    return { number, changes }
  }
  const open = await deletes(1_000)
  t.equal(open.changes, 2, `delete ${open.number} tidies up`)
  t.deepEqual(await deletes(open.number), { number: open.number, changes: 1 })
})
