/**
 * Tests that a room's `authorize` learns who the peer is, and that `review` withdraws rights.
 */
import { MemoryLevel } from 'memory-level'
import test from 'tape'
import { createStore, type Authorize } from '../../../index.js'
import { createSecret, openGroup, pubOptions } from '../../../addons/entries/private.js'
import { createRooms, journalsInLevel, type RoomOptions } from '../../../addons/entries/rooms.js'
import { person } from '../signed/hosts.js'
import { join } from '../../support/stores.js'
import { Hand } from './hand.js'
import { pair, signedBy, signer } from './stories/story.js'
import { minute, second, World } from './world.js'
import { eventually } from '../../support/deadline.js'

test('refuses a serving stream when only its id could name the user', async (t) => {
  const rooms = await createRooms({ host: 'pub', journal: journalsInLevel(new MemoryLevel()) })
  t.throws(() => rooms.createStream({ allow: true, id: 'ann' }), { code: 'ERR_OPTION', message: /user: null/ })
  for (const more of [{ user: 'ann' }, { user: null }, { user: undefined }, { want: true }])
    t.doesNotThrow(() => rooms.createStream({ allow: true, id: '192.0.2.7', onEnd() {}, ...more }))
  await rooms.close()
})

test("gives authorize the stream's id at both ends", async (t) => {
  const world = new World()
  const ids = new Set<string>()
  const options = (): { authorize: Authorize } => ({ authorize: ({ host, id }) => Boolean(ids.add(`${host} is ${id}`)) })
  const [ann, pub] = [await world.start({ host: 'ann', options }), await world.start({ host: 'pub', options })]
  world.connect(ann, pub, { client: { want: true, id: 'home' }, server: { allow: true, id: 'guest', user: null } })
  const store = await pub.open()
  await ann.add(1)
  await world.run(minute)
  t.deepEqual([...ids].sort(), ['ann is guest', 'pub is home'])
  t.ok(store.coherent, 'the serving end does not expect its visitors')
})

for (const name of [undefined, 'lunch']) {
  for (const state of ['open', 'closed']) {
    test(`withdraws and returns rights at review(${name ?? ''}) when the room is ${state} at the pub`, async (t) => {
      const world = new World()
      let isMember = true
      const options = () => ({ authorize: () => ({ read: isMember, write: isMember }) })
      const [ann, pub] = [await world.start('ann'), await world.start({ host: 'pub', options })]
      world.connect(ann, pub)
      const count = (await ann.open()).counter('n')
      if (state === 'open') await pub.open()
      await world.run(second)
      isMember = false
      pub.rooms.review(name)
      count.increment()
      await pub.add(4)
      await world.run(minute)
      t.deepEqual([count.value, await pub.storedCount()], [1, 4])
      isMember = true
      pub.rooms.review(name)
      await world.run(5 * second)
      t.deepEqual([count.value, await pub.storedCount()], [5, 5])
    })
  }

  test(`ends the session at review(${name ?? ''}) when the peer ignores again`, async (t) => {
    const world = new World()
    const pub = await world.start('pub')
    let isMember = true
    await pub.open()
    const hand = new Hand(pub, { allow: () => isMember }).say('open', 1, 'lunch')
    await world.run(second)
    isMember = false
    pub.rooms.review(name)
    t.deepEqual([hand.heard('shut'), pub.rooms.statistics().sessions], [[[-1, null, 'forbidden']], 0])
  })
}

for (const name of [undefined, 'lunch']) {
  for (const state of ['open', 'closed']) {
    const key = 'the key of all members'.repeat(2)
    const withdrawals: Record<string, () => RoomOptions> = {
      'returns another authorize': () => ({ key, authorize: () => false }),
      'returns another key': () => ({ key: `new ${key}` }),
      fails: () => {
        throw new Error('the database is down')
      }
    }
    for (const [what, withdrawn] of Object.entries(withdrawals)) {
      test(`shuts a peer out at review(${name ?? ''}) when options ${what}, and the room is ${state}`, async (t) => {
        const world = new World()
        let isMember = true
        const ann = await world.start({ host: 'ann', options: () => ({ key }) })
        const pub = await world.start({ host: 'pub', optionsMs: 50, options: () => (isMember ? { key } : withdrawn()) })
        world.connect(ann, pub)
        const count = (await ann.open()).counter('n')
        await pub.add(4)
        if (state === 'open') await pub.open()
        await world.run(second)
        isMember = false
        pub.rooms.review(name)
        await world.run(100)
        count.increment()
        await world.run(3 * second)
        if (what === 'fails') t.match(String(pub.errors), /the database is down/)
        isMember = true
        t.equal(await pub.storedCount(), 4)
        if (what !== 'fails') pub.rooms.review(name)
        await world.run(10 * second)
        t.equal(await pub.storedCount(), 5)
      })
    }
  }
}

