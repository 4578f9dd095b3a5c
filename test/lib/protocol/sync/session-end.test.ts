/**
 * Tests how a session ends: the bye has the cause's code, and other sessions and the log are
 * unharmed.
 */
import test, { type Test } from 'tape'
import { hello, met, one, World } from '../../../sim/world.js'
import { createStore, isGossipError } from '../../../../index.js'
import { connect, createServer } from '../../../../addons/entries/tcp.js'
import { doubleline } from '../../../../lib/protocol/wire/codec.js'
import { Clock } from '../../../support/clock.js'

const greeting = hello('a')

/** Ends a session by some frames, the last of which is to blame; the other session and what is held are unharmed. */
function ends(t: Test, code: string, bye: string, frames: unknown[], options: { net?: string } = {}): void {
  const world = new World()
  const b = world.host('b', options)
  b.increment('x', 3)
  const other = world.probe(b).say(hello('c', 'other', options.net === undefined ? {} : { net: options.net }))
  other.hear()
  const probe = world.probe(b)
  probe.hear()
  probe.say(...frames.slice(0, -1))
  probe.hear()
  t.deepEqual(b.ends, [], 'open until then')
  probe.say(frames.at(-1))
  t.deepEqual([b.ends, probe.hear(), probe.session.state], [[code], [{ b: bye }], 'closed'], code)
  t.deepEqual([b.read('x'), other.session.state], [3, 'open'])
}

test('ends the session when the peer’s count of sent changes differs from the count received', (t) => {
  ends(t, 'ERR_LOST', 'lost', [greeting, one(1, 'y'), { a: {}, u: 2 }])
  ends(t, 'ERR_LOST', 'lost', [greeting, one(1, 'y'), { a: {}, u: 0 }])
  const { probe } = met()
  probe.say(one(1, 'y'), { a: {}, u: 1 })
  t.equal(probe.session.state, 'open')
  t.end()
})

for (const isLast of [false, true]) {
  test(`detects a lost frame of changes ${isLast ? 'within two pings when it is the last' : 'at the next change'}`, (t) => {
    const world = new World()
    const [a, b] = [world.host('a'), world.host('b')]
    const link = world.link(a, b)
    world.run(100)
    a.increment('x')
    link.free = false
    for (let lost = false; !lost;) lost = Array.isArray(link.left.pull(world.now))
    link.free = true
    if (!isLast) a.increment('y')
    world.run(isLast ? 10_200 : 200)
    t.deepEqual([b.ends, a.ends], [['ERR_LOST'], ['ERR_BYE']])
    world.link(a, b)
    world.run(200)
    t.equal(b.read('x'), 1, 'the next session brings it')
    t.end()
  })
}

test('rejects a peer whose net differs or is missing on one side, and reveals nothing', (t) => {
  ends(t, 'ERR_NET', 'net', [{ ...greeting, net: 'other' }], { net: 'fleet' })
  ends(t, 'ERR_NET', 'net', [greeting], { net: 'fleet' })
  ends(t, 'ERR_NET', 'net', [{ ...greeting, net: 'fleet' }])
  t.end()
})

test('rejects a peer that has this host’s name, or not the expected name', (t) => {
  ends(t, 'ERR_SELF', 'self', [{ ...greeting, h: 'b', i: '9' }])
  const world = new World()
  const b = world.host('b')
  const right = world.probe(b, { host: 'a' }).say(greeting)
  const wrong = world.probe(b, { host: 'c' }).say(greeting)
  t.deepEqual([right.session.state, wrong.session.state, b.ends], ['open', 'closing', ['ERR_HELLO']])
  t.end()
})

test('agrees on the lower version, or ends with a bye that names the problem', (t) => {
  const world = new World()
  const higher = world.probe(world.host('b')).say({ ...greeting, v: 2 })
  t.equal(higher.session.state, 'open')
  for (const v of [0, 'one', 1.5]) ends(t, 'ERR_VERSION', 'version', [{ ...greeting, v }])
  t.end()
})

test('ends the session on a second hello, or on a message before the first', (t) => {
  ends(t, 'ERR_FRAME', 'frame', [greeting, greeting])
  for (const early of [one(1, 'x'), { a: {}, u: 0 }, { t: [1, 0, 0] }, { w: {} }]) ends(t, 'ERR_HELLO', 'hello', [early])
  const { probe } = met()
  probe.say({ later: 1 }, { m: 1 })
  t.deepEqual([probe.session.state, probe.session.counts.unknown], ['open', 2])
  t.end()
})

test('counts and ignores unknown messages, also before the hello', (t) => {
  const world = new World()
  const probe = world.probe(world.host('b')).say({ later: 1 }, [{}, { m: null }], greeting)
  t.deepEqual([probe.session.state, probe.session.counts.unknown, probe.session.peer?.host], ['open', 3, 'a'])
  t.end()
})

test('ends the session on an invalid author', (t) => {
  const bad: unknown[] = [
    one(1, 'x', [1, 0], { s: 9 }),
    one(1, 'x', [1, 0], { s: [1, 'c~1'] }),
    one(1, 'x', [1, 0], { s: [2, 'c'] }),
    one(1, 'x', [1, 0], { s: [2, 'c~LIFE'] }),
    { a: { 9: 1 }, u: 1 },
    { a: { '1~c~1': 1 }, u: 1 },
    { w: { c: 1 } }
  ]
  const keys = [
    '',
    'c',
    '~1',
    'c~',
    '-1~c~1',
    'x~c~1',
    '2~c~1~1',
    '1.5',
    '1e0',
    '01',
    '0x1',
    '1 ',
    '01~a~1',
    '1e0~a~1',
    '99999999999999999',
    'constructor',
    '__proto__'
  ]
  for (const frame of [...bad, ...keys.map((key) => ({ a: Object.fromEntries([[key, 1]]), u: 1 }))]) {
    const { b, probe } = met()
    probe.say(one(1, 'x'), frame)
    t.deepEqual(b.ends, ['ERR_FRAME'], JSON.stringify(frame))
  }
  t.end()
})

