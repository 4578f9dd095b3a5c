/**
 * Stories of the promise that connected hosts converge on a room, also while it is closed at both.
 */
import { createSecret, openGroup, pubOptions } from '../../../../addons/entries/private.js'
import { hour, minute, second } from '../world.js'
import { countsAt, numbered, pair, type Stories } from './story.js'

export const convergenceStories = {
  'converges at a connect when both ends wrote, and have closed the room': {
    right: [5, 5],
    async play(world) {
      const [ann, pub] = [await world.start('ann'), await world.start('pub')]
      await ann.add(1)
      await pub.add(4)
      await world.run(minute)
      world.connect(ann, pub)
      await world.run(second)
      return countsAt([ann, pub])
    }
  },

  'delivers each later write of the server when the room is closed at the client': {
    right: [5, 21, 85],
    async play(world) {
      const [ann, pub] = await pair(world)
      await ann.add(1)
      const seen = []
      for (const amount of [4, 16, 64]) {
        await world.run(2 * minute)
        await pub.add(amount)
        await world.run(second)
        seen.push(await ann.storedCount())
      }
      return seen
    }
  },

  'forwards writes both ways when the room is closed at a relay': {
    right: [85, 85],
    async play(world) {
      const [ann, relay] = await pair(world, 'ann', 'relay')
      const [bob, pub] = await pair(world, 'bob')
      world.connect(relay, pub)
      await ann.add(1)
      for (const [host, amount] of [[bob, 4], [bob, 16], [ann, 64]] as const) {
        await host.add(amount)
        await world.run(3 * minute)
      }
      return countsAt([ann, bob])
    }
  },

  // A relay fetches other new rooms for the peer that opens them, and that alone would forward their writes.
  "forwards a group's room when a member brings it to a relay": {
    right: 1,
    async play(world) {
      const group = await openGroup(await createSecret())
      const [ofMember, ofPub] = [() => ({ group }), () => pubOptions(group.ticket)]
      const [ann, relay] = await pair(world, { host: 'ann', options: ofMember }, { host: 'relay', options: ofPub })
      const [bob, pub] = await pair(world, { host: 'bob', options: ofMember }, { host: 'pub', options: ofPub })
      world.connect(relay, pub)
      const store = await bob.open(group.room)
      await world.run(second)
      await ann.add(1, group.room)
      await world.run(second)
      return store.counter('n').value
    }
  },

  'delivers the last write when the host closes right after it': {
    right: 1,
    async play(world) {
      const [ann, pub] = await pair(world)
      const store = await ann.open()
      await world.run(minute)
      store.counter('n').increment(1)
      await world.wait(ann.rooms.close())
      await world.run(second)
      return pub.storedCount()
    }
  },

  'is coherent only while an open room has a session with the expected host': {
    right: { offline: false, online: true, count: 1, cut: false },
    async play(world) {
      const ann = await world.start({ host: 'ann', options: () => ({ expect: ['pub'] }) })
      const pub = await world.start('pub')
      await pub.add(1)
      const store = await ann.open()
      const offline = store.coherent
      world.connect(ann, pub)
      await world.run(5 * minute)
      const online = store.coherent
      world.cut()
      await world.run(second)
      return { offline, online, count: store.counter('n').value, cut: store.coherent }
    }
  },

  'delivers a write later when the clock of its author is ten minutes too far ahead': {
    right: { title: 'soup', loaded: [] },
    async play(world) {
      const [ann, pub] = await pair(world, { host: 'ann', aheadMs: (25 * 60 + 10) * minute })
      await ann.use((store) => store.register('title').write('soup'))
      await world.run(40 * minute)
      return { title: await pub.stored((store) => store.register('title').value), loaded: pub.disk.loaded }
    }
  },

  'delivers refused writes when a full server restarts with more space': {
    right: 20,
    async play(world) {
      const limits = { cellsMax: 8 }
      const [ann, pub] = await pair(world, 'ann', { host: 'pub', options: () => ({ limits: { ...limits } }) })
      await ann.use((store) => numbered(20).forEach((name) => store.counter(name).increment()))
      await world.run(5 * minute)
      limits.cellsMax = 100
      await pub.start()
      world.connect(ann, pub)
      await world.run(minute)
      return pub.stored((store) => store.names().length)
    }
  },

  'converges when two unlinked servers have one name, and a client has two streams to each in turn': {
    right: [341, 341, 341],
    async play(world) {
      const [ann, first] = await pair(world)
      const twin = await world.start('pub')
      await ann.use(() => {})
      for (const [i, server] of [first, twin, first, twin, first].entries()) {
        world.cut()
        await server.add(4 ** i)
        world.connect(ann, server)
        world.connect(ann, server, { latencyMs: 70 })
        await world.run(minute)
      }
      world.connect(ann, twin)
      await world.run(minute)
      return countsAt([ann, first, twin])
    }
  },

  "delivers a write to the server when another host has taken it under the server's name": {
    right: 5,
    async play(world) {
      const [ann, pub] = await pair(world)
      await ann.add(1)
      await world.run(minute)
      world.cut()
      await ann.add(4)
      world.connect(ann, await world.start('pub'))
      await world.run(minute)
      world.cut()
      world.connect(ann, pub)
      await world.run(minute)
      return pub.storedCount()
    }
  },

  'serves all other rooms when the options of one never arrive': {
    right: numbered(8).map(() => 1),
    async play(world) {
      const options = (name: string): object => (name === 'stuck' ? new Promise(() => {}) : {})
      const [ann, pub] = await pair(world, 'ann', { host: 'pub', limits: { openMax: 1, optionsMs: hour }, options })
      for (const name of ['stuck', ...numbered(8)]) {
        await ann.add(1, name)
        await world.run(3 * second)
      }
      await world.run(minute)
      const counts = []
      for (const name of numbered(8)) counts.push(await pub.storedCount(name))
      return counts
    }
  },

  'converges when a room is larger than a slow wire carries in an idle time': {
    right: 600,
    async play(world) {
      const limits = { idleMs: second }
      const [ann, pub] = [await world.start({ host: 'ann', limits }), await world.start({ host: 'pub', limits })]
      await ann.use((store) => numbered(600).forEach((name) => store.register(name).write(name.repeat(10))))
      world.connect(ann, pub, { bytesPerMs: 10, windowBytes: 4_000 })
      await world.run(minute)
      return pub.stored((store) => store.names().length)
    }
  },

  'fetches a room again, without its deleted values, when either end has dropped it': {
    right: [4, 4],
    async play(world) {
      const [ann, pub] = await pair(world)
      await ann.add(1)
      await world.run(minute)
      await ann.use((store) => store.delete({ kind: 'counter', name: 'n' }))
      await world.run(minute)
      await world.wait(ann.rooms.drop('lunch'))
      await ann.add(4)
      await world.run(minute)
      await world.wait(pub.rooms.drop('lunch'))
      await world.run(minute)
      return countsAt([ann, pub])
    }
  },

  'delivers the writes of all rooms when a client holds more than it may have sessions': {
    right: [1, 1, 1],
    async play(world) {
      const [ann, pub] = await pair(world, { host: 'ann', limits: { sessionsMax: 1 } })
      for (const name of numbered(3)) (await ann.open(name)).counter('n').increment()
      await world.run(minute)
      const counts = []
      for (const name of numbered(3)) counts.push(await pub.storedCount(name))
      return counts
    }
  },

  'converges at a connect when both ends have written since a restart': {
    right: [85, 85],
    async play(world) {
      const [ann, pub] = await pair(world)
      await ann.add(1)
      await pub.add(4)
      await world.run(minute)
      for (const host of [ann, pub]) await host.start()
      await ann.add(16)
      await pub.add(64)
      await world.run(minute)
      world.connect(ann, pub)
      await world.run(second)
      return countsAt([ann, pub])
    }
  },

  'becomes coherent when a room is opened that was closed and equal at the connect': {
    right: true,
    async play(world) {
      const [ann] = await pair(world, { host: 'ann', options: () => ({ expect: ['pub'] }) })
      await ann.add(1)
      await world.run(2 * minute)
      const store = await ann.open()
      await world.run(second)
      return store.coherent
    }
  }
} satisfies Stories
