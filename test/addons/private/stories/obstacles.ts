/**
 * Stories of differences that no exchange repairs: a full pub, a wrong clock, and rights.
 */
import { createBus, type Store } from '../../../../index.js'
import { hour, minute, second, type Host } from '../../rooms/world.js'
import { plant } from '../../../sim/plant.js'
import { sketchesEverywhere } from '../../../sim/sketches-everywhere.js'
import type { Circle } from '../world/circle.js'
import type { Tap } from '../world/taps.js'
import type { Stories, Story } from './story.js'

function say(count: number): (store: Store) => void {
  return (store) => {
    for (let i = 0; i < count; i += 1) store.register(`chat/${store.now()}/${i}`).write('hello')
  }
}

/** Makes a pub one that tells nothing of itself. */
const withoutGauge = (): Tap => (message) => [{ ...message, gauge: undefined }]

/** Starts a member that refuses stamps from the future, because its app sets `skewMsMax`. */
function strict(circle: Circle, host: string, aheadMs = 0): Promise<Host> {
  return circle.member(host, { aheadMs }, { limits: { skewMsMax: minute } })
}

/** Something keeps some of Ann's messages from Bob. */
function hindered(obstacle: string, hinder: (circle: Circle) => Promise<[ann: Host, pub: Host]>): Story {
  return {
    right: { obstacle, hasExchanged: false },
    async play(circle) {
      const [[ann, pub], bob] = [await hinder(circle), await strict(circle, 'bob')]
      for (const { rooms } of [ann, bob, pub]) rooms.on('filling', () => {})
      for (const member of [bob, ann, ann]) await circle.call(member, pub, { during: say(10) })
      await circle.call(bob, pub)
      return { obstacle: (await circle.call(ann, pub)).obstacle, hasExchanged: circle.hasExchanged }
    }
  }
}

