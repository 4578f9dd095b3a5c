/**
 * Stories of the promise that only rooms in use cost loads, sessions and memory.
 */
import type { Store } from '../../../../index.js'
import { person } from '../../signed/hosts.js'
import { hour, minute, second } from '../world.js'
import { loadsDuring, numbered, pair, signer, type Stories } from './story.js'

export const costStories = {
  'loads nothing and opens no session when all rooms are equal after a restart of both ends': {
    right: { loads: 0, sessions: [] },
    async play(world) {
      const [ann, pub] = await pair(world)
      for (const name of numbered(10)) for (const host of [ann, pub]) await host.add(1, name)
      await world.run(2 * minute)
      await ann.start()
      await pub.start()
      const wire = world.connect(ann, pub)
      return { loads: await loadsDuring([ann, pub], () => world.run(10 * minute)), sessions: wire.sessions }
    }
  },

  'has no timer when no room is loaded and no stream is open': {
    right: [0, 0],
    async play(world) {
      const hosts = await pair(world)
      for (const host of hosts) await host.add(1)
      await world.run(second)
      world.cut()
      await world.run(2 * minute)
      return hosts.map(({ process }) => process.timers)
    }
  },

  'loads nothing when a client moves between servers that have the same data': {
    right: 0,
    async play(world) {
      const [ann, pub] = await pair(world)
      for (const name of numbered(10)) await ann.add(1, name)
      const others = [await world.start('pub-2'), await world.start('pub-3')]
      for (const other of others) world.connect(pub, other)
      await world.run(3 * minute)
      return loadsDuring([ann, ...others], async () => {
        for (const other of others) {
          world.cut()
          world.connect(ann, other)
          await world.run(minute)
        }
      })
    }
  },

  'rests when a server dials itself, and fills the new owner when it reaches that one': {
    right: { loads: 1, count: 5 },
    async play(world) {
      const [old, next] = [await world.start('old'), await world.start('new')]
      const wire = world.connect(old, old)
      await world.run(second)
      await old.add(1)
      await world.run(hour)
      const loads = old.disk.loads.length + wire.sessions.length
      world.cut()
      await next.add(4)
      world.connect(old, next)
      await world.run(minute)
      return { loads, count: await next.storedCount() }
    }
  },

  'loads nothing at a second reconnect when a value has expired in a closed room': {
    right: { loads: 0, here: undefined },
    async play(world) {
      const [ann, pub] = await pair(world)
      await ann.use((store) => {
        store.counter('n').increment(1)
        store.register('here').write(true, { expire: store.now() + 5 * minute })
        store.set('tags').add('soup')
        store.set('tags').delete('soup')
      })
      await world.run(40 * minute)
      await pub.use(() => {})
      const reconnect = async (): Promise<void> => {
        await world.run(3 * minute)
        world.cut()
        world.connect(ann, pub)
        await world.run(3 * minute)
      }
      await reconnect()
      return { loads: await loadsDuring([ann, pub], reconnect), here: await ann.stored((store) => store.register('here').value) }
    }
  },

  'loads nothing between connects when unequal follows keep the digests apart': {
    right: 0,
    async play(world) {
      const hosts = await pair(world, signer('ann', person('ann'), []), signer('pub', person('pub'), 'all'))
      for (const host of hosts) await host.add(1)
      await world.run(3 * minute)
      return loadsDuring(hosts, () => world.run(hour))
    }
  },

  'keeps about openMax rooms loaded, and serves all, when a client brings ten times as many': {
    right: { isBounded: true, lacking: [] },
    isSlow: true,
    async play(world) {
      const [ann, pub] = [await world.start('ann'), await world.start({ host: 'pub', limits: { openMax: 3 } })]
      for (const name of numbered(30)) await ann.add(1, name)
      world.connect(ann, pub)
      let loadedMax = 0
      await world.until(() => (loadedMax = Math.max(loadedMax, pub.disk.loaded.length)) < 0, 5 * minute)
      const lacking = []
      for (const name of numbered(30)) if (await pub.storedCount(name) !== 1) lacking.push(name)
      // A load does not wait for the room that it displaces.
      return { isBounded: loadedMax <= 2 * 3, lacking }
    }
  },

  'loads rarely, and settles each write, when clients hold three times as many rooms as the server has places': {
    right: { isCalm: true, settled: 9 },
    async play(world) {
      const pub = await world.start({ host: 'pub', limits: { openMax: 3 } })
      const stores = []
      for (const name of numbered(9)) {
        const phone = await world.start(`phone of ${name}`)
        world.connect(phone, pub)
        stores.push(await phone.open(name))
      }
      for (const store of stores) store.counter('n').increment()
      await world.run(minute)
      const loads = await loadsDuring([pub], () => world.run(minute))
      let settled = 0
      for (const store of stores) {
        store.counter('n').increment()
        store.settled({ peers: 1 }).then(() => (settled += 1), () => {})
      }
      await world.run(20 * second)
      // Each holder returns after `idleMs`, which is half a minute.
      return { isCalm: loads <= 2 * 9 * 2, settled }
    }
  },

  'loads at the allowed pace when a client brings many rooms at once': {
    right: { isPaced: true, rooms: 40 },
    isSlow: true,
    async play(world) {
      const [ann, pub] = [await world.start('ann'), await world.start({ host: 'pub', limits: { loadsPerSecondMax: 2 } })]
      for (const name of numbered(40)) await ann.add(1, name)
      world.connect(ann, pub)
      const loads = await loadsDuring([pub], () => world.run(5 * second))
      await world.run(3 * minute)
      // A burst has the loads of five seconds.
      return { isPaced: loads <= 2 * (5 + 5) + 1, rooms: pub.rooms.names().length }
    }
  },

  'loads each room once when three distant clients ask for one place at the same time': {
    right: { loads: 3, rooms: 3 },
    async play(world) {
      const pub = await world.start({ host: 'pub', limits: { openMax: 1 } })
      for (const name of numbered(3)) {
        const phone = await world.start(`phone of ${name}`)
        await phone.add(1, name)
        world.connect(phone, pub, { latencyMs: 100 })
      }
      return { loads: await loadsDuring([pub], () => world.run(minute)), rooms: pub.rooms.names().length }
    }
  },

  'sends little twice when many rooms share a slow link, and has all sessions again afterwards': {
    right: { pending: ['broken'], isLean: true, sessions: [3, 10] },
    isSlow: true,
    async play(world) {
      // Only large values make the first frames of a session large.
      const large = { limits: { bodyBytesMax: 61_000 } }
      const options = (name: string) => (name === 'broken' ? { net: '' } : large)
      const ann = await world.start({ host: 'ann', options: () => large })
      // This pub keeps no session, so the open rooms show how many may run.
      const pub = await world.start({ host: 'pub', options, limits: { sessionsMax: 32 } })
      // This room always waits, so only finished sessions can bring the others back.
      await ann.add(1, 'broken')
      const [names, bytesPerMs, roomBytes] = [numbered(10), 3, 120_000]
      for (const name of names) {
        await pub.use((store) => numbered(2).forEach((post) => store.register(post).write('x'.repeat(roomBytes / 2))), name)
        await ann.add(1, name)
      }
      const wire = world.connect(ann, pub, { bytesPerMs, windowBytes: 1 << 16 })
      await world.run(2 * names.length * roomBytes / bytesPerMs)
      const [pending, isLean] = [ann.rooms.pending().map(({ name }) => name), wire.bytes < 1.25 * names.length * roomBytes]
      const stores: Store[] = []
      for (const name of names.slice(0, 3)) stores.push(await ann.open(name))
      // An open room asks for another session only when it has news.
      for (const ms of [minute, minute, second]) {
        for (const store of stores) store.counter('n').increment()
        await world.run(ms)
      }
      const sessions = [ann.rooms.statistics().sessions]
      await world.wait(ann.rooms.drop('broken'))
      await world.run(5 * second)
      for (const name of names.slice(3)) await ann.open(name)
      return { pending, isLean, sessions: [...sessions, ann.rooms.statistics().sessions] }
    }
  }
} satisfies Stories
