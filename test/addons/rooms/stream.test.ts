/**
 * Tests a stream of rooms as a duplex pull-stream, and the frames that it accepts.
 */
import { readFileSync } from 'node:fs'
import checker from 'pull-stream-protocol-checker'
import test from 'tape'
import { createStore } from '../../../index.js'
import type { SessionError } from '../../../lib/base/errors.js'
import { createRooms } from '../../../addons/entries/rooms.js'
import { duplexFaults } from '../../../addons/entries/sim.js'
import { slow } from '../../support/slow.js'
import { join } from '../../support/stores.js'
import { Hand, namesOf } from './hand.js'
import { minute, second, World } from './world.js'

test('keeps the rules of pull-streams', slow, async (t) => {
  const make = async () => {
    const world = new World()
    const { rooms } = await world.start('pub')
    return { duplex: rooms.createStream({ allow: true, want: true }), settle: () => world.run(0) }
  }
  const item = (i: number): unknown => ({ $: i === 0 ? ['hi', 1, 'hand'] : ['ping'] })
  t.deepEqual(await duplexFaults(make, { item }), [])
})

for (const how of ['is aborted', 'is aborted with an error', 'closes its rooms', 'gets an invalid frame']) {
  test(`keeps the pull-stream protocol, and leaves no timer, when one end ${how}`, async (t) => {
    const world = new World()
    const [ann, pub] = [await world.start('ann'), await world.start('pub')]
    for (const name of namesOf(3)) await ann.use((store) => namesOf(500).forEach((one) => store.counter(one).increment()), name)
    const [up, down] = [checker(false, true, false), checker(false, true, false)]
    const [left, right] = [ann.rooms.createStream({ want: true }), pub.rooms.createStream({ allow: true })]
    let isBroken = false
    left.sink(down((abort, cb) => right.source(abort, (end, frame) => cb(end, isBroken && !end ? { $: 'no' } : frame))))
    right.sink(up(left.source))
    await world.run(second)
    t.equal(await pub.stored((store) => store.names().length, 'r2'), 500)
    if (how.startsWith('is aborted')) left.source(how.endsWith('error') ? new Error('cut') : true, () => {})
    else if (how === 'closes its rooms') await world.wait(ann.close())
    else isBroken = true
    await world.run(2 * minute)
    t.deepEqual([...up.terminate(), ...down.terminate()].map(String), [])
    t.deepEqual([pub.rooms.statistics().streams, ann.process.timers, pub.process.timers], [0, 0, 0])
  })
}

test('ends with an error that names rooms at both ends when the peer is a single store', async (t) => {
  const world = new World()
  const { rooms } = await world.start('pub')
  const store = createStore({ host: 'ann', time: world.clock, now: world.clock.date })
  const errors: string[] = []
  const onEnd = (error: SessionError | null): void => void errors.push(String(error?.message))
  join(rooms.createStream({ allow: true, onEnd }) as never, store.createStream({ onEnd }))
  await world.run(second)
  t.deepEqual(errors.map((text) => /^(\w+).*rooms/.exec(text)?.[1]).sort(), ['ERR_HELLO', 'ERR_VERSION'])
})

test('emits the error of a stream that has no onEnd, unless its connection was only lost', async (t) => {
  const world = new World()
  const [ann, pub] = [await world.start('ann'), await world.start('pub')]
  world.connect(ann, pub).cut()
  pub.rooms.createStream({ allow: true }).sink((_abort, cb) => world.clock.after(100, () => cb(null, Buffer.from('{}'))))
  await world.run(minute)
  t.deepEqual([ann.errors, pub.errors.map((error) => /ERR_FRAME.*doubleline\.parse\(\)/.test(String(error)))], [[], [true]])
})

type Golden = { name: string; frames: unknown[]; answers?: unknown[]; error?: string | null }

test('answers each golden frame as it says, and keeps other streams', async (t) => {
  const world = new World()
  const pub = await world.start('pub')
  const other = new Hand(pub)
  const lines = readFileSync(new URL('../../golden/rooms.ndjson', import.meta.url), 'utf8').trim().split('\n')
  for (const { name, frames, answers = [], error } of lines.map((line) => JSON.parse(line) as Golden)) {
    const hand = new Hand(pub, { allow: (room) => room !== 'private' }, { isMute: true })
    for (const frame of frames) hand.send(frame)
    t.match(JSON.stringify(hand.frames[0]), /^\{"\$":\["hi",1,"\w+",true\],"v":"rooms"\}$/)
    t.deepEqual([hand.frames.slice(1), hand.end], [answers, error], name)
    hand.stream.source(true, () => {})
  }
  t.equal(other.end, undefined)
})

test('takes 1,000 names in a message, and no more', async (t) => {
  const pub = await new World().start('pub')
  t.deepEqual([1_000, 1_001].map((count) => new Hand(pub).want(...namesOf(count)).end), [undefined, 'ERR_FRAME'])
})

test('lets a small room pass while a large one fills a slow wire', async (t) => {
  const world = new World()
  const [ann, pub] = [await world.start('ann'), await world.start('pub')]
  await ann.use((store) => namesOf(200).forEach((name) => store.register(name).write('x'.repeat(10_000))), 'large')
  const small = await ann.open('small')
  const wire = world.connect(ann, pub, { bytesPerMs: 100, windowBytes: 1 << 16 })
  await world.run(2 * second)
  small.counter('n').increment()
  await world.wait(small.settled())
  t.ok(wire.bytes < 1_000_000, `after ${wire.bytes} of 2,000,000 bytes`)
})

test('frees the place of a refused session when the peer answers within the call', async (t) => {
  const world = new World()
  const [ann, pub] = [await world.start({ host: 'ann', limits: { sessionsMax: 1 } }), await world.start('pub')]
  join(ann.rooms.createStream({ want: true }) as never, pub.rooms.createStream({ allow: (name) => name === 'yes' }) as never)
  for (const name of ['no', 'yes']) {
    await ann.add(1, name)
    await world.run(minute)
  }
  t.equal(await pub.storedCount('yes'), 1)
})

test('tells two hosts apart when both have the same random', async (t) => {
  const world = new World()
  const start = (host: string) => {
    const { disk, process: time } = world.host(host)
    return world.wait(createRooms({ host, journal: disk.journalsOf(time), time, now: world.clock.date, random: () => 0.5 }))
  }
  const [ann, pub] = [await start('ann'), await start('pub')]
  join(ann.createStream({ want: true }) as never, pub.createStream({ allow: true }) as never)
  await world.run(second)
  t.equal(pub.statistics().streams, 1)
})

test('ends without an error when the peer closes, and the carrier does not pass the end on', async (t) => {
  const world = new World()
  const [ann, pub] = [await world.start('ann'), await world.start('pub')]
  const [closing, staying] = [new Hand(ann), new Hand(pub, { allow: true }, { isMute: true })]
  await world.wait(ann.close())
  for (const frame of closing.frames) staying.send(frame)
  t.equal(staying.end, null)
})
