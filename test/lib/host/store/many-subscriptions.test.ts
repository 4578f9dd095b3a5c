/**
 * Tests that a subscription costs the same, however many others there are.
 */
import test from 'tape'
import { createBus, createGossip, createStore, link, type Store } from '../../../../index.js'
import { presence, records } from '../../../../addons/entries/records.js'
import { Clock } from '../../../support/clock.js'
import { storeAt } from '../../../support/stores.js'
import { workOf } from '../../../support/work.js'

/** Begins one more subscription, and returns a function that ends it. */
type Subscribe = (listener: () => void, i: number) => () => unknown

const busAt = (clock: Clock, host = 'bus') => createBus({ host, time: clock, now: clock.date })

const ways: Record<string, (store: Store, clock: Clock) => Subscribe> = {
  'off of a store': (store) => (listener) => {
    store.on('change', listener)
    return () => store.off('change', listener)
  },
  'off of a counter': (store) => (listener) => {
    const counter = store.counter('calls').on('change', listener)
    return () => counter.off('change', listener)
  },
  'subscribe of a counter': (store) => store.counter('calls').subscribe,
  'changes of a counter': (store) => () => {
    const values = store.counter('calls').changes()
    return () => values.return()
  },
  'a query in React': (store) => store.query({ prefix: 'score/' }).subscribeEagerly,
  'a query, before a write': (store) => (listener, i) => {
    const query = store.query({ prefix: `score/${i}/` })
    const stop = query.subscribe(listener)
    return () => {
      stop()
      store.counter(`score/${i}/a`).increment()
      return query.value
    }
  },
  'subscribe of records': (store) => records(store, 'row/').subscribe,
  'subscribe of presence': (store) => presence(store, 'here/').subscribe,
  'here of presence': (store) => () => presence(store, 'here/').here({}),
  'a store that shares its streams': (_, clock) => {
    const gossip = createGossip({ host: 'shared', time: clock, now: clock.date })
    return () => {
      const store = createStore({ gossip })
      return () => store.close()
    }
  },
  'off of a bus': (_, clock) => {
    const bus = busAt(clock)
    return (listener) => {
      bus.on('news', listener)
      return () => bus.off('news', listener)
    }
  },
  'offAny of a bus': (_, clock) => {
    const bus = busAt(clock)
    return (listener) => {
      bus.onAny('news/*', listener)
      return () => bus.offAny(listener)
    }
  }
}

for (const [name, way] of Object.entries(ways)) {
  test(`ends a subscription with the same work when there are ten times as many: ${name}`, (t) => {
    const [few = 0, many = 0] = [40, 400].map((count) => {
      const clock = new Clock()
      const subscribe = way(storeAt(clock, 'a'), clock)
      const stops = Array.from({ length: count }, (_, i) => subscribe(() => {}, i))
      clock.run(10)
      return workOf(() => stops.forEach((stop) => stop())) / count
    })
    t.ok(many <= 1.5 * few + 1, `${few} and ${many} steps`)
    t.end()
  })
}

const readers: Record<string, (store: Store, hear: () => void) => unknown> = {
  'listeners of once': (store, hear) => store.once('change', hear),
  'live streams': (store, hear) => store.changes({ old: false, live: true })(null, hear)
}

for (const [name, wait] of Object.entries(readers)) {
  test(`serves each reader with the same work when there are ten times as many ${name}`, (t) => {
    const [few = 0, many = 0] = [40, 400].map((count) => {
      const clock = new Clock()
      const store = storeAt(clock, 'a')
      let heard = 0
      for (let i = 0; i < count; i += 1) wait(store, () => heard += 1)
      const work = workOf(() => {
        store.counter('calls').increment()
        clock.run(1)
      })
      t.equal(heard, count)
      return work / count
    })
    t.ok(many <= 1.5 * few, `${few} and ${many} steps`)
    t.end()
  })
}

test('removes all subscriptions of a listener, and only those, when an event has many', (t) => {
  const store = storeAt(new Clock(), 'a')
  const heard: number[] = []
  const listeners = Array.from({ length: 40 }, (_, i) => () => heard.push(i))
  const [first, second, late] = [() => heard.push(-1), () => heard.push(-2), () => heard.push(-3)]
  const hear = (): number[] => {
    store.counter('calls').increment()
    return heard.splice(0)
  }
  store.on('change', first).once('change', first).once('change', second).on('change', second)
  for (const listener of listeners) store.on('change', listener)
  store.off('change', first).on('change', late).on('change', first)
  t.deepEqual(hear(), [-2, -2, ...listeners.keys(), -3, -1])
  store.off('change', second).off('change', late).off('change', late)
  t.deepEqual(hear(), [...listeners.keys(), -1])
  for (const listener of listeners) store.off('change', listener)
  t.deepEqual(hear(), [-1])
  t.end()
})

test('keeps the other patterns of a listener, and the order, when offAny names one pattern', (t) => {
  const clock = new Clock()
  const [a, b] = [busAt(clock, 'a'), busAt(clock, 'b')]
  const heard: string[] = []
  const [one, other] = [() => heard.push('one'), () => heard.push('other')]
  const hear = (): string[] => {
    a.emit('news')
    clock.run(100)
    return heard.splice(0)
  }
  link(a, b)
  b.onAny('n*', one).onAny(other).onAny('*s', one).onAny('n*', one).onAny(one)
  t.deepEqual(hear(), ['one', 'other', 'one', 'one', 'one'])
  b.offAny('n*', one).offAny('n*', other)
  t.deepEqual(hear(), ['other', 'one', 'one'])
  b.offAny(one)
  t.deepEqual(hear(), ['other'])
  t.end()
})

test('shows the latest call of here that has not left, in whichever order the calls leave', (t) => {
  const place = presence(storeAt(new Clock(), 'a'), 'here/')
  const leaves = [0, 1, 2, 3].map((n) => place.here({ n }))
  const shownAfter = (i: number): unknown => {
    leaves[i]?.()
    return place.value[0]?.[1]
  }
  t.deepEqual([1, 2, 1, 3, 3, 0].map(shownAfter), [{ n: 3 }, { n: 3 }, { n: 3 }, { n: 0 }, { n: 0 }, undefined])
  t.end()
})

test('calls nested queries in the order of their subscriptions when an earlier query has ended', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a')
  const heard: string[] = []
  const [stop] = ['room/1/', 'room/', 'room/2/'].map((prefix) => store.query({ prefix }).subscribe(() => heard.push(prefix)))
  store.counter('room/1/calls').increment()
  clock.run(10)
  t.deepEqual(heard.splice(0), ['room/1/', 'room/'])
  stop?.()
  store.counter('room/2/calls').increment()
  clock.run(10)
  t.deepEqual(heard, ['room/', 'room/2/'])
  t.end()
})
