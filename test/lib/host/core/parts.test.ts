/**
 * Tests stores without optional parts: they replicate with full stores, and name a missing part.
 */
import test from 'tape'
import { bigint, createBus, createGossip, createStore, integer, link, type Bus, type Store } from '../../../../index.js'
import { access, audits, bounds, journals, values, type Parts } from '../../../../lib/host/core/parts.js'
import { createStore as createPageStore } from '../../../../addons/entries/browser.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { VirtualClock } from '../../../../addons/sim/clock.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { set } from '../../../../lib/host/store/handles/set.js'
import { register } from '../../../../lib/host/store/handles/register.js'
import { createSmallStore } from '../../../../addons/node/browser/create-small.js'
import { Clock } from '../../../support/clock.js'
import { codeOf, FakePeer, storeAt } from '../../../support/stores.js'
import { rejected } from '../../../addons/journal/places.js'

type Side = { store: Store; bus: Bus }

const money = { ...integer, name: 'money' }

test('replicates between a store without parts and a full store', (t) => {
  const clock = new Clock()
  const small = createSmallStore({ host: 'small', expect: ['whole'], kinds: [register, set], time: clock, now: clock.date })
  const whole = storeAt(clock, 'whole', { expect: ['small'] })
  small.counter('calls').increment(2)
  whole.counter('calls').increment(3)
  small.use(set, 'tags').add('red')
  whole.register('motd').write('hello')
  link(small, whole)
  clock.run(60_000)
  t.deepEqual([small.counter('calls').value, whole.counter('calls').value], [5, 5])
  t.deepEqual([small.use(register, 'motd').value, whole.set('tags').values()], ['hello', ['red']])
  t.ok(small.coherent && whole.coherent, 'and neither is in doubt of the other, though only one compares')
  t.end()
})

test('lists names, entries and changes, and has statistics, without parts', async (t) => {
  const small = createSmallStore({ host: 'small' })
  small.counter('calls').increment(2)
  t.deepEqual(small.names(), [{ kind: 'counter', name: 'calls' }])
  t.deepEqual((await small.entries().next()).value, { kind: 'counter', name: 'calls', value: 2 })
  small.changes()(null, (_, change) => t.deepEqual(change?.body, [2, 0]))
  t.deepEqual([small.statistics().cells, small.statistics().audits], [1, 0])
  t.match(await small.prove('calls').then(String, String), /needs the part "audits"/)
  t.throws(() => small.rekey('nobody can guess this'), /has no key/)
  await small.close()
})

test('relays unknown kinds through a store without parts', (t) => {
  const clock = new Clock()
  const small = createSmallStore({ host: 'small', time: clock, now: clock.date })
  const [a, b] = ['a', 'b'].map((host) => {
    const gossip = createGossip({ host, expect: ['small'], time: clock, now: clock.date })
    return { store: createStore({ gossip }), bus: createBus({ gossip }) }
  }) as [Side, Side]
  const heard: unknown[] = []
  b.bus.on('work', (...args) => heard.push(args))
  link(a.store, small)
  link(small, b.store)
  clock.run(60_000)
  a.store.set('tags').add('red')
  a.store.set('tags').add('blue')
  a.store.register('motd').write({ text: 'hello' })
  a.store.counter('large', bigint).increment(2n ** 80n)
  for (let i = 0; i < 5; i += 1) a.bus.emit('work', i)
  clock.run(60_000)
  b.store.set('tags').delete('red')
  b.store.counter('large', bigint).decrement(1n)
  clock.run(60_000)
  for (const { store } of [a, b]) {
    t.deepEqual(
      [store.set('tags').values(), store.register('motd').value, store.counter('large', bigint).value],
      [['blue'], { text: 'hello' }, 2n ** 80n - 1n]
    )
    t.ok(store.coherent)
  }
  t.deepEqual(heard, [[0], [1], [2], [3], [4]], 'events are heard once, in order')
  t.throws(() => small.use(set, 'tags'), /was not given the kind "set", and has only counter: pass it in/)
  t.throws(() => small.counter('large', bigint), /counts in integer, .*bigint.* part "values"/)
  t.throws(() => createBus({ gossip: small.core }), /a bus or a flood needs the part "events"/)
  t.end()
})

test('ignores the message forget, and counts it as unknown, when a store lacks the part access', (t) => {
  const afterForget = (parts: Parts): unknown => {
    const clock = new Clock()
    const store = createSmallStore({ host: 'small', time: clock, now: clock.date }, parts)
    new FakePeer(store.createStream()).hello().say({ forget: [['hand~1', 1, 'name', '']], kept: [0, 0] })
    clock.run(100)
    return { unknown: store.statistics().unknown, isConnected: store.peers()[0]?.connected }
  }
  t.deepEqual(afterForget({}), { unknown: 1, isConnected: true })
  t.deepEqual(afterForget({ access }), { unknown: 0, isConnected: true })
  t.end()
})

