/**
 * Tests that a slow reader stays close behind although a proxy buffers without end, that it misses
 * only overwritten values, and that healthy lines are not paced.
 */
import test from 'tape'
import { link, type Store } from '../../../../index.js'
import { World } from '../../../addons/rooms/world.js'
import { BufferedLine, Direction, type LineOptions } from '../../../sim/lines/buffered-line.js'
import {
  ackMsInPauses,
  auditsUnderLoad,
  behindMs,
  closedInPause,
  hearsShortEvent,
  inPause,
  isRepaired,
  missedInSilence,
  onWideLine,
  pingsBesideNewRows,
  relayedPastFullBuffer,
  rowAgeMsOnLongerRoute,
  skippedOnDistantLine,
  skippedOnLongerRoute,
  troubles,
  vectorsPerFrame,
  type Trouble
} from '../../../sim/slow-reader-stories.js'
import { doneIn } from '../../../support/clock.js'
import { slow } from '../../../support/slow.js'

const isPublic = ({ name }: { name: string }): boolean => name !== 'secret'

const writeSecrets: Trouble = (line) => {
  for (const { store } of [line.writer, line.reader]) store.on('refused', () => {})
  line.every(50, () => line.writer.store.register('secret').write(line.clock.now()))
}

const overloads: [when: string, LineOptions, Trouble?][] = [
  ['the line carries a third of the writes', {}],
  ['both directions are overloaded', {}, (line) => line.overwrite(line.reader, line.writer)],
  ['the reader writes a little', {}, (line) => line.every(50, () => line.reader.store.counter('moves').increment())],
  ['the stream only sends', { stream: { receive: false } }],
  ['the writer filters', { writer: { authorize: () => ({ server: true, read: isPublic }) } }, writeSecrets],
  ['the reader refuses changes', { reader: { authorize: () => ({ server: true, write: isPublic }) } }, writeSecrets]
]

for (const [when, options, trouble] of overloads) {
  test(`stays close behind, and gets all events in order, when ${when}`, (t) => {
    const line = new BufferedLine(options)
    const load = line.overwrite()
    const [emitted, heard]: [number[], number[]] = [[], []]
    trouble?.(line)
    line.reader.bus.on('note', (i) => heard.push(i))
    line.every(250, () => line.writer.bus.emit('note', emitted.push(emitted.length + 1), ''))
    line.clock.run(20_000)
    const ageMs = line.worstAgeMs(load, 10_000)
    t.ok(ageMs < 2_000, `${ageMs} ms behind`)
    line.stop()
    line.clock.run(10_000)
    t.deepEqual(heard, emitted)
    t.end()
  })
}

test('is under 5 s behind at first, and then under 1 s, when 50 registers change at 30 Hz on 256 kbit/s', slow, async (t) => {
  const line = new BufferedLine({ kbit: 256 })
  const { clock, writer, reader } = line
  const agesMs: number[] = []
  const writtenAt = ({ store }: typeof writer): number => store.register<{ at: number }>('sensor/49').value?.at ?? 1_000
  line.every(33, () => {
    for (let i = 0; i < 50; i += 1) writer.store.register(`sensor/${i}`).write({ x: 12, y: 34, at: clock.now() })
    agesMs.push(clock.now() - writtenAt(reader))
  })
  clock.run(30_000)
  const [worstMs, steadyMs] = [Math.max(...agesMs), Math.max(...agesMs.slice(-500))]
  t.ok(worstMs < 5_000 && steadyMs < 1_000, `${worstMs} ms at worst, and then ${steadyMs} ms`)
  t.ok(await doneIn(clock, 1_500, writer.store.settled()), 'settled() resolves under load')
  line.stop()
  clock.run(1_500)
  t.equal(writtenAt(reader), writtenAt(writer))
})

test("stays close behind when the writer's wall clock jumps", slow, (t) => {
  for (const skewMs of [-3_600_000, 30_000]) {
    const { steady } = behindMs({}, ({ clock, writer }) => {
      writer.store.on('clock', () => {})
      clock.after(22_000, () => (writer.skewMs = skewMs))
    })
    t.ok(steady < 1_000, `${steady} ms behind after a jump of ${skewMs} ms`)
  }
  t.end()
})

