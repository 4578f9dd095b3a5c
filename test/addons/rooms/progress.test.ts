/**
 * Tests that rooms tell a slow link from a room that is stuck, and that neither hangs without a word.
 */
import test from 'tape'
import { createRooms, type RoomOptions } from '../../../addons/entries/rooms.js'
import { slow } from '../../support/slow.js'
import { alarmsOf, Hand, namesOf, pendingOf, rejection } from './hand.js'
import { minute, second, World, type Host } from './world.js'

async function fill(host: Host, name: string, kilobytes: number): Promise<void> {
  await host.use((store) => namesOf(kilobytes / 10).forEach((post) => store.register(post).write('x'.repeat(10_000))), name)
}

const refusing: Record<string, [options: RoomOptions, at: 'ann' | 'pub', text: RegExp]> = {
  'the peer is full': [{ limits: { cellsMax: 8 } }, 'pub', /the peer refuses changes for lack of space/],
  'the peer gives no right to write': [{ authorize: () => ({ write: false }) }, 'pub', /the peer refuses changes as "right"/],
  'this host is full': [{ limits: { cellsMax: 8 } }, 'ann', /this host refuses changes for lack of space/]
}
for (const [when, [options, at, text]] of Object.entries(refusing)) {
  test(`reports an open room as stalled, with the cause, when ${when}`, async (t) => {
    const world = new World()
    const start = (host: string) => world.start({ host, options: () => (host === at ? options : {}) })
    const [ann, pub] = [await start('ann'), await start('pub')]
    const alarms = alarmsOf(ann)
    await ann.open()
    world.connect(ann, pub)
    await (at === 'pub' ? ann : pub).use((store) => namesOf(20).forEach((name) => store.counter(name).increment()))
    await world.run(minute)
    t.deepEqual([pendingOf(ann), alarms], [['lunch unfinished'], ['stalled lunch unfinished']])
    t.match(ann.rooms.pending()[0]?.error?.message ?? '', text)
  })
}

test('forgets the failure of an open room once it is in sync, and reports the next one', async (t) => {
  const world = new World()
  const [ann, pub] = [await world.start('ann'), await world.start('pub')]
  const alarms = alarmsOf(ann)
  const count = (await ann.open()).counter('x')
  world.connect(ann, pub)
  await world.run(second)
  for (const round of [1, 2]) {
    pub.disk.fails = () => true
    count.increment()
    await world.run(minute)
    pub.disk.fails = () => false
    await world.run(minute)
    count.increment()
    t.deepEqual([pendingOf(ann), alarms.length, ann.errors], [['lunch syncing'], round, []])
    await world.run(minute)
  }
})

test('keeps a stream whose one direction takes longer than timeoutMs', slow, async (t) => {
  const world = new World()
  const [ann, pub] = [await world.start('ann'), await world.start('pub')]
  for (const name of namesOf(40)) {
    await fill(pub, name, 100)
    await ann.add(1, name)
  }
  const wire = world.connect(ann, pub, { bytesPerMs: 30, windowBytes: 1 << 21 })
  await world.run(15 * minute)
  t.deepEqual([wire.isUp, pendingOf(ann), ann.errors, pub.errors], [true, [], [], []])
})

for (const way of ['sends', 'receives']) {
  test(`reports nothing while it ${way} rooms that take turns on a slow link`, slow, async (t) => {
    const world = new World()
    const [ann, pub] = [await world.start({ host: 'ann', limits: { sessionsMax: 1 } }), await world.start('pub')]
    const alarms = alarmsOf(ann)
    for (const name of namesOf(2)) {
      await fill(way === 'sends' ? ann : pub, name, 1_000)
      await ann.add(1, name)
    }
    const wire = world.connect(ann, pub, { bytesPerMs: 30, windowBytes: 1 << 14 })
    await world.run(2 * minute)
    t.deepEqual([pendingOf(ann), alarms, ann.errors], [[], [], []])
    t.ok(wire.sessions.length > 2, `${wire.sessions.length} sessions`)
  })
}

test('reports no failure when the peer takes longer than helloMs to load a room', async (t) => {
  const world = new World()
  const ann = await world.start('ann')
  const pub: Host = await world.start({ host: 'pub', options: () => pub.process.sleep(15 * second).then(() => ({})) })
  const alarms = alarmsOf(ann)
  await ann.add(1)
  const wire = world.connect(ann, pub)
  await world.run(minute)
  t.deepEqual([pendingOf(ann), wire.sessions, alarms, ann.errors], [[], ['lunch'], [], []])
})

test('emits no error for each room when the wire goes silent', async (t) => {
  const world = new World()
  const [ann, pub] = [await world.start('ann'), await world.start('pub')]
  const alarms = alarmsOf(ann)
  const wire = world.connect(ann, pub)
  await world.run(second)
  wire.stall()
  for (const name of namesOf(3)) await ann.open(name)
  await world.run(2 * minute)
  t.deepEqual([ann.rooms.statistics().streams, alarms, ann.errors], [0, [], []])
})

test('closes although a journal does not open, and closes that journal when it does', async (t) => {
  const world = new World()
  const { disk, process: time } = world.host('pub')
  const journals = disk.journalsOf(time)
  const open = (name: string) => time.sleep(name === 'slow' ? 20 * minute : 0).then(() => journals.open(name))
  const rooms = await world.wait(createRooms({ host: 'pub', journal: { ...journals, open }, time, now: world.clock.date }))
  const opening = rejection(rooms.open('slow'))
  await world.run(second)
  await world.wait(rooms.close())
  t.equal(await opening, 'ERR_TIMEOUT')
  await world.run(20 * minute)
  t.deepEqual([disk.loads, disk.loaded], [['slow'], []])
})

test('refuses wanted rooms beyond allWantsMax, but leaves each stream its share', async (t) => {
  const world = new World()
  const pub = await world.start({ host: 'pub', limits: { allWantsMax: 6, streamsMax: 3 } })
  const [greedy, modest] = [new Hand(pub).want(...namesOf(7)), new Hand(pub).want(...namesOf(3))]
  t.deepEqual([greedy.heard('seen'), modest.heard('seen')], [[['!!!!!!+']], [['!!+']]])
  greedy.stream.source(true, () => {})
  t.deepEqual(modest.want(...namesOf(7)).heard('seen')[1], ['!!!!!!+'], 'an ended stream frees its rooms')
})
