/**
 * Tests what follows, unfollows and blocks write, and what they make sessions send.
 */
import test from 'tape'
import { keyDigits } from '../../../../lib/protocol/signed/identity.js'
import { faultsIn, seedsOf, toldOf } from '../../../sim/seeds.js'
import { slow } from '../../../support/slow.js'
import { thrown } from '../../../support/thrown.js'
import { ann, bob, carl, eve, Hand, record } from '../hosts.js'
import { doubtAfter, downloadAfter, stops, toggleHistory } from './traffic.js'
import { World, type Device } from './world.js'

const dayMs = 86_400_000

/** How many changes a call writes. */
function writesOf({ store }: Device, call: () => unknown): number {
  const before = store.replica.nextSeq
  call()
  return store.replica.nextSeq - before
}

for (const way of Object.keys(stops) as (keyof typeof stops)[]) {
  test(`stops a download within a few frames after ${way}, and finishes it after a new follow`, slow, (t) => {
    for (const begins of ['connected', 'before the connection'] as const) {
      const { sent, shown } = downloadAfter(way, begins)
      t.deepEqual([sent <= 4, shown], [true, 100], `${begins}: ${sent} changes`)
    }
    t.end()
  })
}

test('sends a stray to no peer that asks for it', (t) => {
  const world = new World()
  const [anns, eves] = [world.device(ann), world.device(eve, { follow: [] })]
  eves.post()
  anns.graph.follow(eve.id)
  world.meet(anns, eves)
  anns.graph.unfollow(eve.id)
  const hand = new Hand(world.clock, anns.store, carl).tell({ w: { [eves.store.replica.own.id]: 0 } })
  world.clock.run(100)
  t.deepEqual(hand.changes.filter(({ k }) => k === 'register'), [])
  t.end()
})

test('writes nothing for a follow that any device has written', (t) => {
  const world = new World()
  const [phone, laptop] = [world.device(ann), world.device(ann)]
  phone.graph.follow(bob.id)
  world.meet(phone, laptop)
  for (const one of [phone, laptop]) t.equal(writesOf(one, () => t.equal(one.graph.follow(bob.id), false)), 0)
  t.end()
})

test('keeps a block when one device unblocks, and another blocks again at the same time', (t) => {
  const world = new World()
  const [phone, laptop] = [world.device(ann), world.device(ann)]
  phone.graph.block(eve.id)
  world.meet(phone, laptop)
  for (let round = 0; round < 2; round += 1) {
    phone.graph.unblock(eve.id)
    t.equal(writesOf(laptop, () => t.equal(laptop.graph.block(eve.id), false)), 1)
    world.meet(phone, laptop)
    t.deepEqual([phone, laptop].map(({ graph }) => graph.value.get(eve.id)), [-1, -1])
  }
  t.end()
})

test('makes a follow permanent that an application has written with an expiry', (t) => {
  const world = new World()
  const anns = world.device(ann, { expireDefault: dayMs })
  anns.friends.add(bob.id)
  t.equal(anns.graph.follow(bob.id), false)
  world.clock.run(2 * dayMs)
  t.equal(anns.graph.value.get(bob.id), 1)
  t.end()
})

test('never brings an expiry forward when an element is added to a signed set again', (t) => {
  const anns = new World().device(ann)
  const [set, now] = [anns.store.set('s'), anns.store.now()]
  const expiries = [now + dayMs, now + dayMs, now + 1_000, undefined, now + 2 * dayMs, 'never', 'never'] as const
  const ends = expiries.map((expire) => {
    set.add('x', { expire })
    return set.expire
  })
  t.deepEqual(ends, [now + dayMs, now + dayMs, now + dayMs, now + dayMs, now + 2 * dayMs, null, null])
  t.equal(thrown(() => set.add('x', { expire: now + dayMs })), 'ERR_OPTION')
  t.end()
})

test('ends no honest session when people follow and unfollow again and again', slow, (t) => {
  const seeds = seedsOf(40)
  t.deepEqual(faultsIn(seeds, toggleHistory), [], toldOf(seeds))
  t.end()
})

test('ends a session whose peer repeats an identity more often than this host has asked for it', (t) => {
  const world = new World()
  const [anns, eves] = [world.device(ann, { limits: { repeatsMax: 1 } }), world.device(eve, { follow: [] })]
  eves.post(5)
  const posts = record(world.clock, eves.store)
  const hand = new Hand(world.clock, anns.store, carl)
  anns.graph.follow(eve.id)
  world.clock.run(100)
  const byes = [1, 2, 3, 4, 5].map(() => {
    hand.send(...posts)
    world.clock.run(100)
    return hand.bye
  })
  t.deepEqual(byes, [null, null, null, null, 'repeat'])
  t.end()
})

test('ends a session whose peer follows an identity again and again, and repeats it each time', (t) => {
  const world = new World()
  const [anns, eves] = [world.device(ann, { limits: { repeatsMax: 1 } }), world.device(eve, { follow: [] })]
  eves.post(5)
  anns.graph.follow(eve.id)
  const posts = record(world.clock, eves.store)
  const hand = new Hand(world.clock, anns.store, carl).send(...posts)
  const key = eve.id.slice(1, 1 + keyDigits)
  const byeAfter = (rounds: number): string | null => {
    for (let i = 0; i < rounds && hand.bye === null; i++) {
      hand.tell({ follow: [], unfollow: [key], all: true }).tell({ follow: [key], unfollow: [], all: true }).send(...posts)
    }
    return hand.bye
  }
  t.deepEqual([byeAfter(10), byeAfter(200)], [null, 'repeat'])
  t.end()
})

for (const remedy of ['prune', 'block'] as const) {
  test(`is coherent within a second when ${remedy} has removed the identity whose changes were refused`, (t) => {
    const { wasInDoubt, ms } = doubtAfter(remedy, false)
    t.deepEqual([wasInDoubt, ms < 1_000], [true, true], `${ms} ms`)
    t.end()
  })

  test(`is coherent after ${remedy} only once a friend's refused post has come`, (t) => {
    const { wasInDoubt, ms, shown } = doubtAfter(remedy, true)
    t.deepEqual([wasInDoubt, ms < 6_000, shown], [true, true, 1], `${ms} ms`)
    t.end()
  })
}