test('stays close behind when short-lived events go along', (t) => {
  const emit: Trouble = (line) => {
    line.reader.bus.stream.on('gap', () => {})
    line.every(100, () => line.writer.bus.emit('note', 1, ''))
  }
  const { steady } = behindMs({ writer: { limits: { bufferMs: 2_000 } } }, emit)
  t.ok(steady < 1_000, `${steady} ms behind`)
  t.end()
})

for (const [name, trouble] of Object.entries(troubles)) {
  test(`skips no value when the line is wide: ${name}`, (t) => {
    t.equal(onWideLine(trouble).skipped, 0)
    t.end()
  })
}

test('skips no value when the reader acknowledges rarely', (t) => {
  t.equal(onWideLine(undefined, { reader: { limits: { haveMs: 3_000 } } }).skipped, 0)
  t.end()
})

test('sends no probes when acknowledgements are on time, or nothing is overwritten', (t) => {
  for (const pings of [onWideLine().pings, onWideLine(troubles.jitter).pings, pingsBesideNewRows()])
    t.ok(pings <= 7, `${pings} pings`)
  t.end()
})

test('stops skipping values when the queue is gone, although the route has become longer', (t) => {
  t.equal(skippedOnLongerRoute(), 0)
  t.end()
})

test('stops skipping values when a round trip of 2.5 s has lasted', slow, (t) => {
  const skipped = skippedOnDistantLine()
  t.ok(skipped < 5, `${skipped} values skipped`)
  t.end()
})

test('does not delay new rows beside an overwritten value when the route has become longer', (t) => {
  const ageMs = rowAgeMsOnLongerRoute()
  t.ok(ageMs < 1_300, `${ageMs} ms behind`)
  t.end()
})

test('keeps the speed of bulk when a value is overwritten beside it', (t) => {
  const line = new BufferedLine({ kbit: 2_000 })
  const { clock, writer, reader } = line
  line.every(50, () => writer.store.counter('hot').increment())
  for (let i = 0; i < 500; i += 1) clock.after(30 * i, () => writer.store.register(`file/${i}`).write('x'.repeat(10_000)))
  clock.run(1.03 * 500 * 10_000 * 8 / 2_000)
  t.notEqual(reader.store.register('file/499').value, undefined)
  t.end()
})

const audited: [when: string, LineOptions, Trouble?][] = [
  ['the line is overloaded', {}],
  ['both directions are overloaded', {}, (line) => line.overwrite(line.reader, line.writer)],
  ['the line has a second of jitter', { kbit: 5_000 }, ({ down, up }) => (down.jitterMs = up.jitterMs = 1_000)],
  ['the reader acknowledges rarely', { kbit: 5_000, reader: { limits: { haveMs: 3_000 } } }]
]

for (const [when, options, trouble] of audited) {
  test(`repairs a difference when ${when}`, slow, (t) => {
    t.ok(isRepaired(options, trouble), 'the writer begins the audits')
    t.ok(isRepaired({ ...options, writer: { host: 'z' } }, trouble), 'the reader begins them')
    t.end()
  })
}

test('begins no audit for each probe', (t) => {
  const audits = auditsUnderLoad()
  t.ok(audits <= 6, `${audits} audits`)
  t.end()
})

test('sends a write at the end of a pause when no echo comes', (t) => {
  const { line: { clock, writer, reader } } = inPause()
  writer.store.register('last').write(1)
  clock.run(700)
  t.equal(reader.store.register('last').value, undefined)
  t.equal(writer.store.explain('last')[0]?.cells[0]?.pending[0]?.why, 'backpressure')
  clock.run(700)
  t.equal(reader.store.register('last').value, 1)
  t.end()
})

test('ends a pause early when an event would expire in it', (t) => {
  t.deepEqual([0, 3_600_000].map(hearsShortEvent), [true, true])
  t.end()
})

test('ends a pause early when a value would expire in it', (t) => {
  const { line: { clock, writer, reader } } = inPause()
  writer.store.register('typing').write('Ann', { expire: clock.date() + 400 })
  clock.run(200)
  t.equal(reader.store.register('typing').value, 'Ann')
  t.end()
})

test('ends a pause early when events would overflow the buffer', (t) => {
  t.equal(relayedPastFullBuffer(), 50)
  t.end()
})

test('ends a pause early when events wait for a reader that falls silent', (t) => {
  t.equal(missedInSilence(), 0)
  t.end()
})

