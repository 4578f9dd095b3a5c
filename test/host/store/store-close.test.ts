/**
 * Tests that a store closes exactly once, whatever its peers and listeners do.
 */
import test from 'tape'
import { createStore, link } from '../../../index.js'
import { Clock, doneIn } from '../../support/clock.js'
import { codeOf, FakePeer, join, storeAt, storesAt } from '../../support/stores.js'
import { refuses } from '../../support/thrown.js'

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
