/**
 * Tests that writes, events, waits and audits keep their promises in a mesh whose writes never stop.
 */
import test from 'tape'
import { budget } from '../../../../addons/entries/kinds.js'
import { createSecret, openGroup } from '../../../../addons/entries/private.js'
import { Network } from '../../../../addons/sim/network.js'
import {
  auditsBesideHeldBackSet,
  echoedToAuthor,
  eventMsBesideRefusingRelay,
  inventedDifferences,
  keepWriting,
  hasFirstLockInDetour,
  lostInDetourOverWrongClock,
  refusedEmitsBesideHeldEvents,
  repairsUnderWrites,
  triangle,
  unrepairedInBusyParts
} from '../../../sim/busy-mesh-stories.js'
import { slow } from '../../../support/slow.js'

/** Lets time pass until a promise resolves, and returns how long that took. */
async function msUntil(network: Network, promise: Promise<unknown>): Promise<number> {
  const state = { isDone: false }
  void promise.then(() => state.isDone = true)
  for (let ms = 0; ms < 20_000; ms += 20) {
    await new Promise(setImmediate)
    if (state.isDone) return ms
    network.run(20)
  }
  return Infinity
}

/** The spare line carries three quarters of the writes, so a flood never lets it drain. */
function narrowTriangle(): { network: Network; written: () => number } {
  const network = triangle({ hosts: { kinds: [budget] }, spare: { bytesPerMs: 30, windowBytes: 4_000 } })
  const { store } = network.host('writer')
  let written = 0
  keepWriting(network, 50, (n) => store.register(`n${written = n}`).write('x'.repeat(2_000)))
  network.run(1_000)
  return { network, written: () => written }
}

test('delivers all events to a direct peer when a nearer relay has a wrong clock', (t) => {
  const network = triangle({ relay: { aheadMs: 3_600_000 } })
  let heard = 0
  network.host('reader').bus.on('n', () => heard += 1)
  for (let i = 0; i < 30; i += 1) {
    network.host('writer').bus.emit('n')
    network.host('writer').store.counter('warm').increment()
    network.run(50)
  }
  t.equal(heard, 30)
  t.end()
})

test('delivers all events to a direct peer when the relay of its detour gets a wrong clock', (t) => {
  t.equal(lostInDetourOverWrongClock(), 0)
  t.end()
})

test('delivers the first expiring value of a store when the relay of a detour has a wrong clock', (t) => {
  t.ok(hasFirstLockInDetour())
  t.end()
})

test('holds back the changes of an author from that author when a relay overtakes its link', (t) => {
  t.equal(echoedToAuthor(), 0)
  t.end()
})

test('delivers events without a wait when the nearest relay refuses some of them', (t) => {
  const ms = eventMsBesideRefusingRelay()
  t.ok(ms <= 100, `${ms} ms`)
  t.end()
})

test('loses no sent write when a nearer relay and then the writer die', (t) => {
  const network = triangle()
  network.between('writer', 'relay')[0]?.silence(true, true)
  network.host('writer').store.register('last').write(1)
  network.run(50)
  network.crash('writer')
  t.equal(network.host('reader').store.register('last').value, 1)
  t.end()
})

test('leaves space for own events when held-back ones pile up', (t) => {
  t.equal(refusedEmitsBesideHeldEvents(), 0)
  t.equal(refusedEmitsBesideHeldEvents(1_000), 0, 'also below bufferMax')
  t.end()
})

test('repairs a difference when changes are always held back', slow, (t) => {
  t.ok(repairsUnderWrites())
  t.end()
})

test('finds no difference when changes are only on their way', slow, (t) => {
  t.equal(inventedDifferences(), 0)
  t.end()
})

test('finds no difference when held-back changes fill or empty most of a store', (t) => {
  t.deepEqual(auditsBesideHeldBackSet(), { hasAudited: true, differences: 0 })
  t.end()
})

test('repairs all differences when changes are always held back, and touch most of the hash tree', slow, (t) => {
  t.equal(unrepairedInBusyParts(), 0)
  t.end()
})

for (const absence of ['a pause', 'a reconnect']) {
  test(`resolves ready() with all earlier writes after ${absence} when a spare line never drains`, async (t) => {
    const { network, written } = narrowTriangle()
    const { store } = network.host('reader')
    if (absence === 'a pause') network.host('reader').pause(13_000)
    else network.part(['reader'], ['writer', 'relay'])
    network.run(12_900)
    const count = written()
    network.heal()
    network.run(150)
    const ms = await msUntil(network, store.ready())
    t.ok(ms <= 8_000, `${ms} ms`)
    t.equal(store.names('n').filter(({ name }) => Number(name.slice(1)) <= count).length, count)
  })
}

test(
  'resolves ready() for a new peer when the store has an expiring value and the link of the writer is overloaded',
  slow,
  async (t) => {
    const network = new Network({ hosts: { audit: false }, links: { bytesPerMs: 250, windowBytes: 16_000 } })
    const [writer, reader] = [network.add('writer').store, network.add('reader').store]
    for (const name of ['relay', 'new']) network.link('writer', network.add(name).name)
    network.link('writer', 'reader', { bytesPerMs: 4 })
    network.link('relay', 'reader', { latencyMs: 15 })
    writer.register('lock').write('mine', { expire: writer.now() + 3_600_000 })
    keepWriting(network, 200, () => writer.counter('calls').increment())
    network.run(3_000)
    keepWriting(network, 50, (n) => {
      for (const value of ['overwritten', 'x'.repeat(1_000)]) writer.register(`hot ${n % 5}`).write(value)
    })
    network.run(10_000)
    const { value } = writer.counter('calls')
    network.link('new', 'reader', { streams: [{}, { expected: true }] })
    network.run(20)
    const ms = await msUntil(network, reader.ready())
    t.ok(ms <= 5_000, `${ms} ms`)
    t.ok(reader.counter('calls').value >= value)
  }
)

for (const name of ['relay', 'reader']) {
  test(`confirms writes, and hands over a budget at close(), when the ${name} is on a narrow spare line`, async (t) => {
    const { network } = narrowTriangle()
    const { store } = network.host(name)
    const others = network.hosts.filter((host) => host.name !== name)
    store.on('undelivered', () => t.fail('a write is undelivered'))
    store.use(budget, 'money').grant(100)
    network.between('relay', 'reader')[0]?.lose()
    network.run(2_000)
    store.register('first').write(1)
    t.ok(await msUntil(network, store.settled()) <= 500, 'settled')
    t.deepEqual(others.map((host) => host.store.register('first').value), [1, 1])
    store.register('last').write(1)
    t.ok(await msUntil(network, network.host(name).stop()) <= 2_100, 'closed')
    t.deepEqual(others.map((host) => host.store.register('last').value), [1, 1])
    t.equal(others.reduce((sum, host) => sum + host.store.use(budget, 'money').available, 0), 100, 'no right is lost')
  })
}

test('delivers without a wait in a private group, whose members hold nothing back, when a link falls silent', async (t) => {
  const network = triangle({ hosts: { group: await openGroup(await createSecret()) } })
  network.between('writer', 'reader')[0]?.silence(true, true)
  network.host('writer').store.register('next').write(1)
  network.run(30)
  t.equal(network.host('reader').store.register('next').value, 1)
})