test('audits all that a full store does when a small store has audits, whatever its kinds', (t) => {
  const clock = new Clock()
  const small = createSmallStore({ host: 'small', expect: ['whole'], kinds: [set], time: clock, now: clock.date }, { audits })
  const whole = storeAt(clock, 'whole', { expect: ['small'] })
  small.use(set, 'tags').add('red')
  whole.register('motd').write('hello')
  whole.counter('large', bigint).increment(5n)
  link(small, whole)
  clock.run(60_000)
  const { rounds, differences } = whole.statistics()
  t.ok(rounds > 5, `${rounds} rounds`)
  t.equal(differences, 0)
  t.ok(small.coherent && whole.coherent)
  t.end()
})

test('keeps unknown kinds when a journal moves from a full host to a small one and back', async (t) => {
  const clock = new VirtualClock()
  const shelf = new Shelf(new Chance(1), { writeMs: 1 })
  const common = { host: 'a', time: clock, now: clock.date }
  const ends = async (store: { close(): Promise<void> }): Promise<void> => {
    clock.run(1_000)
    const closed = store.close().then(() => true)
    const turn = (): Promise<false> => new Promise((resolve) => setImmediate(resolve, false))
    while (!await Promise.race([closed, turn()])) clock.run(100)
  }
  const whole = (): Side => {
    const gossip = createGossip({ ...common, journal: shelf.open(clock) })
    return { store: createStore({ gossip }), bus: createBus({ gossip }) }
  }
  const first = whole()
  first.store.set('tags').add('red')
  first.store.counter('large', bigint).increment(2n ** 70n)
  first.store.counter('calls').increment(1)
  first.bus.emit('work', 1)
  await ends(first.store.core)

  const small = createSmallStore({ ...common, journal: shelf.open(clock) }, { journals })
  t.equal(small.counter('calls').increment(2).value, 3)
  await ends(small)

  const third = whole()
  t.deepEqual(
    [third.store.set('tags').values(), third.store.counter('large', bigint).value, third.store.counter('calls').value],
    [['red'], 2n ** 70n, 3]
  )
  t.equal(third.store.counter('calls').increment(4).value, 7)
  third.bus.emit('work', 2)
  const heard: unknown[] = []
  const gossip = createGossip({ host: 'b', time: clock, now: clock.date })
  const late = createBus({ gossip, replay: true })
  late.on('work', (...args) => heard.push(args))
  link(gossip, third.store)
  clock.run(60_000)
  t.deepEqual(heard, [[1], [2]], 'events are heard in order, those from before the small host too')
  await ends(third.store.core)
})

test('refuses a feature without its part, and accepts it with the part', async (t) => {
  const clock = new VirtualClock()
  const options = { host: 'a', time: clock, now: () => clock.date() }
  const journal = new Shelf(new Chance(1), { writeMs: 1 }).open(clock)
  const cases: [object, Parts, RegExp][] = [
    [{ key: 'a key of sixteen bytes' }, { access }, /key needs the part "access"/],
    [{ authorize: () => true }, { access }, /authorize needs the part "access"/],
    [{ audit: true }, { audits }, /audit needs the part "audits"/],
    [{ numbers: [money] }, { values }, /numbers needs the part "values"/],
    [{ journal }, { journals }, /journal needs the part "journals"/],
    [{ limits: { pingMs: 100 } }, { bounds }, /limits needs the part "bounds"/],
    [{ pingMs: 100 }, { bounds }, /limits needs the part "bounds"/]
  ]
  for (const [more, parts, says] of cases) {
    t.throws(() => createSmallStore({ ...options, ...more }), says)
    t.doesNotThrow(() => createSmallStore({ ...options, ...more }, parts))
  }
  t.equal(
    await rejected(createSmallStore(options).counter('x').read({ peers: 1 })),
    'ERR_OPTION',
    'a read that peers confirm needs audits'
  )
  t.equal(
    codeOf(
      await createSmallStore(options, { audits }).counter('x').read({ peers: 1, timeoutMs: 0 }).catch((error: unknown) => error)
    ),
    'ERR_TIMEOUT'
  )
})

test('throws when the parts of a page are no object', (t) => {
  for (const parts of ['access', [access], false]) t.throws(() => createPageStore({ parts: parts as Parts }), /ERR_OPTION.*parts/)
  t.end()
})

test("keeps the host's name when a core is spread or printed", async (t) => {
  const gossip = createGossip({ host: 'alpha' })
  t.deepEqual(Object.entries(gossip).find(([key]) => key === 'host'), ['host', 'alpha'])
  await gossip.close()
})
