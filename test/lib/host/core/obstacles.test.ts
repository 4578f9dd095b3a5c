/**
 * Tests that a writer sees why a connected peer does not get its writes.
 */
import test from 'tape'
import type { Store, StoreOptions, StreamOptions } from '../../../../index.js'
import { ann, bob, carl, hostOf, link } from '../../../addons/signed/hosts.js'
import { Clock, runPromises } from '../../../support/clock.js'
import { FakePeer, join, storeAt } from '../../../support/stores.js'

/** The hosts with which `settled` resolves, or the text of its error. */
async function outcomeOf(clock: Clock, store: Store, timeoutMs = 1_000): Promise<string> {
  const outcome = store.settled({ timeoutMs }).then(String, (error: Error) => error.message)
  clock.run(timeoutMs)
  return outcome
}

async function undeliveredOf(clock: Clock, store: Store): Promise<string[]> {
  const hosts: string[] = []
  store.on('undelivered', (missing) => hosts.push(...missing))
  void store.close()
  clock.run(5_000)
  await runPromises()
  return hosts
}

function obstaclesOf(store: Store): unknown[] {
  const obstacles: unknown[] = []
  store.on('obstacle', ({ obstacle }) => obstacles.push(obstacle))
  return obstacles
}

test('names a peer that does not follow the writer, until it does', async (t) => {
  const clock = new Clock()
  const [member, pub] = [hostOf(clock, ann), hostOf(clock, bob, { follow: [] })]
  const obstacles = obstaclesOf(member)
  link(member, pub)
  member.counter('n').increment()
  t.ok((await outcomeOf(clock, member)).includes(`"${pub.host}" does not follow this identity`))
  t.deepEqual([member.peers()[0]?.obstacle, pub.peers()[0]?.obstacle], ['unfollowed', undefined])
  pub.me.follow(ann.id)
  t.equal(await outcomeOf(clock, member), pub.host)
  pub.me.block(ann.id)
  clock.run(10)
  t.deepEqual(obstacles, ['unfollowed', undefined, 'unfollowed'])
  t.end()
})

test('reports a peer that does not follow as undelivered only when the writes reached no host', async (t) => {
  for (const [hasWritten, hasFollower, count] of [[true, false, 1], [true, true, 0], [false, false, 0]] as const) {
    const clock = new Clock()
    const [member, pub] = [hostOf(clock, ann), hostOf(clock, bob, { follow: [] })]
    link(member, pub)
    if (hasFollower) link(member, hostOf(clock, carl))
    if (hasWritten) member.counter('n').increment()
    clock.run(100)
    t.deepEqual(await undeliveredOf(clock, member), Array(count).fill(pub.host))
  }
  t.end()
})

type Setup = { ours?: Partial<StoreOptions>; theirs?: Partial<StoreOptions>; near?: StreamOptions; far?: StreamOptions }

const setups: [obstacle: string, Setup, RegExp][] = [
  ['sendOff', { near: { send: false } }, /"b".*send: false/],
  ['receiveOff', { far: { receive: false } }, /"b".*receive: false/],
  ['forbidden', { ours: { authorize: () => ({ read: () => false }) } }, /ERR_RIGHT.*hides a write.*"b"/]
]

for (const [obstacle, { ours, theirs, near, far }, text] of setups) {
  test(`shows the obstacle ${obstacle} when settled says ${text.source}`, async (t) => {
    const clock = new Clock()
    const [a, b] = [storeAt(clock, 'a', ours), storeAt(clock, 'b', theirs)]
    const obstacles = obstaclesOf(a)
    join(a.createStream(near), b.createStream(far))
    for (const name of ['m', 'n']) a.counter(name).increment()
    t.match(await outcomeOf(clock, a), text)
    t.deepEqual([a.peers()[0]?.obstacle, obstacles], [obstacle, [obstacle]])
    t.end()
  })
}

