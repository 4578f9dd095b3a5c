/**
 * Stories of what anchors cost: crossed writes, heartbeats, and members whose app lacks a kind.
 */
import type { Store } from '../../../../index.js'
import { distinct, expiringRegister } from '../../../../addons/entries/kinds.js'
import { hour, minute, second, type Host } from '../../rooms/world.js'
import type { Circle } from '../world/circle.js'
import { forBoxes, withholding, type Box, type Tap } from '../world/taps.js'
import type { Stories, Story } from './story.js'

/** Connects members that keep the room open. `boxes` counts what they have sent since they came to rest. */
async function crowd(circle: Circle, count: number): Promise<{ stores: Store[]; boxes: () => number }> {
  const pub = await circle.pub()
  const stores: Store[] = []
  for (let i = 0; i < count; i += 1) {
    const member = await circle.member(`m${i}`)
    stores.push(await member.open(circle.room))
    circle.connect(member, pub)
  }
  await circle.world.run(5 * second)
  const sent = (): number => stores.reduce((sum, store) => sum + store.statistics().sentChanges, 0)
  const before = sent()
  return { stores, boxes: () => sent() - before }
}

function beat(store: Store, value = 'here'): void {
  store.register(`${store.host}~transient`).write(value, { expire: store.now() + 3 * minute })
}

/** Ann beats twice, and then does `last`. The pub keeps the boxes that `isHidden` from Bob for some seconds. */
async function hideAmongBeats(circle: Circle, last: (store: Store) => unknown, isHidden: (box: Box) => boolean): Promise<Store> {
  const { world } = circle
  const [ann, bob, pub] = await circle.three()
  const writer = await ann.open(circle.room)
  const reader = await bob.open(circle.room)
  let isLying = false
  const down = (): Tap => forBoxes((box) => (isLying && isHidden(box) ? [] : [box]))
  circle.connect(ann, pub)
  circle.connect(bob, pub, { down })
  for (let i = 0; i < 2; i += 1) {
    beat(writer)
    await world.run(minute)
  }
  isLying = true
  await last(writer)
  // The lie outlasts the pub's own second delivery, so that only an anchor can show the loss.
  await world.run(85 * second)
  isLying = false
  await world.run(20 * second)
  return reader
}

/** Ann and Bob write a kind that a third member lacks, so that one's cell supersedes the other's. */
async function withOldApp(circle: Circle, write: (store: Store) => unknown): Promise<[ann: Host, old: Host, pub: Host]> {
  const [ann, bob, pub] = await circle.three()
  await circle.call(ann, pub, { during: (store) => store.set('list').add('rice') })
  for (const member of [ann, bob]) await circle.call(member, pub, { during: write })
  return [ann, await circle.member('old', {}, { kinds: [] }), pub]
}

const countReader = (store: Store): unknown => store.use(distinct, 'readers').add(store.host)

function besideOldApp(write: (store: Store) => unknown, dropsForget = false): Story {
  return {
    right: { hasExchanged: false, pending: [] },
    async play(circle) {
      circle.dropsForget = dropsForget
      const [ann, old, pub] = await withOldApp(circle, write)
      const note = (store: Store): unknown => store.register(store.host).write(store.now())
      for (const acts of [{}, { during: note }, { before: note }, {}]) {
        for (const member of [old, ann]) await circle.call(member, pub, acts)
      }
      await circle.meet([ann, old], pub)
      return { hasExchanged: circle.hasExchanged, pending: [ann, old].flatMap(({ rooms }) => rooms.pending()) }
    }
  }
}

export const costStories = {
  'lets only the writers answer when two writes cross': {
    right: 6,
    async play(circle) {
      const { stores, boxes } = await crowd(circle, 8)
      for (const store of stores.slice(0, 2)) store.register(store.host).write('hello')
      await circle.world.run(10 * second)
      return boxes()
    }
  },

  'lets few readers answer when the writers of crossed writes have left': {
    right: true,
    async play(circle) {
      const { stores, boxes } = await crowd(circle, 12)
      for (const store of stores.slice(0, 2)) store.register(store.host).write('hello')
      await circle.world.run(second / 2)
      const before = boxes()
      for (const wire of circle.world.wires.slice(0, 2)) wire.cut()
      await circle.world.run(10 * second)
      return [1, 2, 3].includes(boxes() - before)
    }
  },

  'writes no anchor for ten minutes when members only repeat their heartbeats': {
    right: 30,
    async play(circle) {
      const { stores, boxes } = await crowd(circle, 3)
      const round = async (): Promise<void> => {
        for (const store of stores) {
          beat(store)
          await circle.world.run(20 * second)
        }
      }
      await round()
      const before = boxes()
      for (let i = 0; i < 10; i += 1) await round()
      return boxes() - before
    }
  },

  'repairs the last heartbeat before it expires when a pub has withheld it': {
    right: 'last',
    async play(circle) {
      const reader = await hideAmongBeats(circle, (store) => beat(store, 'last'), ({ e }) => e !== null)
      return reader.register('ann~transient').value
    }
  },

  'repairs a lasting write when a pub has withheld it and its anchor between heartbeats': {
    right: 'Holiday',
    async play(circle) {
      const write = async (store: Store): Promise<void> => {
        store.register('title').write('Holiday')
        await circle.world.run(5 * second)
        beat(store)
      }
      return (await hideAmongBeats(circle, write, ({ e }) => e === null)).register('title').value
    }
  },

  'exchanges nothing when a member lacks a lasting kind': besideOldApp(countReader),
  'exchanges nothing when a member lacks a lasting kind, and the pub keeps all boxes': besideOldApp(countReader, true),
  'does not exchange all when a member lacks an expiring kind': besideOldApp((store) => {
    return store.use(expiringRegister, 'turn').write(store.host, { ttlMs: hour })
  }),

  'fills a hole of a member that lacks a kind': {
    right: true,
    async play(circle) {
      const [, old, pub] = await withOldApp(circle, countReader)
      await circle.call(old, pub, { down: withholding('ann', 1) })
      await circle.call(old, pub)
      return circle.stored(old, (store) => store.set('list').has('rice'))
    }
  }
} satisfies Stories
