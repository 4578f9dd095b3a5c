/**
 * Stories about sessions that begin with sketches. Each throws if a promise is broken.
 */
import { deepEqual, equal, ok } from 'node:assert'
import type { Frame, Source } from '../../../index.js'
import { sketchAuthorsMin } from '../../../lib/protocol/sync/vectors/sketch.js'
import { Clock } from '../../support/clock.js'
import { FakePeer } from '../../support/stores.js'
import { count, crowdOf } from './follow-stories.js'
import { ann, bob, carl, eve, give, hostOf, link, Machine, meet, seal, type Host, type HostOptions } from './hosts.js'
import { SteppedLink } from './stepped-link.js'

/** A list that is long enough to be sent as a hash. */
export const circle = [ann, bob, carl, ...crowdOf(80)]

/** Gives each host the same lives of Ann. Each has counted 1 in `old`. */
export function giveLives(clock: Clock, hosts: Host[], lives = sketchAuthorsMin): void {
  const rows = [{ seq: 1, name: 'old', body: 1 }]
  const messages = Array.from({ length: lives }, (_, i) => seal(ann, `${ann.id}/old~${i}`, 'counter', rows))
  for (const host of hosts) give(clock, host, messages)
}

/** Two hosts with the same follows and changes. */
export function equalHosts(clock: Clock, options: HostOptions = {}, lives?: number): [phone: Host, pub: Host] {
  const hosts: [Host, Host] = [hostOf(clock, bob, { follow: circle, ...options }), hostOf(clock, carl, { follow: circle })]
  giveLives(clock, hosts, lives)
  return hosts
}

/** Connects two hosts. Each frame takes 10 ms, and is added to `frames`. Returns a function that cuts the link. */
function linkSlowly(clock: Clock, a: Host, b: Host, frames: Frame[] = [], edit = (frame: Frame): unknown => frame): () => void {
  const [left, right] = [a.createStream({ host: b.host }), b.createStream({ host: a.host })]
  const carry = (source: Source<Frame>, to: FakePeer): void =>
    source(null, (end, frame) => {
      if (end) return
      frames.push(frame as Frame)
      clock.after(10, () => to.say(edit(frame as Frame)))
      carry(source, to)
    })
  carry(left.source, new FakePeer(right, { deaf: true }))
  carry(right.source, new FakePeer(left, { deaf: true }))
  return () => [left, right].forEach(({ source }) => source(true, () => {}))
}

