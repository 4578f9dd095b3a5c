/**
 * Tests that a store closes exactly once, whatever its peers and listeners do.
 */
import test from 'tape'
import { createBus, createFlood, createGossip, createStore, link } from '../../../../index.js'
import type { Core } from '../../../../lib/host/core/core.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { Clock, doneIn, runPromises } from '../../../support/clock.js'
import { codeOf, FakePeer, join, storeAt, storesAt } from '../../../support/stores.js'
import { refuses } from '../../../support/thrown.js'

test('sends a bye to every peer and ends every stream; further calls return the same promise', async (t) => {
  const clock = new Clock()
  const [a, b, c] = storesAt(clock, 'α', 'β', 'γ')
  link(a, b)
  link(a, c)
  clock.run(500)
  const closing = a.close()
  t.equal(a.close(), closing)
  t.ok(await doneIn(clock, 0, closing), 'at once, where peers read')
  t.equal(a.close({ leave: true }), closing)
  t.deepEqual([b, c].map((store) => store.statistics().peers), [0, 0])
  t.deepEqual(b.doubts().map(({ host }) => host), ['α'], 'without leave it is expected back')
  refuses(t, () => a.createStream(), 'ERR_CLOSED', 'a new stream')
  await a.settled().then(() => t.fail('settled'), (error: unknown) => t.equal(codeOf(error), 'ERR_CLOSED'))
  t.deepEqual(a.peers().map(({ connected }) => connected), [false, false], 'and it can still be asked')
})

test('waits at most closeMs for a peer that never reads', async (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'α', { limits: { closeMs: 300 } })
  const hand = new FakePeer(store.createStream(), { deaf: true }).hello()
  clock.run(100)
  const closing = store.close()
  t.notOk(await doneIn(clock, 299, closing))
  t.ok(await doneIn(clock, 1, closing))
  t.equal(codeOf(hand.aborted), 'ERR_TIMEOUT')
  t.equal(clock.pending, 0)
})

test('closes immediately without streams', async (t) => {
  const clock = new Clock()
  t.ok(await doneIn(clock, 0, storeAt(clock, 'α').close()))
})

test('ignores a listener that calls close again', async (t) => {
  for (const event of ['disconnect', 'incoherent', 'onEnd'] as const) {
    const clock = new Clock()
    const [a, b] = storesAt(clock, 'α', 'β')
    const again = (): void => {
      void a.close()
    }
    join(a.createStream(event === 'onEnd' ? { id: 'b', onEnd: again } : 'b'), b.createStream())
    if (event === 'disconnect') a.on('disconnect', again)
    if (event === 'incoherent') a.on('incoherent', again)
    clock.run(500)
    t.ok(await doneIn(clock, 5_000, a.close()), event)
  }
})

test('refuses a listener that connects or writes during close', async (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'α', 'β')
  const told: string[] = []
  const attempt = (run: () => unknown): void => {
    try {
      run()
      told.push('taken')
    } catch (error) {
      told.push(codeOf(error))
    }
  }
  link(a, b)
  clock.run(500)
  a.on('disconnect', () => {
    attempt(() => link(a, b))
    attempt(() => a.counter('n').increment())
  })
  const done = await doneIn(clock, 5_000, a.close())
  t.deepEqual(told, ['ERR_CLOSED', 'ERR_CLOSED'])
  t.ok(done, 'and the close is not held up')
})

test('ends the stream of a late visitor while it closes, and throws afterwards', async (t) => {
  for (const options of [{}, { id: 'ann' }, { host: 'ann', expected: false }]) {
    const clock = new Clock()
    const [store, ends] = [storeAt(clock, 'α'), [] as string[]]
    new FakePeer(store.createStream(), { deaf: true }).hello()
    const closing = store.close()
    const visitor = new FakePeer(store.createStream({ ...options, onEnd: (error) => ends.push(codeOf(error)) }))
    t.deepEqual([codeOf(visitor.ended), codeOf(visitor.aborted), ends], ['ERR_CLOSED', 'ERR_CLOSED', []])
    t.ok(await doneIn(clock, 1_000, closing))
    t.deepEqual(ends, ['ERR_CLOSED'], 'onEnd comes when a redial would throw')
    refuses(t, () => store.createStream(options), 'ERR_CLOSED', 'a new stream')
  }
})

test('waits for the journal when a store, flood or bus closes before its shared core', async (t) => {
  const closes: ((gossip: Core) => Promise<void>)[] = [
    (gossip) => {
      const store = createStore({ gossip })
      store.counter('calls').increment()
      return store.close()
    },
    (gossip) => {
      const flood = createFlood({ gossip })
      flood.append('hello')
      return flood.close()
    },
    (gossip) => {
      const bus = createBus({ gossip })
      bus.emit('tick')
      return bus.end()
    }
  ]
  for (const writeAndClose of closes) {
    const [clock, shelf] = [new Clock(), new Shelf(new Chance(1), { durable: 'sync' })]
    const start = (): Core => createGossip({ host: 'α', time: clock, now: clock.date, journal: shelf.open(clock) })
    let isClosed = false
    void writeAndClose(start()).then(() => (isClosed = true))
    for (let ms = 0; ms < 1_000 && !await runPromises().then(() => isClosed); ms += 1) clock.run(1)
    shelf.crash()
    t.deepEqual([isClosed, start().statistics().cells], [true, 1])
  }
})

test('stops expecting a peer that leaves', async (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'α', 'β')
  link(a, b)
  clock.run(500)
  const told: string[] = []
  b.on('incoherent', () => {
    told.push('incoherent')
  })
  b.on('disconnect', ({ host }, error) => {
    told.push(`${host} ${String(error)}`)
  })
  t.ok(await doneIn(clock, 100, a.close({ leave: true })))
  t.deepEqual(told, ['α null'])
  t.ok(b.coherent)
  t.deepEqual(b.peers(), [])
})

test('closes linked stores while a test framework holds back all timers', async (t) => {
  const { setTimeout } = globalThis
  const [a, b] = [createStore({ host: 'a' }), createStore({ host: 'b' })]
  t.teardown(() => Object.assign(globalThis, { setTimeout }))
  Object.assign(globalThis, { setTimeout: () => 0 })
  link(a, b)
  await a.settled()
  const closed = Promise.all([a.close(), b.close()]).then(() => 'closed')
  t.equal(await closed, 'closed')
})
