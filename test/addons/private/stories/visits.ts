/**
 * Stories of members that are never online together: names expire, and apps write at each start.
 */
import type { Store } from '../../../../index.js'
import { hour, minute, type Host } from '../../rooms/world.js'
import type { Circle } from '../world/circle.js'
import { withholding } from '../world/taps.js'
import type { Stories, Story } from './story.js'

const day = 24 * hour
const hasRice = (store: Store): boolean => store.set('list').has('rice')
const noteOwn = (store: Store): unknown => store.register(`seen/${store.host}`).write(store.now())
const noteShared = (store: Store): unknown => store.counter('starts').increment()

async function writeAndUnload(circle: Circle, member: Host): Promise<void> {
  await circle.use(member, noteOwn)
  await circle.world.run(10 * minute)
}

async function withList(circle: Circle): Promise<[Host, Host, Host]> {
  const [ann, bob, pub] = await circle.three()
  await circle.call(ann, pub, { during: (store) => ['milk', 'rice', 'tea'].forEach((one) => store.set('list').add(one)) })
  return [ann, bob, pub]
}

/**
 * Ann extends a counter while Bob is away. `others` names expire at other times. Bob opens his room
 * `loads` times for an offline write.
 */
function extendedWhileAway(lifeMs: number, others = 0, loads = 0): Story {
  return {
    right: { count: 101, hasExchangedAll: false },
    async play(circle) {
      const [ann, bob, pub] = await withList(circle)
      const count = (amount: number) => (store: Store) => {
        store.counter('n').increment(amount, { expire: store.now() + lifeMs })
        for (let i = 1; i <= others; i += 1) store.register(`${amount}/${i}`).write(i, { expire: store.now() + i * hour })
      }
      await circle.call(await circle.member('cyd'), pub, { during: count(100) })
      await circle.call(bob, pub)
      await circle.world.run(lifeMs - 5 * minute)
      await circle.call(ann, pub, { during: count(1) })
      await circle.world.run(lifeMs / 3)
      for (let i = 0; i < loads; i += 1) await writeAndUnload(circle, bob)
      await circle.call(bob, pub)
      return { count: await bob.storedCount(circle.room), hasExchangedAll: circle.hasExchanged }
    }
  }
}

/** Bob has a hole from before Ann's anchor, and so knows nothing of it. */
function withWritesAtEachStart(before: (store: Store) => unknown, days: number): Story {
  return {
    right: true,
    async play(circle) {
      const [ann, bob, pub] = await withList(circle)
      await circle.call(bob, pub, { before, down: withholding('ann', 2, 4) })
      for (let i = 0; i < days; i += 1) for (const member of [ann, bob]) await circle.call(member, pub, { before })
      return circle.stored(bob, hasRice)
    }
  }
}

export const visitStories = {
  'repairs a name of a month that was extended while a member was away': extendedWhileAway(30 * day),
  'repairs a name of two hours that was extended while a member was away': extendedWhileAway(2 * hour),
  'repairs an extended name among many that expire': extendedWhileAway(12 * hour, 40),
  'repairs an extended name when no anchor can be compared': extendedWhileAway(12 * hour, 0, 2),

  'fills a hole when each member writes a name of its own at each start': withWritesAtEachStart(noteOwn, 1),
  'fills a hole when all members write one name at each start': withWritesAtEachStart(noteShared, 2),
  'fills a hole at the first visit after another member has noticed it': withWritesAtEachStart(noteShared, 1),
  'fills a hole when the writes of each start remove each other': withWritesAtEachStart((store) => {
    store.set('here').clear()
    store.set('here').add(store.host)
  }, 8),

  'fills a hole when the room was unloaded after an offline write': {
    right: true,
    async play(circle) {
      const [ann, bob, pub] = await withList(circle)
      await circle.call(bob, pub, { before: noteOwn, down: withholding('ann', 2, 4) })
      for (const member of [ann, bob]) {
        await writeAndUnload(circle, member)
        await circle.call(member, pub)
      }
      return circle.stored(bob, hasRice)
    }
  },

  'fills a hole after a write and a restart, although its author never returns': {
    right: true,
    async play(circle) {
      const [, bob, pub] = await withList(circle)
      await circle.call(bob, pub, { down: withholding('ann', 2), during: noteOwn })
      await circle.restart(bob)
      await circle.call(bob, pub, { before: noteOwn })
      return circle.stored(bob, hasRice)
    }
  },

  'exchanges nothing when two members remove one element offline': {
    right: false,
    async play(circle) {
      const [ann, bob, pub] = await withList(circle)
      await circle.call(bob, pub)
      for (const member of [ann, bob]) await circle.call(member, pub, { before: (store) => store.set('list').delete('tea') })
      return circle.hasExchanged
    }
  },

  'has nothing pending after a repair in an open room': {
    right: [],
    async play(circle) {
      const [, bob, pub] = await withList(circle)
      await circle.call(bob, pub, { down: withholding('ann', 2) })
      return (await circle.call(bob, pub)).pending
    }
  },

  'stops sending all at each visit for a member with a hole that never returns': {
    right: [true, false, false],
    async play(circle) {
      const [ann, bob, pub] = await withList(circle)
      await circle.call(bob, pub, { down: withholding('ann', 2) })
      const haveBoxes = []
      for (let i = 0; i < 3; i += 1) {
        await circle.world.run(day)
        haveBoxes.push((await circle.call(ann, pub)).boxes > 0)
      }
      return haveBoxes
    }
  }
} satisfies Stories
