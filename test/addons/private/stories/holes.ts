/**
 * Stories in which a pub withholds a change, and claims that it has sent all.
 */
import type { Store } from '../../../../index.js'
import { roomLimits } from '../../../../addons/rooms/limits.js'
import { hour, minute, second, type Host } from '../../rooms/world.js'
import type { Circle } from '../world/circle.js'
import { forBoxes, withholding } from '../world/taps.js'
import type { Stories } from './story.js'

const goods = ['milk', 'rice', 'tea']

const listIn = (store: Store): string[] => store.set('list').values().sort()

/** Ann adds the goods, and the pub keeps one of them from Bob. */
async function hole(circle: Circle, seq: number, expire?: number): Promise<[Host, Host, Host]> {
  const [ann, bob, pub] = await circle.three()
  await circle.use(ann, (store) => goods.forEach((one) => store.set('list').add(one, { expire })))
  await circle.visit(ann, pub)
  await circle.visit(bob, pub, { down: withholding('ann', seq) })
  return [ann, bob, pub]
}

async function listsAfterMeeting(circle: Circle, members: readonly Host[], pub: Host): Promise<unknown[]> {
  await circle.meet(members, pub)
  const lists = []
  for (const member of members) lists.push(await circle.stored(member, listIn))
  return lists
}

/** Bob ends the list while he has not seen the rice. */
function endedUnseen(end: (store: Store) => unknown, expireMs?: number): Stories[string] {
  return {
    right: [['rice'], ['rice']],
    async play(circle) {
      const [ann, bob, pub] = await hole(circle, 2, expireMs && circle.world.clock.date() + expireMs)
      await circle.use(bob, end)
      return listsAfterMeeting(circle, [ann, bob], pub)
    }
  }
}

