/**
 * Tests what hosts tell each other about their follows, and what that costs.
 */
import test from 'tape'
import type { Frame } from '../../../index.js'
import { Clock } from '../../support/clock.js'
import { slow } from '../../support/slow.js'
import { count, crowdOf, followStories, lookalike, tapped } from './follow-stories.js'
import { ann, bob, carl, Hand, hostOf, link, meet } from './hosts.js'

for (const [name, story] of Object.entries(followStories)) {
  test(name, (t) => {
    t.doesNotThrow(() => story())
    t.end()
  })
}

function listsIn(frames: Frame[]): unknown[] {
  return frames.filter((frame) => 'follow' in frame)
}

test('tells a phone only what the phone follows when the list of the pub is long', (t) => {
  const clock = new Clock()
  const [stranger, ...members] = crowdOf(5_000)
  const [phone, pub] = [hostOf(clock, bob, { follow: [ann] }), hostOf(clock, carl, { follow: [ann, ...members] })]
  const [, down] = tapped(phone, pub)
  clock.run(500)
  pub.me.follow(stranger?.id ?? ann.id)
  t.ok(pub.coherent, 'a follow that the phone lacks causes no doubt')
  clock.run(500)
  t.deepEqual(listsIn(down), [{ follow: [ann.id.slice(1, 44)], unfollow: [], all: false }])
  t.ok(JSON.stringify(down).length < 1_000)
  t.end()
})

test('sends one list, and a digit for each of its keys, when two hosts follow the same 1,000', (t) => {
  const clock = new Clock()
  const follow = [ann, bob, ...crowdOf(998)]
  const [a, b] = [count(hostOf(clock, ann, { follow }), 1), count(hostOf(clock, bob, { follow }), 10)]
  const frames = tapped(a, b)
  clock.run(500)
  t.ok(JSON.stringify(frames.map(listsIn)).length < 48_000)
  t.deepEqual([a, b].map((host) => host.counter('n').value), [11, 11])
  t.end()
})

test('lets the host answer that is greater in UTF-8 when both lists are equally long', (t) => {
  const clock = new Clock()
  const deviceOf = (device: string) => hostOf(clock, ann, { device, follow: crowdOf(64) })
  const frames = tapped(deviceOf('\uff01'), deviceOf('\u{1f600}'))
  clock.run(500)
  t.deepEqual(frames.map((sent) => sent.some((frame) => 'common' in frame)), [false, true])
  t.end()
})

test('ends the session with bye frame when the proof lacks follows', (t) => {
  const clock = new Clock()
  const hand = new Hand(clock, hostOf(clock, bob), carl, { proof: { follows: undefined }, follow: null, vector: null })
  t.deepEqual([hand.bye, listsIn(hand.heard)], ['frame', []])
  t.end()
})

test('sends a list of 63 at once, and waits for the peer when it has 64', (t) => {
  const sent = [63, 64].map((size) => {
    const clock = new Clock()
    const host = hostOf(clock, bob, { follow: crowdOf(size - 1) })
    return listsIn(new Hand(clock, host, ann, { follow: null, vector: null }).heard).length
  })
  t.deepEqual(sent, [1, 0])
  t.end()
})

test('splits a long list into frames that fit when a codec indents them, and resends nothing', slow, (t) => {
  const clock = new Clock()
  const follow = [...crowdOf(45_000), ann, bob]
  const [a, b] = [count(hostOf(clock, ann, { follow }), 1), hostOf(clock, bob, { follow })]
  meet(clock, a, b, 3_000)
  const [frames] = tapped(a, b)
  clock.run(3_000)
  t.ok(frames.every((frame) => JSON.stringify(frame, null, 4).length < a.core.limits.frameBytesMax))
  t.deepEqual([b.counter('n').value, b.statistics().recvChanges, b.coherent], [1, 1, true])
  t.end()
})

test('gets an unknown identity through a relay when it follows all but a lookalike', (t) => {
  const clock = new Clock()
  const [relay, his] = [hostOf(clock, carl), hostOf(clock, bob)]
  meet(clock, count(hostOf(clock, ann), 1), relay)
  his.me.block(lookalike.id)
  meet(clock, relay, his)
  t.equal(his.counter('n').value, 1)
  t.end()
})

test('sees that it is not followed when the peer follows only a lookalike', (t) => {
  const clock = new Clock()
  const hers = hostOf(clock, ann)
  link(hers, hostOf(clock, bob, { follow: [lookalike] }))
  clock.run(100)
  t.equal(hers.peers()[0]?.obstacle, 'unfollowed')
  t.end()
})
