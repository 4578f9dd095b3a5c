/**
 * Stories about follows, which throw if a promise is broken. Some take their hosts, so that a
 * released version can play them. They end before the digest comparison could repair anything.
 */
import { deepEqual, equal, ok } from 'node:assert'
import { createHash } from 'node:crypto'
import type { Frame, Source } from '../../../index.js'
import { identityOf } from '../../../addons/entries/signed.js'
import { Clock } from '../../support/clock.js'
import { ann, bob, carl, eve, give, Hand, hostOf, link, meet, seal, type Host, type Person, type Sealed } from './hosts.js'

/** People who can be followed, but have no keys. */
export function crowdOf(size: number): Person[] {
  return Array.from({ length: size }, (_, i) => ({ ...eve, id: identityOf(createHash('sha256').update(String(i)).digest()) }))
}

/** Has the first 16 digits of Ann's identity. */
export const lookalike: Person = { ...eve, id: `@${ann.id.slice(1, 17)}${'A'.repeat(27)}=.ed25519` }

/** Links two hosts, and returns the frames of each. */
export function tapped(a: Host, b: Host): [Frame[], Frame[]] {
  const [left, right] = [a.createStream({ host: b.host }), b.createStream({ host: a.host })]
  const frames: [Frame[], Frame[]] = [[], []]
  const tap = (source: Source<Frame>, to: Frame[]): Source<Frame> => (abort, cb) =>
    source(abort, (end, frame) => {
      if (!end) to.push(frame as Frame)
      cb(end, frame)
    })
  left.sink(tap(right.source, frames[1]))
  right.sink(tap(left.source, frames[0]))
  return frames
}

export function count(host: Host, amount: number): Host {
  host.counter('n').increment(amount)
  return host
}

/** Takes a pub with a long list through all changes of what it and a phone follow. */
export function refollow(clock: Clock, phone: Host, pub: Host): void {
  const expect = (values: number[], why: string): void => {
    clock.run(500)
    deepEqual([phone, pub].map((host) => host.counter('n').value), values, why)
    ok([phone, pub].every((host) => host.coherent && host.peers().every(({ lag }) => lag === 0)), `in sync after ${why}`)
  }
  const hers = count(hostOf(clock, ann), 1)
  count(phone, 10)
  phone.expect(pub.host)
  pub.expect(phone.host)
  link(phone, pub)
  expect([10, 10], 'the connect')
  phone.me.follow(ann.id)
  meet(clock, hers, phone)
  expect([11, 11], 'the phone follows, and holds more')
  phone.me.block(ann.id)
  expect([10, 11], 'the phone blocks')
  pub.me.block(ann.id)
  expect([10, 10], 'both block')
  pub.me.follow(ann.id)
  phone.me.follow(ann.id)
  meet(clock, hers, phone)
  expect([11, 11], 'both follow again')
  pub.me.block(ann.id)
  pub.me.follow(ann.id)
  expect([11, 11], 'the pub drops her for a moment')
  phone.me.block(ann.id)
  phone.me.follow(ann.id)
  expect([11, 11], 'the phone drops her for a moment')
}

/** Ann's writes must reach Bob, whatever he does with an identity that begins like hers. */
export function ignoreLookalike(clock: Clock, hers: Host, his: Host): void {
  link(hers, his)
  clock.run(100)
  for (const [i, change] of (['follow', 'block', 'follow', 'block'] as const).entries()) {
    his.me[change](lookalike.id)
    clock.run(100)
    count(hers, 1)
    clock.run(500)
    deepEqual([his.counter('n').value, hers.peers()[0]?.lag], [i + 1, 0], `after ${change}`)
  }
}

/** Bob follows Ann, whose counter the pub holds. */
export function readAfterFollow(clock: Clock, his: Host, pub: Host): void {
  meet(clock, count(hostOf(clock, ann), 1), pub)
  his.expect(pub.host)
  link(his, pub)
  clock.run(500)
  his.me.follow(ann.id)
  for (let ms = 0; ms < 200; ms += 1) {
    ok(!his.coherent || his.counter('n').value === 1, `coherent without her counter after ${ms} ms`)
    clock.run(1)
  }
  ok(his.coherent)
}