for (const isSigned of [false, true]) {
  test(`shows that writes arrive expired when the clock of ${isSigned ? 'a signed' : 'an unsigned'} peer is ahead`, async (t) => {
    const clock = new Clock()
    const ahead = { now: () => clock.date() + 86_400_000 }
    const [a, b] = isSigned ? [hostOf(clock, ann), hostOf(clock, bob, ahead)] : [storeAt(clock, 'a'), storeAt(clock, 'b', ahead)]
    const obstacles = obstaclesOf(a)
    link(a, b)
    a.counter('n').increment(1, { expire: clock.date() + 60_000 })
    t.match(await outcomeOf(clock, a), /expired, so check the clocks/)
    t.deepEqual(a.explain('n')[0]?.cells[0]?.pending, [{ host: b.host, why: 'expired' }])
    t.equal(await outcomeOf(clock, a, 3_600_000), b.host, 'the wait ends once the writer has dropped the write too')
    t.deepEqual(obstacles, ['expired', undefined])
    t.end()
  })

  test(`confirms no write that ${isSigned ? 'a signed' : 'an unsigned'} peer has dropped as expired, when a later one arrives`, async (t) => {
    const clock = new Clock()
    const ahead = { now: () => clock.date() + 86_400_000 }
    const [a, b] = isSigned ? [hostOf(clock, ann), hostOf(clock, bob, ahead)] : [storeAt(clock, 'a'), storeAt(clock, 'b', ahead)]
    link(a, b)
    a.counter('offer').increment(1, { expire: clock.date() + 60_000 })
    a.counter('calls').increment()
    t.match(await outcomeOf(clock, a), /expired, so check the clocks/)
    t.equal(b.counter('calls').value, 1)
    t.equal(await outcomeOf(clock, a, 70_000), b.host, 'the wait ends once the write has expired here too')
  })
}

test('shows no obstacle when a write expires on its way', (t) => {
  const clock = new Clock()
  const [a, b] = [hostOf(clock, ann), hostOf(clock, bob, { slowMs: 20 })]
  const obstacles = obstaclesOf(a)
  link(a, b)
  clock.run(1_000)
  a.counter('n').increment(1, { expire: clock.date() + 10 })
  clock.run(1_000)
  t.deepEqual([b.statistics().recvChanges, b.statistics().cells, obstacles], [1, 0, []])
  t.end()
})

const deafWriters: [string, Setup][] = [
  ['receives nothing', { near: { receive: false } }],
  ['refuses the removal', { ours: { authorize: () => ({ write: false }) } }],
  ['may not read the removal', { theirs: { authorize: () => ({ read: () => false, write: true, sets: true }) } }]
]

for (const [how, { ours, theirs, near }] of deafWriters) {
  test(`acknowledges an element that the peer removes at once when the writer ${how}`, async (t) => {
    const clock = new Clock()
    const [producer, consumer] = [storeAt(clock, 'a', ours), storeAt(clock, 'b', theirs)]
    consumer.on('change', ({ host }) => host === 'a' && consumer.set('jobs').delete('one'))
    for (let i = 0; i < 3; i += 1) producer.counter('superseded').increment()
    producer.set('jobs').add('one')
    for (const round of ['first', 'again']) {
      const stream = producer.createStream(near)
      join(stream, consumer.createStream())
      t.deepEqual([await outcomeOf(clock, producer), producer.peers()[0]?.lag], ['b', 0], round)
      if (round === 'first') stream.source(true, () => {})
    }
    t.deepEqual([consumer.set('jobs').size, await undeliveredOf(clock, producer)], [0, []])
    t.end()
  })
}

test('shows the obstacle ahead when a peer lists writes that this host never made', (t) => {
  const clock = new Clock()
  const a = storeAt(clock, 'a')
  a.counter('n').increment()
  new FakePeer(a.createStream()).hello().say({ a: { [a.explain('n')[0]?.cells[0]?.author ?? '']: 9 } })
  clock.run(100)
  t.deepEqual(a.peers().map(({ lag, obstacle }) => [lag, obstacle]), [[1, 'ahead']])
  t.end()
})