for (const moment of ['load', 'review']) {
  test(`takes the latest rights when they change while options answers an earlier ${moment}`, async (t) => {
    const world = new World()
    let isMember = true
    const options = async (): Promise<RoomOptions> => {
      const write = isMember
      await pub.process.sleep(second)
      return { authorize: () => ({ write }) }
    }
    const [ann, pub] = [await world.start('ann'), await world.start({ host: 'pub', options })]
    const opening = pub.rooms.open('lunch')
    if (moment === 'review') await world.wait(opening).then(() => pub.rooms.review())
    await world.run(100)
    isMember = false
    pub.rooms.review()
    await world.run(3 * second)
    world.connect(ann, pub)
    await ann.add(1)
    await world.run(second)
    t.equal((await opening).counter('n').value, 0)
  })
}

test('renews the rights of an open signed room, and lets the signed of that call follow', async (t) => {
  const world = new World()
  let [write, mine] = [false, signedBy(person('pub'), [])]
  const options = (): RoomOptions => {
    const rights = { write }
    mine = signedBy(person('pub'), [])
    return { signed: mine, authorize: () => rights }
  }
  const [ann, pub] = await pair(world, signer('ann', person('ann'), 'all'), { host: 'pub', options })
  const count = (await pub.open()).counter('n')
  await ann.add(4)
  write = true
  pub.rooms.review()
  await world.run(second)
  mine.follow(person('ann').id)
  await world.run(5 * second)
  t.deepEqual([count.value, [...mine.by(count).value.values()], mine.usage().size], [4, [4], 1])
})

test('hides a write that follows review() in the same turn, when options answers at once', async (t) => {
  const world = new World()
  let given: RoomOptions = {}
  const [ann, pub] = await pair(world, 'ann', { host: 'pub', options: () => given })
  const [here, there] = [(await ann.open()).counter('n'), (await pub.open()).counter('n')]
  there.increment()
  await world.run(second)
  given = { authorize: () => ({ read: false, write: true }) }
  pub.rooms.review()
  there.increment(4)
  await world.run(minute)
  t.equal(here.value, 1)
})

test("applies a first authorize at review when the room is a group's", async (t) => {
  const group = await openGroup(await createSecret())
  let rights: RoomOptions = {}
  const start = async (host: string, options: () => RoomOptions) => {
    const rooms = await createRooms({ host, options, journal: journalsInLevel(new MemoryLevel()) })
    t.teardown(() => rooms.close())
    return rooms.on('stalled', () => {})
  }
  const [ann, pub] = [
    await start('ann', () => ({ group })),
    await start('pub', () => ({ ...pubOptions(group.ticket), ...rights }))
  ]
  const [up, down] = [ann.createStream({ want: true }), pub.createStream({ allow: true })]
  up.sink(down.source)
  down.sink(up.source)
  const store = await ann.open(group.room)
  await eventually(() => store.coherent)
  let isAsked = false
  rights = { authorize: () => ({ read: isAsked = true, write: false }) }
  pub.review()
  await eventually(() => isAsked)
  store.counter('n').increment()
  t.ok(await eventually(() => store.peers()[0]?.obstacle != null), 'the writer sees that the pub takes no writes')
  up.source(true, () => {})
})

test('keeps members in sync, and shuts out the old key, when a list of keys is rotated in place', async (t) => {
  const world = new World()
  const [old, fresh] = ['the key until now', 'the key from now on']
  const keys: [string, string] = [old] as never
  const [pub, ann] = [
    await world.start({ host: 'pub', options: () => ({ key: keys }) }),
    await world.start({ host: 'ann', options: () => ({ key: keys }) })
  ]
  const former = await world.start({ host: 'former', options: () => ({ key: old }) })
  const [atPub, atAnn, atFormer] = await world.wait(Promise.all([pub, ann, former].map(({ rooms }) => rooms.open('lunch'))))
  for (const host of [ann, former]) world.connect(host, pub)
  const piped = createStore({ host: 'piped', net: 'lunch', key: old, time: world.clock, now: world.clock.date })
  join(atPub?.createStream({ onEnd() {} }) as never, piped.createStream({ onEnd() {} }))
  for (const step of [() => keys.push(fresh), () => keys.shift()]) {
    await world.run(second)
    step()
    for (const { rooms } of [pub, ann]) rooms.review()
  }
  await world.run(second)
  atPub?.counter('n').increment()
  await world.run(second)
  t.deepEqual([atAnn, atFormer, piped].map((store) => store?.counter('n').value), [1, 0, 0])
})
