/**
 * Tests what a full pass sends while the writes go on.
 */
import test from 'tape'
import { Network } from '../../../../addons/entries/sim.js'
import {
  claimsUnderEndlessRefills,
  claimsUnderEndlessRemovals,
  duplicatesOfPasses,
  lateMsBesideOverwrites,
  lostAfterLargeRemoval,
  passesUnderInserts,
  sendsMarkerBeforeClaim,
  stepsBehindBesideSketches
} from '../../../sim/pass-stories.js'
import { World } from '../../../sim/world.js'
import { heapAfterGc } from '../../../support/gc.js'
import { slow } from '../../../support/slow.js'

test('sends no change twice when cells are overwritten during full passes', (t) => {
  t.equal(duplicatesOfPasses(), 0)
  t.end()
})

test('ends its full passes when inserts overload the link', (t) => {
  const passes = passesUnderInserts()
  t.ok(passes >= 2, `${passes} passes`)
  t.end()
})

test('sends a new value within one full pass when overwrites overload the link', (t) => {
  const lateMs = lateMsBesideOverwrites()
  // A pass takes ten seconds.
  t.ok(lateMs < 10_000, `${Math.round(lateMs)} ms late on average`)
  t.end()
})

test('is not ready later when the rows that overload the link are updated soon after they are added', async (t) => {
  const stepsUntilReady = async (isUpdated: boolean): Promise<number> => {
    const network = new Network({ links: { bytesPerMs: 32, windowBytes: 16_000 } })
    const [writer, reader] = [network.add('a').store, network.add('b').store]
    let [step, last] = [0, 3_000]
    for (; step < last; step += 1) {
      if (step === 30) {
        network.link('a', 'b')
        void reader.ready().then(() => last = step)
      }
      for (let i = 0; i < 10; i += 1) writer.register(`task ${step} ${i}`).write('x'.repeat(1_000))
      writer.counter(isUpdated ? `tasks ${step >> 4}` : 'tasks').increment()
      network.run(100)
      await new Promise(setImmediate)
    }
    return step
  }
  const [plain, updated] = [await stepsUntilReady(false), await stepsUntilReady(true)]
  t.ok(updated < 1.2 * plain, `${updated} steps instead of ${plain}`)
})

test('ends a full pass when two hosts clear one register faster than the link carries it', (t) => {
  t.ok(claimsUnderEndlessRemovals())
  t.end()
})

test('ends a full pass when a set is cleared and refilled faster than the link carries it', (t) => {
  t.ok(claimsUnderEndlessRefills())
  t.end()
})

test('ends a full pass when the sketches of six hosts keep superseding each other', slow, (t) => {
  const behind = stepsBehindBesideSketches()
  t.ok(behind < 50, `${behind} steps behind`)
  t.end()
})

test("sends a group's marker before the claim of a full pass, although it cannot read it", (t) => {
  t.ok(sendsMarkerBeforeClaim(true))
  t.end()
})

test('claims nothing early when more cells are superseded during a full pass than it can remember', slow, (t) => {
  t.deepEqual([65_536, 65_537].map(lostAfterLargeRemoval), [0, 0])
  t.end()
})

test('sends a removal before the claim of a full pass when it has dropped a claimed change', (t) => {
  const world = new World({ hosts: { audit: false } })
  const [a, b, c] = [world.host('a', { limits: { batchBytes: 1 } }), world.host('b'), world.host('c')]
  const link = world.link(a, b)
  world.link(a, c)
  world.run(100)
  link.free = false
  for (let i = 0; i < 10; i += 1) c.increment(`row ${i}`)
  c.add('set', 'x')
  for (const ms of [100, 1_000]) {
    world.run(ms)
    for (let i = 0; i < 3; i += 1) link.pass(link.left)
  }
  a.delete('set', 'x')
  for (const name of ['later', 'last']) a.increment(name)
  while (link.pass(link.left));
  const order = link.messages(a).flatMap(({ y, n }) => (y === 'these' ? 'claim' : n ?? []))
  t.deepEqual(order.filter((word) => word !== 'later').slice(-3), ['set', 'claim', 'last'])
  t.end()
})

for (const which of ['lasting', 'expiring']) {
  test(`sends the markers of a deleted ${which} counter before the claim of a full pass`, async (t) => {
    const seen = new Set<number>()
    for (let deleteAt = 40; deleteAt < 100; deleteAt += 10) {
      const network = new Network({ hosts: { limits: { batchBytes: 2_000 } }, links: { bytesPerMs: 25, windowBytes: 2_000 } })
      const [{ store }, reader] = [network.add('a'), network.add('b')]
      const write = (step: number): unknown => store.register(`cell ${step % 50}`).write('x'.repeat(1_000))
      for (let step = 0; step < 50; step += 1) write(step)
      store.counter('visits').increment(10, which === 'lasting' ? {} : { expire: store.now() + 3_600_000 })
      network.link('a', 'b')
      void reader.store.ready().then(() => seen.add(reader.store.counter('visits').value))
      for (let step = 0; step < 200; step += 1) {
        for (const i of [0, 1]) write(2 * step + i)
        if (step === deleteAt) {
          // The pass visits some of the added rows anyway, so the markers must not be the first.
          for (let i = 0; i < 100; i += 1) store.counter(`added ${i}`).increment()
          store.delete({ kind: 'counter', name: 'visits' })
        }
        store.counter('visits').increment(step === deleteAt ? 1 : 0)
        network.run(40)
        await new Promise(setImmediate)
      }
    }
    t.deepEqual([seen.has(1), seen.has(11)], [true, false])
    t.end()
  })
}

test('takes little memory for each slow reader when values that they lack are deleted during their passes', slow, (t) => {
  const [readers, names] = [40, Array.from({ length: 10_000 }, (_, i) => `job ${i}`)]
  const network = new Network({
    hosts: { audit: false, limits: { batchBytes: 2_000 } },
    links: { bytesPerMs: 4, windowBytes: 2_000 }
  })
  const { store } = network.add('hub')
  const writer = network.add('writer').store
  network.link('writer', 'hub', { bytesPerMs: 1e5, windowBytes: 1e7 })
  for (let i = 0; i < readers; i += 1) network.link('hub', network.add(`reader ${i}`).name)
  network.run(1_000)
  for (const name of names) writer.register(name).write('x'.repeat(100))
  network.run(5_000)
  const before = heapAfterGc()
  for (const name of names) store.delete({ kind: 'register', name })
  const bytesEach = (heapAfterGc() - before) / readers / names.length
  t.ok(bytesEach < 12, `${bytesEach.toFixed(1)} bytes for each reader and value`)
  t.equal(store.peers().length, readers + 1)
  t.end()
})