export const followStories = {
  'exchanges what both follow when a pub lists whom it follows'(): void {
    const clock = new Clock()
    refollow(clock, hostOf(clock, bob, { follow: [] }), hostOf(clock, carl, { follow: [ann, bob, ...crowdOf(100)] }))
  },
  'exchanges what both follow when both lists are long'(): void {
    for (const [phoneSize, pubSize] of [[100, 100], [100, 300], [300, 100]] as const) {
      const clock = new Clock()
      const phone = hostOf(clock, bob, { follow: [eve, ...crowdOf(phoneSize)] })
      refollow(clock, phone, hostOf(clock, carl, { follow: [ann, bob, ...crowdOf(pubSize)] }))
    }
  },
  'exchanges what both follow when a pub lists whom it blocks'(): void {
    const clock = new Clock()
    const pub = hostOf(clock, carl)
    for (const { id } of crowdOf(100)) pub.me.block(id)
    refollow(clock, hostOf(clock, bob, { follow: [] }), pub)
  },
  'keeps getting an identity when a lookalike is followed and blocked'(): void {
    for (const options of [{ follow: [ann] }, {}]) {
      const clock = new Clock()
      ignoreLookalike(clock, hostOf(clock, ann), hostOf(clock, bob, options))
    }
  },
  'is not coherent until the changes have arrived when it follows an identity'(): void {
    const clock = new Clock()
    readAfterFollow(clock, hostOf(clock, bob, { follow: [], slowMs: 10 }), hostOf(clock, carl))
  },
  'gets a dropped post back when a claim was under way during a block, and the link is then cut'(): void {
    for (const delayMs of [null, 10]) {
      const [clock, id] = [new Clock(), `${ann.id}/a~1`]
      const [phone, pub] = [hostOf(clock, bob), hostOf(clock, carl)]
      const postOf = (seq: number): Sealed => seal(ann, id, 'counter', [{ seq, name: `post/${seq}`, body: 1 }])
      give(clock, pub, [postOf(1), postOf(2)])
      const relay = new Hand(clock, phone, carl).send(postOf(1)).claim({ [id]: 1 })
      phone.me.block(ann.id)
      if (delayMs !== null) clock.run(delayMs)
      phone.me.follow(ann.id)
      relay.send(postOf(2)).claim({ [id]: 2 }).stop()
      meet(clock, phone, pub)
      equal(phone.names().length, 2)
    }
  },
  'claims no dropped post when it has blocked and followed its author during a full pass'(): void {
    const [clock, id] = [new Clock(), `${ann.id}/a~1`]
    const [phone, pub] = [hostOf(clock, bob), hostOf(clock, carl, { limits: { roundMs: 200, batchBytes: 100 } })]
    const postOf = (seq: number): Sealed => seal(ann, id, 'counter', [{ seq, name: `post/${seq}`, body: 1 }])
    const write = (prefix: string): void => {
      for (let i = 0; i < 20; i += 1) pub.counter(`${prefix}/${i}`.padEnd(100)).increment()
    }
    // The line from the pub carries a frame in 50 ms.
    const [near, far] = [pub.createStream(), phone.createStream()]
    near.sink(far.source)
    far.sink((abort, cb) => near.source(abort, (end, frame) => void clock.after(50, () => cb(end, frame))))
    clock.run(1_000)
    write('before')
    give(clock, pub, [postOf(1)])
    clock.run(500)
    pub.me.block(ann.id)
    clock.run(200)
    pub.me.follow(ann.id)
    write('after')
    give(clock, phone, [postOf(2)])
    clock.run(6_000)
    far.source(true, () => {})
    const other = hostOf(clock, eve)
    give(clock, other, [postOf(1)])
    meet(clock, other, phone)
    equal(phone.names('post').length, 2)
  },
  'acknowledges superseded changes when it has blocked and followed their identity'(): void {
    const clock = new Clock()
    const [hers, his] = [count(count(hostOf(clock, ann), 1), 1), hostOf(clock, bob)]
    link(hers, his)
    clock.run(500)
    his.me.block(ann.id)
    his.me.follow(ann.id)
    clock.run(500)
    deepEqual([his.counter('n').value, his.coherent, hers.peers()[0]?.lag], [2, true, 0])
  },
  'asks again for every author when more were refused than it can list'(): void {
    const clock = new Clock()
    let behindMs = 48 * 3_600_000
    const limits = { refusalsMax: 1, askMs: 100 }
    const [relay, late] = [hostOf(clock, bob), hostOf(clock, carl, { limits, now: () => clock.date() - behindMs })]
    for (const device of 'abcdef') {
      const hers = hostOf(clock, ann, { device })
      hers.register(device).write(1)
      meet(clock, hers, relay, 10)
    }
    link(relay, late)
    clock.run(500)
    equal(late.names().length, 0)
    relay.register('own').write(1)
    clock.run(500)
    equal(relay.peers()[0]?.obstacle, 'refused', "others' refusals do not hide those of the peer's own writes")
    behindMs = 0
    // A host looks at its clock once a minute.
    clock.run(61_000)
    deepEqual([late.names().length, relay.peers()[0]?.obstacle], [7, undefined])
  }
}