export const summaryStories = {
  'exchanges a write when it is made at any moment of the opening'(): void {
    const clock = new Clock()
    const hosts = equalHosts(clock)
    for (let step = 1; step <= 8; step += 1) {
      const cut = linkSlowly(clock, ...hosts)
      clock.run(10 * step - 5)
      for (const host of hosts) count(host, 1)
      clock.run(500)
      for (const host of hosts) deepEqual([host.counter('n').value, host.coherent, host.peers()[0]?.lag], [2 * step, true, 0])
      cut()
    }
  },
  'gets an identity back when it is blocked and followed at any moment of the opening'(): void {
    for (const follow of [circle, [ann]]) {
      const clock = new Clock()
      const [phone, pub] = equalHosts(clock, { follow })
      for (let ms = 5; ms < 60; ms += 10) {
        for (const host of [phone, pub]) {
          const cut = linkSlowly(clock, phone, pub)
          clock.run(ms)
          host.me.block(ann.id)
          host.me.follow(ann.id)
          clock.run(500)
          deepEqual(host.counter('old').read(), { coherent: true, value: sketchAuthorsMin }, `after ${ms} ms`)
          cut()
        }
      }
    }
  },
  'acknowledges the changes of an identity when they return between a new follow and the next vector'(): void {
    const clock = new Clock()
    const [phone, pub] = equalHosts(clock)
    const stepped = new SteppedLink(phone, pub)
    const [fromPhone] = stepped.lanes
    stepped.free()
    clock.run(500)
    fromPhone.hold()
    phone.me.block(ann.id)
    phone.me.follow(ann.id)
    // The phone forgets Ann's empty authors. Only its follow leaves, so the pub's changes create new authors.
    clock.run(100)
    fromPhone.deliver()
    clock.run(100)
    equal(phone.counter('old').value, sketchAuthorsMin)
    stepped.free()
    clock.run(500)
    equal(pub.peers()[0]?.lag, 0)
  },
  'takes an acknowledgement back when a block comes between two rounds of symbols'(): void {
    for (let blockStep = 4; blockStep <= 6; blockStep += 1) {
      const clock = new Clock()
      const [phone, pub] = [hostOf(clock, bob, { random: () => 0.5 }), hostOf(clock, carl, { random: () => 0.25 })]
      giveLives(clock, [phone], 50)
      giveLives(clock, [pub], 59)
      const stepped = new SteppedLink(phone, pub)
      for (let step = 0; step < 20; step += 1) {
        if (step === blockStep) { for (const change of ['block', 'follow'] as const) phone.me[change](ann.id) }
        stepped.step()
        clock.run(1)
        const hasHeard = stepped.lanes[0].arrived.some((frame) => 'unfollow' in frame && frame.unfollow.length > 0)
        ok(!hasHeard || (pub.peers()[0]?.lag ?? 0) >= 59 - phone.counter('old').value, `step ${step}`)
      }
      equal(phone.counter('old').value, 59)
    }
  },
  'tells the peer of a block when it comes at any moment of the opening'(): void {
    const clock = new Clock()
    const [phone, pub] = equalHosts(clock)
    for (let ms = 5; ms < 60; ms += 10) {
      const cut = linkSlowly(clock, phone, pub)
      clock.run(ms)
      pub.me.block(bob.id)
      clock.run(500)
      equal(phone.peers()[0]?.obstacle, 'unfollowed', `after ${ms} ms`)
      cut()
      pub.me.follow(bob.id)
    }
  },
  'sees that it is not followed when two lists of one length differ'(): void {
    const clock = new Clock()
    const [phone, pub] = equalHosts(clock)
    pub.me.block(bob.id)
    pub.me.follow(eve.id)
    link(phone, pub)
    clock.run(500)
    equal(phone.peers()[0]?.obstacle, 'unfollowed')
  },
  'finds two changes under one seq when the vectors are equal'(): void {
    const clock = new Clock()
    const hosts = equalHosts(clock)
    hosts.forEach((host, i) => give(clock, host, [seal(ann, `${ann.id}/a~1`, 'counter', [{ seq: 1, name: 'n', body: 1 + i }])]))
    meet(clock, ...hosts, 25_000)
    deepEqual(hosts.map((host) => host.counter('n').value), [2, 2])
  },
  'sends no digests when a new change takes a while to arrive'(): void {
    const clock = new Clock()
    const [phone, pub] = equalHosts(clock)
    const frames: Frame[] = []
    linkSlowly(clock, phone, count(pub, 1), frames)
    clock.run(30_000)
    deepEqual([phone.counter('n').value, frames.filter((frame) => 'digests' in frame && !('sums' in frame))], [1, []])
  },
  'finds two changes under one seq when the peer never claims'(): void {
    const clock = new Clock()
    const hosts = equalHosts(clock)
    hosts.forEach((host, i) => give(clock, host, [seal(ann, `${ann.id}/a~1`, 'counter', [{ seq: 1, name: 'n', body: 1 + i }])]))
    linkSlowly(clock, ...hosts, [], (frame) => ('a' in frame ? { ...frame, y: undefined } : frame))
    clock.run(30_000)
    deepEqual(hosts.map((host) => host.counter('n').value), [2, 2])
  },
  'acknowledges no change by a sketch when the journal lacks it'(): void {
    const clock = new Clock()
    const [phone, machine] = [count(hostOf(clock, bob), 1), new Machine(clock, carl)]
    giveLives(clock, [phone, machine.host])
    const cut = link(phone, machine.host.on('change', () => machine.shelf.full = true).on('error', () => {}))
    clock.run(100)
    cut()
    link(phone, machine.host)
    clock.run(500)
    deepEqual([machine.host.counter('n').value, phone.peers()[0]?.lag], [1, 1])
  }
}