export const obstacleStories = {
  'tells the writer, and exchanges nothing, when the pub is full': hindered('refused', async (circle) => {
    return [await circle.member('ann'), await circle.pub('pub', {}, { limits: { bytesMax: 17_000 } })]
  }),
  'tells the writer, and exchanges nothing, when its clock is ahead': hindered('refused', async (circle) => {
    return [await strict(circle, 'ann', hour), await circle.pub()]
  }),
  'tells the writer, and exchanges nothing, when it filters what the pub reads': hindered('forbidden', async (circle) => {
    const ann = await circle.member('ann', {}, { authorize: () => ({ write: true, read: ({ name }) => !name.endsWith('/3') }) })
    return [ann, await circle.pub()]
  }),

  'is not settled until the time of a write has come, when a reader refuses it': {
    right: { codes: ['skew'], settled: [false, true], pending: [1, 0], obstacle: null },
    async play(circle) {
      const [ann, pub] = [await strict(circle, 'ann', 3 * minute), await circle.pub()]
      const store = await ann.open(circle.room)
      const codes = new Set<string>()
      let isSettled = false
      store.on('refused', ({ code }) => codes.add(code))
      circle.connect(ann, pub)
      say(20)(store)
      await circle.call(await strict(circle, 'bob'), pub)
      void store.settled().then(() => isSettled = true)
      const [settled, pending]: [boolean[], number[]] = [[], []]
      for (const ms of [minute, 2 * minute]) {
        await circle.world.run(ms)
        settled.push(isSettled)
        pending.push(ann.rooms.pending().length)
      }
      return { codes: [...codes], settled, pending, obstacle: store.peers()[0]?.obstacle ?? null }
    }
  },

  'keeps an early write unconfirmed when a reconnect stops after the sketch': {
    right: { isConfirmed: false, pending: 1 },
    async play(circle) {
      const [ann, pub] = [await strict(circle, 'ann', hour), await circle.pub()]
      await circle.call(ann, pub, { during: say(1) })
      await circle.call(await strict(circle, 'bob'), pub)
      await circle.call(ann, pub)
      await circle.call(await strict(circle, 'cyd'), pub, { during: say(1) })
      let isConfirmed = false
      const during = (store: Store): unknown => isConfirmed = store.peers()[0]?.lag === 0
      const down = (): Tap => (message) => (['v', 'proof', 'sums'].some((key) => key in message) ? [message] : [])
      const undo = plant([sketchesEverywhere])
      const { pending } = await circle.call(ann, pub, { down, during }).finally(undo)
      return { isConfirmed, pending: pending.length }
    }
  },

  'hears from a reader that its clock is ahead when the pub tells no time': {
    right: ['refused', null],
    async play(circle) {
      const ann = await strict(circle, 'ann', hour)
      const bob = await strict(circle, 'bob')
      const pub = await circle.pub()
      await circle.call(ann, pub, { down: withoutGauge, during: say(1) })
      await circle.call(bob, pub, { down: withoutGauge })
      const first = await circle.call(ann, pub, { down: withoutGauge })
      await circle.world.run(hour)
      return [first.obstacle, (await circle.call(ann, pub, { down: withoutGauge })).obstacle]
    }
  },

  "is settled when the pub's clock is behind, and is warned until a second member shows that": {
    right: ['ann skew', 'ann settled', 'bob settled', 'ann settled'],
    async play(circle) {
      const ann = await strict(circle, 'ann')
      const bob = await strict(circle, 'bob')
      const pub = await circle.pub('pub', { aheadMs: -hour })
      const seen: unknown[] = []
      const during = (store: Store): void => {
        store.on('refused', ({ code }) => seen.push(`${store.host} ${code}`))
        say(1)(store)
        store.settled().then(() => seen.push(`${store.host} settled`), () => {})
      }
      for (const member of [ann, bob, ann]) {
        const { obstacle, pending } = await circle.call(member, pub, { during })
        seen.push(...pending, ...obstacle === null ? [] : [obstacle])
      }
      return seen
    }
  },

  'is coherent again soon after the report of a reader whose own clock is behind': {
    right: [false, true],
    async play(circle) {
      const ann = await strict(circle, 'ann')
      const bob = await strict(circle, 'bob', -24 * hour)
      const pub = await circle.pub()
      const store = await ann.open(circle.room)
      circle.connect(ann, pub, { down: withoutGauge })
      say(1)(store)
      await circle.call(bob, pub, { down: withoutGauge })
      const wasCoherent = store.coherent
      await circle.world.run(3 * minute)
      return [wasCoherent, store.coherent]
    }
  },

  'is in sync without the right to write, until it writes': {
    right: [{ obstacle: null, pending: [] }, 'refused'],
    async play(circle) {
      const [ann, bob] = [await circle.member('ann'), await circle.member('bob')]
      let write = true
      const pub = await circle.pub('pub', {}, { authorize: () => ({ read: true, write }) })
      await circle.crashAfter(ann, pub, say(1))
      write = false
      await circle.call(bob, pub)
      const { obstacle, pending } = await circle.call(bob, pub)
      return [{ obstacle, pending }, (await circle.call(bob, pub, { during: say(1) })).obstacle]
    }
  },

  'tells writers and readers once when half of the room is used': {
    right: [[], ['ann 100000', 'bob 100000']],
    async play(circle) {
      const members = [await circle.member('ann'), await circle.member('bob')] as const
      const pub = await circle.pub('pub', {}, { limits: { bytesMax: 100_000 } })
      const alarms: string[] = []
      for (const { rooms, name } of members) rooms.on('filling', ({ max }) => alarms.push(`${name} ${max}`))
      const seen = []
      for (const count of [65, 25]) {
        await circle.call(members[0], pub, { during: say(count) })
        for (const member of members) await circle.call(member, pub)
        seen.push([...alarms])
      }
      return seen
    }
  },

  'delivers each event of a burst when the room is a third full': {
    right: 200,
    async play(circle) {
      const [ann, bob] = [await circle.member('ann'), await circle.member('bob')]
      const pub = await circle.pub('pub', {}, { limits: { bytesMax: 500_000 } })
      for (const { rooms } of [ann, bob]) rooms.on('filling', () => {})
      const [from, to] = await circle.world.wait(Promise.all([ann.rooms.open(circle.room), bob.rooms.open(circle.room)]))
      const bus = createBus({ gossip: from.gossip })
      let heard = 0
      createBus({ gossip: to.gossip }).on('pointer', () => heard += 1)
      say(220)(from)
      await circle.meet([ann, bob], pub)
      for (let i = 0; i < 200; i += 1) bus.emit('pointer', i)
      await circle.world.run(5 * second)
      return heard
    }
  },

  'delivers events and a lasting write when the events would fill the room twice': {
    right: { heard: 600, names: 1 },
    async play(circle) {
      const [ann, bob] = [await circle.member('ann'), await circle.member('bob')]
      const pub = await circle.pub('pub', {}, { limits: { bytesMax: 200_000 } })
      for (const { rooms } of [ann, bob]) rooms.on('filling', () => {})
      const [from, to] = await circle.world.wait(Promise.all([ann.rooms.open(circle.room), bob.rooms.open(circle.room)]))
      const bus = createBus({ gossip: from.gossip })
      let heard = 0
      createBus({ gossip: to.gossip }).on('pointer', () => heard += 1)
      await circle.meet([ann, bob], pub)
      for (let i = 1; i <= 600; i += 1) {
        bus.emit('pointer', i)
        if (i % 6 === 0) await circle.world.run(second / 2)
      }
      say(1)(from)
      await circle.world.run(5 * second)
      return { heard, names: to.names().length }
    }
  }
} satisfies Stories