test('distinguishes a numeric host name from an author number', (t) => {
  const { b, probe } = met()
  probe.say(one(1, 'x'), one(1, 'y', [1, 0], { s: [5, '1~c'] }), one(1, 'z', [1, 0], { s: [2, '3~4'] }))
  probe.say({ a: { '1~c': 5, '2~3~4': 6 }, u: 3 }, { a: { 2: 7 }, u: 3 })
  t.deepEqual([probe.session.state, probe.session.peer?.vector.get(b.replica.log.author('1~c') as never)?.have], ['open', 5])
  t.equal(probe.session.peer?.vector.get(b.replica.log.author('3~4') as never)?.have, 7)
  t.end()
})

test('ends the session on a bye: without an error for close, else with the bye’s code', (t) => {
  for (
    const [bye, code, left] of [
      [{ b: 'close' }, null, false],
      [{ b: 'close', leave: true }, null, true],
      [{ b: 'lost' }, 'ERR_BYE', false]
    ] as const
  ) {
    const { b, probe } = met()
    probe.say(bye, one(1, 'x'))
    t.deepEqual([b.ends, probe.session.state, probe.session.left, b.read('x')], [[code], 'closed', left, 0])
    t.deepEqual([probe.hear(), b.replica.sessions.size], [[], 0], 'and nothing is said after it')
  }
  t.end()
})

test('sends one bye and ignores further frames when it is closed', (t) => {
  const { b, probe } = met()
  probe.session.close('close', true)
  probe.session.close()
  probe.say(one(1, 'x'), { b: 'lost' })
  t.deepEqual([b.ends, probe.hear(), probe.session.state, b.read('x')], [[null], [{ b: 'close', leave: true }], 'closed', 0])
  t.end()
})

test('sends only hello and bye when it is closed before the hello', (t) => {
  const world = new World()
  const [a, b] = [world.host('a'), world.host('b')]
  const link = world.link(a, b)
  link.left.close()
  world.run()
  t.deepEqual(link.messages(a).map((message) => Object.keys(message)[0]), ['v', 'b'])
  t.deepEqual([link.right.state, a.ends, b.ends], ['closed', [null], [null]])
  t.end()
})

test('applies a vector entry of an unknown author only once a change of that author arrives', (t) => {
  const { b, probe } = met()
  const a = Object.fromEntries(Array.from({ length: 1_000 }, (_, i) => [`stranger${i}~1`, 7]))
  probe.say({ a, u: 0, y: true })
  t.equal(b.replica.log.author('stranger5~1'), undefined)
  probe.say(one(7, 'x', [1, 0], { s: [1, 'stranger5~1'] }))
  t.equal(b.have('stranger5~1'), 0, 'the claim is believed as far as was seen, which was nothing')
  probe.say({ a: {}, u: 1, y: true })
  t.equal(b.have('stranger5~1'), 7, 'the next one confirms what was stated before')
  t.end()
})

test('ends at most its own session on any malformed hello', (t) => {
  const deep: unknown[] = []
  for (let i = 0, at = deep; i < 100_000; i += 1) at.push(at = [])
  for (const v of [{ toString: 0, valueOf: 0 }, deep, '1', null]) {
    const world = new World()
    const a = world.host('a')
    const probe = world.probe(a)
    probe.session.receive({ ...hello('b'), v }, world.now)
    t.deepEqual(a.ends, ['ERR_VERSION'])
  }
  t.end()
})

test('sends a bye before closing when a frame exceeds the codec’s limit', async (t) => {
  const store = createStore({ host: 'α' })
  const server = createServer((tcp) => {
    const stream = store.createStream()
    stream.sink(doubleline.parse({ frameBytesMax: 1_000 })(tcp.source))
    tcp.sink(doubleline.stringify()(stream.source))
  })
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve))
  const tcp = connect(server.address()?.port ?? 0, '127.0.0.1')
  tcp.sink((abort, cb) => (abort ? cb(abort) : cb(null, 'x'.repeat(2_000))))
  const heard: unknown[] = []
  await new Promise((resolve) => {
    const read = doubleline.parse()(tcp.source)
    const next = (): void => read(null, (end, frame) => {
      if (end) return resolve(end)
      heard.push(frame)
      next()
    })
    next()
  })
  t.deepEqual(heard.at(-1), { b: 'size' })
  tcp.destroy()
  await store.close()
  await new Promise((resolve) => server.close(resolve))
})

test('emits an error to listeners when a stream fails before the peer’s hello', (t) => {
  const clock = new Clock()
  const [a, b] = [createStore({ host: 'α', net: 'one', time: clock }), createStore({ host: 'β', net: 'two', time: clock })]
  const told: unknown[] = []
  a.on('error', (error) => {
    told.push(isGossipError(error) && error.code)
  })
  const [left, right] = [a.createStream(), b.createStream()]
  left.sink(right.source)
  right.sink(left.source)
  clock.run(2_000)
  t.deepEqual(told, ['ERR_NET'])
  t.end()
})
