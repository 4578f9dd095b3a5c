/**
 * Tests presence between hosts whose clocks differ. test/promises/cases/presence.ts has the usual case.
 */
import test, { type Test } from 'tape'
import { link, type Store, type StoreOptions } from '../../../index.js'
import { presence } from '../../../addons/entries/records.js'
import { sceneOf } from '../client/stories.js'
import { Clock } from '../../support/clock.js'
import { storeAt } from '../../support/stores.js'

const [minute, hour] = [60_000, 3_600_000]

/** Returns a function that starts a host whose clock is ahead, and that watches the place. */
function hostsOf(t: Test, clock: Clock) {
  return (host: string, aheadMs = 0, options: Partial<StoreOptions> = {}) => {
    const store = storeAt(clock, host, { now: () => clock.date() + aheadMs, ...options })
    store.on('clock', () => {}).on('obstacle', () => {}).on('refused', () => {})
    t.teardown(() => void store.close().catch(() => {}))
    const online = presence(store, 'here/')
    return { store, online, seen: () => online.value.map(([, who]) => who) }
  }
}

/** The values that a client lists: those that expire within ten minutes. */
function datedAt(store: Store): unknown[] {
  const stays = store.names('here/').map(({ name }) => store.register(name))
  return stays.filter(({ expire }) => Number(expire) <= store.now() + 10 * minute).map(({ value }) => value)
}

for (const [writerMs, readerMs] of [[9 * hour, 0], [-9 * hour, 0], [0, 9 * hour], [0, -9 * hour], [-12 * hour, 12 * hour]]) {
  test(`shows a newcomer who is here within a minute, and never who has crashed (${writerMs}, ${readerMs} ms)`, (t) => {
    const clock = new Clock()
    const start = hostsOf(t, clock)
    const [pub, ann, cem] = [start('pub'), start('ann', writerMs), start('cem', writerMs)]
    link(ann.store, pub.store)
    const crash = link(cem.store, pub.store)
    ann.online.here('Ann')
    cem.online.here('Cem')
    clock.run(minute)
    crash()
    clock.run(4 * minute)
    const bob = start('bob', readerMs)
    const lists: unknown[] = []
    bob.online.subscribe(() => lists.push(bob.seen()))
    link(bob.store, pub.store)
    clock.run(minute)
    t.deepEqual(lists, [['Ann']])
    clock.run(5 * minute)
    t.deepEqual(lists, [['Ann']])
    t.end()
  })
}

test('does not show a crashed host longer when its last heartbeat arrives late', (t) => {
  const clock = new Clock()
  const start = hostsOf(t, clock)
  const [pub, ann, bob] = [start('pub'), start('ann'), start('bob', 5 * minute)]
  const cuts = [link(ann.store, pub.store), link(bob.store, pub.store)]
  ann.online.here('Ann')
  clock.run(10_000)
  cuts.pop()?.()
  clock.run(minute)
  cuts.pop()?.()
  clock.run(100_000)
  link(bob.store, pub.store)
  clock.run(60_000)
  const before = bob.seen()
  clock.run(20_000)
  t.deepEqual([before, bob.seen()], [['Ann'], []])
  t.end()
})

test('dates its stay by its own clock again when a peer joins its only peer, whose clock is ahead', (t) => {
  const clock = new Clock()
  const start = hostsOf(t, clock)
  const [ann, fast, bob] = [start('ann'), start('fast', 9 * hour), start('bob')]
  link(ann.store, fast.store)
  ann.online.here('Ann')
  clock.run(minute)
  t.deepEqual([fast.seen(), datedAt(ann.store)], [['Ann'], []])
  link(ann.store, bob.store)
  clock.run(5 * minute)
  t.deepEqual([fast.seen(), bob.seen(), datedAt(bob.store)], [['Ann'], ['Ann'], ['Ann']])
  t.end()
})

test('does not show expired heartbeats that their sender may not write', (t) => {
  const clock = new Clock()
  const start = hostsOf(t, clock)
  const [ann, bob] = [start('ann'), start('bob', 9 * hour, { authorize: () => ({ write: false }) })]
  link(ann.store.on('error', () => {}), bob.store)
  for (const who of ['Ann', 'Ann again']) {
    ann.online.here(who)
    clock.run(500)
  }
  t.deepEqual(bob.seen(), [])
  t.end()
})

test('lists up to 1,000 stays that the store has dropped as expired, and none that is over 26 hours old', (t) => {
  for (const [count, aheadMs, expected] of [[1_001, hour, 1_000], [1, 26 * hour, 1], [1, 26 * hour + 4 * minute, 0]] as const) {
    const clock = new Clock()
    const start = hostsOf(t, clock)
    const [ann, bob] = [storeAt(clock, 'ann').on('obstacle', () => {}), start('bob', aheadMs)]
    const cut = link(ann, bob.store)
    for (let beat = 0; beat < 2; beat += 1) {
      for (let i = 0; i < count; i += 1) ann.register(`here/${i}/1~transient`).write(i, { expire: ann.now() + 3 * minute })
      clock.run(1_000)
    }
    t.equal(bob.seen().length, expected)
    cut()
  }
  t.end()
})

test("shows a server's clients to a store whose clock is hours off, until they leave", async (t) => {
  const { world, server, page } = await sceneOf()
  const readers = [9 * hour, -9 * hour].map((aheadMs) => hostsOf(t, world.clock)(`at ${aheadMs}`, aheadMs))
  for (const { store } of readers) link(store, server.node.store)
  const leave = page.client.here('here/', 'visitor')
  await world.run(minute)
  t.deepEqual(readers.map(({ seen }) => seen()), [['visitor'], ['visitor']])
  leave()
  await world.run(1_000)
  t.deepEqual(readers.map(({ seen }) => seen()), [[], []])
})