test('ends a pause early when the reader requests changes', (t) => {
  const { line: { clock, writer, reader, up } } = inPause()
  let author = ''
  writer.store.on('change', (change) => (author = change.author))
  writer.store.register('last').write(1)
  clock.run(200)
  t.equal(reader.store.register('last').value, undefined)
  up.inject({ w: { [author]: 0 } })
  clock.run(200)
  t.equal(reader.store.register('last').value, 1)
  t.end()
})

test("ends a pause early when the reader's events would push a waiting event out of the buffer", (t) => {
  const { line: { clock, writer, reader, up } } = inPause({ writer: { limits: { bufferBytesMax: 100_000 } } })
  const heard: string[] = []
  reader.bus.on('note', (i, text) => i < 0 && heard.push(text))
  // Only the reader's changes pass the echo that is held up.
  up.filter = (text) => {
    if (!text.includes('"c":')) return text
    clock.after(0, () => up.inject(JSON.parse(text)))
    return '[]'
  }
  for (const text of ['first', 'second']) writer.bus.emit('note', -1, text)
  for (let i = 0; i < 50; i += 1) {
    clock.run(10)
    reader.bus.emit('note', i, 'x'.repeat(4_600))
  }
  clock.run(2_000)
  t.deepEqual(heard, ['first', 'second'])
  t.end()
})

test('sends the last write, and reports that it is unconfirmed, when the writer closes in a pause', (t) => {
  t.deepEqual(closedInPause(), { hasArrived: true, undelivered: ['b'] })
  t.deepEqual(closedInPause(false), { hasArrived: true, undelivered: [] }, 'without a journal, it waits for the confirmation')
  t.end()
})

test('sends no probe for a change whose author is forgotten', (t) => {
  const limits = { graceMs: 1_000 }
  const line = new BufferedLine({ kbit: 1_000, writer: { limits }, reader: { limits } })
  const { clock, writer, down } = line
  const visitor = line.host('c', { limits })
  link(visitor.store, writer.store)
  visitor.store.register('note').write('x'.repeat(2_000), { expire: clock.date() + 1_000 })
  clock.run(500)
  const { authors } = writer.store.statistics()
  void visitor.gossip.close()
  clock.run(600_000)
  t.equal(writer.store.statistics().authors, authors - 1)
  const { pings } = down
  for (const letter of 'xy') writer.store.register('hot').write(letter.repeat(2_000))
  clock.run(10)
  t.equal(down.pings, pings)
  t.end()
})

test('stops falling behind when the overload is tenfold', slow, (t) => {
  const line = new BufferedLine({ kbit: 33 })
  const load = line.overwrite()
  const [firstMs, steadyMs] = [line.worstAgeMs(load, 60_000), line.worstAgeMs(load, 20_000)]
  t.ok(firstMs < 30_000 && steadyMs < 10_000, `${firstMs} ms at worst, and then ${steadyMs} ms`)
  t.end()
})

test('catches up later when five rooms share the line', slow, async (t) => {
  const world = new World()
  const { clock } = world
  const [writer, reader] = [await world.start('a'), await world.start('b')]
  const names = ['r1', 'r2', 'r3', 'r4', 'r5']
  const open = ({ rooms }: typeof writer): Promise<Store[]> => world.wait(Promise.all(names.map((name) => rooms.open(name))))
  const [written, read] = [await open(writer), await open(reader)]
  const [left, right] = [writer.rooms.createStream({ want: true }), reader.rooms.createStream({ allow: () => true })]
  new Direction(clock, 128).carry(left, right)
  new Direction(clock, 128).carry(right, left)
  await world.run(3_000)
  for (let i = 0; i < 400; i += 1) {
    for (const store of written) store.register('hot').write(String(clock.now()).padEnd(800))
    await world.run(100)
  }
  const ageMs = Math.max(...read.map((store) => clock.now() - Number(store.register('hot').value)))
  t.ok(ageMs < 5_000, `${ageMs} ms behind`)
})

test('sends a slow reader no more vectors than frames of changes', (t) => {
  const ratio = vectorsPerFrame()
  t.ok(ratio <= 1.1, `${ratio} for each frame`)
  t.end()
})

test('acknowledges the writes of a slow reader during a pause', (t) => {
  const ms = ackMsInPauses()
  t.ok(ms <= 50, `after ${ms} ms`)
  t.end()
})

test('acknowledges to a slow reader during a pause what came by another route', (t) => {
  const ms = ackMsInPauses('third')
  t.ok(ms <= 225, `after ${ms} ms`)
  t.end()
})
