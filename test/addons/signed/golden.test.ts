/**
 * Tests that a signed store understands the signed sessions in test/golden, which never change.
 */
import test from 'tape'
import type { Clock } from '../../support/clock.js'
import { FakePeer } from '../../support/stores.js'
import { count, crowdOf } from './follow-stories.js'
import { asRecorded, crowdedClock, framesOf, replay, sketchingHosts, strayHosts, type Golden } from './golden-sessions.js'
import { ann, bob, carl, changesIn, hostOf, type Host } from './hosts.js'

test('takes the proof, follows, seals and digests when a peer sends the golden frames', (t) => {
  const clock = crowdedClock()
  const b = hostOf(clock, bob, { device: 'b', random: () => 0.5 })
  const peer = new FakePeer(b.createStream(asRecorded))
  clock.run(1)
  for (const { from, frame } of framesOf('signed')) if (from === 'ann') peer.say(frame)
  for (let i = 1; i <= 6; i += 1) {
    clock.run(5_000)
    peer.say({ t: [20_000 + i, 0, 0] })
  }
  t.deepEqual(
    [b.counter('n').value, b.register(`${ann.id}/name`).value, b.set('s').values(), b.names().length],
    [1, 'Änn', ['x'], 3]
  )
  const { refused, unknown, differences } = b.statistics()
  t.deepEqual([refused, unknown, differences, peer.ended], [0, 0, 0, null])
  t.end()
})

test('answers with the common follows when a peer with a shorter list sends the golden frames', (t) => {
  const clock = crowdedClock()
  const pub = hostOf(clock, bob, { device: 'b', random: () => 0.5, follow: [ann, carl, ...crowdOf(64)] })
  const peer = new FakePeer(pub.createStream(asRecorded))
  const frames = framesOf('signed-follows')
  for (const { from, frame } of frames) {
    clock.run(1)
    if (from === 'ann') peer.say(frame)
  }
  const isAboutFollows = (frame: object): boolean => 'proof' in frame || 'follow' in frame
  const golden = frames.flatMap(({ from, frame }) => (from === 'bob' ? [frame] : []))
  t.deepEqual(peer.heard.filter(isAboutFollows), golden.filter(isAboutFollows))
  t.deepEqual([pub.counter('n').value, pub.statistics().unknown, peer.ended], [1, 0, null])
  t.end()
})

/** Plays the peer's frames of a golden session to the host that is called `name` there. */
function play(clock: Clock, host: Host, name: string, frames: Golden[]): FakePeer {
  const peer = new FakePeer(host.createStream(asRecorded))
  for (const { from, frame } of frames) {
    clock.run(1)
    if (from !== name) peer.say(frame)
  }
  clock.run(1)
  return peer
}

test('writes and reads the digits of common when a peer with an equally long list sends the golden frames', (t) => {
  const [frames, crowd] = [framesOf('signed-common'), crowdOf(94)]
  const ends = [
    ['ann', ann, 1, { device: 'a', random: () => 0.25, follow: [bob, ...crowd.slice(30)] }],
    ['bob', bob, 10, { device: 'b', random: () => 0.5, follow: [...crowd.slice(0, 62), ann] }]
  ] as const
  for (const [name, person, amount, options] of ends) {
    const clock = crowdedClock()
    const host = count(hostOf(clock, person, { ...options, follow: [...options.follow] }), amount)
    const { heard } = play(clock, host, name, frames)
    const golden = frames.flatMap(({ from, frame }) => (from === name ? [frame] : []))
    t.deepEqual(heard.filter((frame) => 'follow' in frame), golden.filter((frame) => 'follow' in frame))
    t.deepEqual([host.counter('n').value, changesIn(heard).flatMap(({ c }) => c)], [11, [amount]])
  }
  t.end()
})

test('states the same digests, with their horizon, when a peer sends the golden frames near an expiry', (t) => {
  const [clock, frames] = [crowdedClock(), framesOf('signed-horizon')]
  const peer = play(clock, hostOf(clock, bob, { device: 'b', random: () => 0.5 }), 'bob', frames)
  // Two more rounds, before the horizon has passed.
  for (const sentAt of [5_001, 5_002]) {
    clock.run(4_600)
    peer.say({ t: [sentAt, 0, 0] })
  }
  clock.run(1)
  const hasDigests = (frame: object): boolean => 'digests' in frame
  t.deepEqual(peer.heard.filter(hasDigests), frames.map(({ frame }) => frame).filter(hasDigests))
  t.end()
})

for (const [session, hostsOf] of Object.entries(sketchingHosts)) {
  test(`sends the same hashes, symbols and changes at either end when the peer sends the frames of ${session}`, (t) => {
    for (const [name, end] of [['bob', 0], ['carl', 1]] as const) {
      const clock = crowdedClock()
      t.doesNotThrow(() => replay(clock, hostsOf(clock)[end], name, framesOf(session)), name)
    }
    t.end()
  })
}

test('asks for deletions, sends them and applies them when the peer sends the frames of signed-stray', (t) => {
  for (const [name, end, values] of [['bob', 0, [undefined, 'new']], ['carl', 1, [undefined, 'old']]] as const) {
    const clock = crowdedClock()
    const host = strayHosts(clock)[end]
    t.doesNotThrow(() => replay(clock, host, name, framesOf('signed-stray')), name)
    t.deepEqual(['address', 'name'].map((one) => host.register(`${bob.id}/${one}`).value), values)
  }
  t.end()
})