export const holeStories = {
  'fills a hole once the pub is honest, although the author is away': {
    right: [goods],
    async play(circle) {
      const [, bob, pub] = await hole(circle, 2)
      await circle.world.run(hour)
      return listsAfterMeeting(circle, [bob], pub)
    }
  },

  "fills a hole that only its author's anchor follows": {
    right: [goods],
    async play(circle) {
      const [, bob, pub] = await hole(circle, 3)
      return listsAfterMeeting(circle, [bob], pub)
    }
  },

  'fills a hole in a name that expires in a week': {
    right: [goods],
    async play(circle) {
      const [, bob, pub] = await hole(circle, 2, circle.world.clock.date() + 7 * 24 * hour)
      return listsAfterMeeting(circle, [bob], pub)
    }
  },

  'fills a hole of the pub, which only the author can': {
    right: [goods, goods],
    async play(circle) {
      const [ann, bob, pub] = await circle.three()
      await circle.use(ann, (store) => goods.forEach((one) => store.set('list').add(one)))
      await circle.visit(ann, pub, { up: withholding('ann', 2) })
      await circle.use(bob, listIn)
      return listsAfterMeeting(circle, [ann, bob], pub)
    }
  },

  'fills a hole whose author has crashed before its anchor, and never returns': {
    right: [goods, goods],
    async play(circle) {
      const [ann, bob, pub] = await circle.three()
      const cyd = await circle.member('cyd')
      await circle.crashAfter(ann, pub, (store) => goods.forEach((one) => store.set('list').add(one)))
      await circle.visit(bob, pub, { down: withholding('ann', 2) })
      await circle.visit(cyd, pub)
      return listsAfterMeeting(circle, [bob, cyd], pub)
    }
  },

  'brings a withheld deletion of the last write of an author that has crashed before its anchor': {
    right: [undefined, undefined],
    async play(circle) {
      const [ann, bob, pub] = await circle.three()
      const cyd = await circle.member('cyd')
      await circle.crashAfter(ann, pub, (store) => store.register('door').write('open'))
      for (const member of [bob, cyd]) await circle.visit(member, pub)
      await circle.use(bob, (store) => store.delete({ kind: 'register', name: 'door' }))
      // Bob's first change is an anchor, and the next two are his deletion.
      await circle.visit(bob, pub, { up: () => forBoxes((box) => (box.id.startsWith('bob') && box.seq <= 3 ? [] : [box])) })
      await circle.meet([bob, cyd], pub)
      const doorIn = (store: Store): unknown => store.register('door').value
      return [await circle.stored(bob, doorIn), await circle.stored(cyd, doorIn)]
    }
  },

  'brings back many names whose extension was withheld until they were dropped': {
    right: 1_200,
    async play(circle) {
      circle.dropsForget = true
      const [ann, bob, pub] = await circle.three()
      const { world } = circle
      const cyd = await circle.member('cyd')
      const names = Array.from({ length: 1_200 }, (_, i) => `n${i}`)
      const [soon, late] = [world.clock.date() + 20 * minute, world.clock.date() + 7 * 24 * hour]
      await circle.use(ann, (store) => names.forEach((name) => store.counter(name).increment(1, { expire: soon })))
      await bob.open(circle.room)
      for (const member of [ann, bob, cyd]) await circle.visit(member, pub)
      await circle.use(cyd, (store) => names.forEach((name) => store.counter(name).extend(late)))
      await circle.visit(cyd, pub)
      await world.run(hour)
      await circle.visit(bob, pub, { down: () => forBoxes((box) => (box.id.startsWith('cyd') && box.e !== null ? [] : [box])) })
      await circle.meet([bob], pub)
      return circle.stored(bob, (store) => names.filter((name) => store.counter(name).value === 1).length)
    }
  },

  "brings back a member's counts when another has kept the counters alive in its absence": {
    right: 600,
    async play(circle) {
      const [ann, bob, pub] = await circle.three()
      const names = Array.from({ length: 600 }, (_, i) => `n${i}`)
      const [soon, late] = [circle.world.clock.date() + 20 * minute, circle.world.clock.date() + 7 * 24 * hour]
      await bob.open(circle.room)
      await circle.use(ann, (store) => names.forEach((name) => store.counter(name).increment(100, { expire: soon })))
      for (const member of [ann, bob]) await circle.visit(member, pub)
      await circle.use(bob, (store) => names.forEach((name) => store.counter(name).increment(5, { expire: late })))
      await circle.visit(bob, pub)
      await circle.world.run(2 * hour)
      await circle.meet([ann, bob], pub)
      return circle.stored(ann, (store) => names.filter((name) => store.counter(name).value === 105).length)
    }
  },

  'fills a hole when the room is idle before the answer arrives': {
    right: [goods],
    async play(circle) {
      const [, bob, pub] = await hole(circle, 2)
      bob.options.limits = { idleMs: second / 2 }
      await circle.restart(bob)
      circle.connect(bob, pub, { latencyMs: second })
      await circle.world.run(3 * minute)
      return [await circle.stored(bob, listIn)]
    }
  },

  'fills a hole when the exchange takes longer than a room may be idle': {
    right: 1_500,
    async play(circle) {
      const [ann, pub] = [await circle.member('ann'), await circle.pub()]
      const bob = await circle.member('bob', { limits: { idleMs: 2 * second } })
      await circle.use(ann, (store) => Array.from({ length: 1_500 }, (_, i) => store.set('list').add(`item ${i}`)))
      await circle.visit(ann, pub)
      await circle.visit(bob, pub, { down: withholding('ann', 1_499) })
      circle.connect(bob, pub, { bytesPerMs: 10 })
      await circle.world.run(3 * minute)
      return circle.stored(bob, (store) => listIn(store).length)
    }
  },

  'is not coherent while it has a hole, and says why': {
    right: { during: ['differs'], events: 1, after: [] },
    async play(circle) {
      const [, bob, pub] = await hole(circle, 2)
      const store = await bob.open(circle.room)
      let events = 0
      store.on('differs', () => events += 1).expect('pub')
      circle.connect(bob, pub, { down: withholding('ann', 2) })
      await circle.world.run(5 * minute)
      const during = store.doubts().map(({ why }) => why)
      const seen = { during, events }
      await circle.meet([bob], pub)
      return { ...seen, after: store.doubts() }
    }
  },

  'comes to rest although a member with a hole never returns': {
    right: { loaded: [], loads: 0 },
    async play(circle) {
      const [ann, , pub] = await hole(circle, 2)
      const cyd = await circle.member('cyd')
      await circle.use(cyd, listIn)
      await circle.meet([ann, cyd], pub)
      const disks = [ann.disk, cyd.disk, pub.disk]
      const before = disks.flatMap(({ loads }) => loads).length
      await circle.world.run(roomLimits.warmMs)
      for (let minutes = 1;; minutes += 1) {
        await circle.world.run(minute)
        const [loaded, loads] = [disks.flatMap((disk) => disk.loaded), disks.flatMap((disk) => disk.loads).length - before]
        if (minutes === 60 || loaded.length + loads > 0) return { loaded, loads }
      }
    }
  },

  'keeps a withheld element when its set is cleared': endedUnseen((store) => store.set('list').clear()),
  'keeps a withheld element when its set is deleted': endedUnseen((store) => store.delete({ kind: 'set', name: 'list' })),
  'keeps a withheld element when all others are removed': endedUnseen((store) => {
    for (const one of listIn(store)) store.set('list').delete(one)
  }),

  'does not clear a withheld element of a set that expires within a minute': {
    right: [['rice']],
    async play(circle) {
      const { world, world: { clock } } = circle
      const expire = Math.ceil(clock.date() / minute + 10) * minute - second
      const [ann, bob, pub] = await hole(circle, 2, expire)
      await circle.use(ann, (store) => store.set('list').extend(expire + hour))
      await world.run(expire - 30 * second - clock.date())
      await circle.restart(bob)
      const store = await bob.open(circle.room)
      await world.run(second)
      store.set('list').clear()
      await circle.visit(bob, pub)
      return listsAfterMeeting(circle, [ann], pub)
    }
  }
} satisfies Stories
