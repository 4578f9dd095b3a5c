/**
 * Tests what many pending calls of `settled`, `ready` and `read({ peers })` cost, and that each still ends in time.
 */
import test from 'tape'
import { link, type Store } from '../../../../index.js'
import { Clock, runPromises } from '../../../support/clock.js'
import { FakePeer, join, storeAt, storesAt } from '../../../support/stores.js'
import { workOf } from '../../../support/work.js'

const timeoutMs = 600_000

const calls: Record<string, (store: Store, name: string) => Promise<unknown>> = {
  settled: (store) => store.settled({ timeoutMs }),
  ready: (store) => store.ready({ timeoutMs }),
  read: (store, name) => store.counter(name).read({ peers: 'all', timeoutMs })
}

for (const [name, call] of Object.entries(calls)) {
  test(`writes with the same work when ten times as many calls of ${name} wait for an absent peer`, async (t) => {
    const works: number[] = []
    for (const count of [20, 200]) {
      const clock = new Clock()
      const [a, b, c] = storesAt(clock, 'a', 'b', 'c')
      a.expect('c')
      link(a, b)
      let ended = 0
      const order = (id: string): void => {
        a.counter(id).increment()
        void call(a, id).then(() => ended += 1)
      }
      for (let i = 0; i < count; i += 1) order(`old/${i}`)
      clock.run(500)
      await runPromises()
      works.push(workOf(() => {
        for (let i = 0; i < 10; i += 1) {
          order(`new/${i}`)
          clock.run(60)
        }
      }))
      await runPromises()
      t.equal(ended, 0)
      link(a, c)
      clock.run(500)
      await runPromises()
      t.equal(ended, count + 10, 'all calls end when that peer is back')
    }
    const [few = 0, many = 0] = works
    t.ok(many <= 1.3 * few, `${few} and ${many} steps`)
  })
}

test('writes a name with the same work when ten times as many reads of that name wait', (t) => {
  const [few = 0, many = 0] = [20, 200].map((count) => {
    const counter = storeAt(new Clock(), 'a').counter('orders')
    for (let i = 0; i < count; i += 1) void counter.read({ peers: 1, timeoutMs })
    return workOf(() => {
      for (let i = 0; i < 10; i += 1) counter.increment()
    })
  })
  t.ok(many <= 1.3 * few, `${few} and ${many} steps`)
  t.end()
})

/** A store whose peer is played by hand. `acknowledge` says that this peer holds the writes up to a seq. */
function beforeHand(clock: Clock) {
  const store = storeAt(clock, 'a')
  const hand = new FakePeer(store.createStream()).hello().say({ a: {}, u: 0 })
  const acknowledge = (seq: number, writer = store): void => {
    hand.say({ a: { [writer.replica.own.id]: seq } })
    clock.run(1)
  }
  clock.run(10)
  return { store, acknowledge }
}

test('takes an acknowledgement with the same work when its peer is ten times as far behind', (t) => {
  const [few = 0, many = 0] = [20, 200].map((count) => {
    const clock = new Clock()
    const { store, acknowledge } = beforeHand(clock)
    for (let i = 0; i < count; i += 1) {
      store.counter(`order/${i}`).increment()
      void store.settled({ timeoutMs })
    }
    clock.run(100)
    acknowledge(1)
    return workOf(() => [2, 3, 4, 5].forEach((seq) => acknowledge(seq)))
  })
  t.ok(many <= 1.3 * few, `${few} and ${many} steps`)
  t.end()
})

test('ends exactly the calls that an acknowledgement covers, in order, when others have timed out between them', async (t) => {
  const clock = new Clock()
  const { store, acknowledge } = beforeHand(clock)
  const ended: number[] = []
  for (let seq = 1; seq <= 12; seq += 1) {
    store.counter(`order/${seq}`).increment()
    store.settled({ timeoutMs: seq % 3 === 0 ? 50 : timeoutMs }).then(() => ended.push(seq), () => {})
  }
  clock.run(100)
  for (const [seq, expected] of [[1, [1]], [1, []], [4, [2, 4]], [6, [5]], [10, [7, 8, 10]], [12, [11]]] as const) {
    acknowledge(seq)
    await runPromises()
    t.deepEqual(ended.splice(0), expected, `up to ${seq}`)
  }
})

test('lets every pending call await the writes of an earlier life when those arrive', async (t) => {
  const clock = new Clock()
  const [earlier, b] = storesAt(clock, 'a', 'b')
  link(earlier, b)
  earlier.counter('orders').increment()
  clock.run(100)
  void earlier.close()
  const { store, acknowledge } = beforeHand(clock)
  let ended = 0
  for (let i = 0; i < 3; i += 1) {
    store.counter(`order/${i}`).increment()
    void store.settled({ peers: 1 }).then(() => ended += 1)
    acknowledge(0)
  }
  join(store.createStream({ send: false }), b.createStream())
  clock.run(100)
  acknowledge(3)
  await runPromises()
  t.equal(ended, 0, 'that peer holds only the writes of this life')
  acknowledge(1, earlier)
  await runPromises()
  t.equal(ended, 3)
})

test('ends all calls that wait for a peer when it is forgotten', async (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'a', 'b')
  link(a, b)
  a.expect('c')
  const results: unknown[] = []
  for (let i = 0; i < 3; i += 1) {
    a.counter('orders').increment()
    void a.settled().then((hosts) => results.push(hosts))
  }
  // This reviews the absent peer while the calls wait.
  a.expect('c')
  void a.counter('orders').read({ peers: 'all' }).then(({ confirmed }) => results.push(confirmed))
  clock.run(1_000)
  await runPromises()
  clock.run(1_000)
  a.forget('c')
  clock.run(100)
  await runPromises()
  t.deepEqual(results, [['b'], ['b'], ['b'], ['b']])
})

test('asks a peer again when the value changes while a read waits for another peer', async (t) => {
  const clock = new Clock()
  const [a, b, c] = storesAt(clock, 'a', 'b', 'c')
  join(a.createStream(), b.createStream())
  const results: unknown[] = []
  void a.counter('orders').read({ peers: 2 }).then(({ value, confirmed }) => results.push(value, confirmed))
  for (const step of [() => {}, () => b.counter('orders').increment(), () => void b.close(), () => link(a, c)]) {
    step()
    clock.run(500)
    await runPromises()
    clock.run(500)
  }
  await runPromises()
  t.deepEqual(results, [1, ['b', 'c']])
})

test('keeps asking a peer whose value differs, although nothing changes at this host', async (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'a', 'b')
  const [left, right] = [a.createStream(), b.createStream()]
  let wrongAnswers = 3
  const spoil = (message: object): object =>
    'g' in message && 'h' in message && wrongAnswers-- > 0 ? { ...message, h: '0'.repeat(32) } : message
  right.sink(left.source)
  left.sink((abort, cb) =>
    right.source(abort, (end, frame) => cb(end, Array.isArray(frame) ? frame.map(spoil) : frame && spoil(frame)))
  )
  clock.run(100)
  let confirmed: unknown
  void a.counter('orders').read({ peers: 1 }).then((reading) => confirmed = reading.confirmed)
  clock.run(1_000)
  await runPromises()
  t.deepEqual([confirmed, wrongAnswers], [['b'], -1])
})
