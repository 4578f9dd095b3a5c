/**
 * Stories of the promise that a host holds only what it allows, and of rights and follows that change.
 */
import type { Signed } from '../../../../addons/signed/signed.js'
import { person, type Person } from '../../signed/hosts.js'
import { hour, minute, second, type Host, type World } from '../world.js'
import { countsAt, pair, signedBy, signer, type Stories } from './story.js'

const people = { ann: person('ann'), bob: person('bob'), pub: person('pub') }

/** Syncs with `whole`. Returns why the room is pending while its session runs, and after its end; and the last error. */
async function handOver(world: World, from: Host, to: Host): Promise<{ reasons: string[]; text: string }> {
  world.cut()
  world.connect(from, to, { client: { want: true, whole: true } })
  const rows = []
  for (const ms of [5 * second, minute]) {
    await world.run(ms)
    rows.push(...from.rooms.pending())
  }
  return { reasons: rows.map(({ reason }) => reason), text: rows.at(-1)?.error?.message ?? '' }
}

export const rightsStories = {
  'neither creates nor loads a room when the peer is not allowed to use it': {
    right: { names: ['lunch'], loads: [], counts: [4, 1] },
    async play(world) {
      const [ann, pub] = [await world.start('ann'), await world.start({ host: 'pub', allow: () => false })]
      await pub.add(1)
      await world.run(minute)
      const before = pub.disk.loads.length
      world.connect(ann, pub)
      await ann.add(4)
      await ann.add(4, 'new')
      await world.run(minute)
      return { names: pub.disk.names, loads: pub.disk.loads.slice(before), counts: await countsAt([ann, pub]) }
    }
  },

  'converges at once when review follows a new right': {
    right: [5, 5],
    async play(world) {
      let isMember = false
      const [ann, pub] = await pair(world, 'ann', { host: 'pub', allow: () => isMember })
      await pub.add(1)
      await ann.add(4)
      await world.run(minute)
      isMember = true
      pub.rooms.review()
      await world.run(second)
      return countsAt([ann, pub])
    }
  },

  'ends a running session when review follows a lost right': {
    right: [5, 17],
    async play(world) {
      let isMember = true
      const [ann, pub] = await pair(world, 'ann', { host: 'pub', allow: () => isMember })
      const stores = [await ann.open(), await pub.open()] as const
      stores[0].counter('n').increment(1)
      await world.run(second)
      isMember = false
      pub.rooms.review()
      stores[0].counter('n').increment(4)
      stores[1].counter('n').increment(16)
      await world.run(2 * minute)
      return countsAt([ann, pub])
    }
  },

  'tells a peer no name of a room that is not wanted there': {
    right: { names: ['lunch'], isNamed: false },
    async play(world) {
      const [ann, pub] = [await world.start('ann'), await world.start('pub')]
      let isNamed = false
      world.connect(ann, pub, {
        client: { want: (name) => name === 'lunch' },
        toServer: (read) => (abort, cb) => {
          read(abort, (end, frame) => {
            isNamed ||= !end && JSON.stringify(frame).includes('diary')
            cb(end, frame)
          })
        }
      })
      await ann.add(1)
      await ann.add(1, 'diary')
      await world.run(minute)
      return { names: pub.disk.names, isNamed }
    }
  },

  'removes a room that a peer brought when the room closes empty': {
    right: { names: [], folders: [] },
    async play(world) {
      const [ann, pub] = await pair(world)
      const store = await ann.open()
      await world.run(second)
      await world.wait(store.close())
      await world.run(2 * minute)
      return { names: pub.rooms.names(), folders: pub.disk.names }
    }
  },

  "fetches a member's write when the server follows her later, and the room is closed": {
    right: [1, 5],
    async play(world) {
      const follow = [people.bob]
      const [ann, pub] = await pair(world, signer('ann', people.ann, [people.bob]), signer('pub', people.pub, follow))
      const bob = await world.start(signer('bob', people.bob, []))
      world.connect(bob, pub)
      await bob.add(1)
      await ann.add(4)
      await world.run(2 * minute)
      const before = await pub.storedCount()
      follow.push(people.ann)
      pub.rooms.review()
      await world.run(2 * minute)
      return [before, await pub.storedCount()]
    }
  },

  "fetches a member's write when the server follows her later, and the room is still loaded": {
    right: 5,
    async play(world) {
      const follow: Person[] = []
      const [ann, pub] = await pair(world, signer('ann', people.ann, []), signer('pub', people.pub, follow))
      await pub.add(1)
      await ann.add(4)
      await world.run(5 * second)
      follow.push(people.ann)
      pub.rooms.review('lunch')
      await world.run(2 * minute)
      return pub.storedCount()
    }
  },

  'fetches an author when follow is called in an open room that has been idle': {
    right: [4, 5],
    async play(world) {
      const mine: Signed = signedBy(people.ann, [])
      const [ann, pub] = await pair(world, { host: 'ann', options: () => ({ signed: mine }) }, signer('pub', people.pub, 'all'))
      const bob = await world.start(signer('bob', people.bob, []))
      world.connect(bob, pub)
      await bob.add(1)
      const counter = (await ann.open()).counter('n')
      counter.increment(4)
      await world.run(2 * minute)
      const before = counter.value
      mine.follow(people.bob.id)
      await world.run(2 * minute)
      return [before, counter.value]
    }
  },

  'keeps a room closed most of the time, and still delivers other writes, when one write is forbidden': {
    right: { isMostlyClosed: true, counts: [21, 21] },
    isSlow: true,
    async play(world) {
      const authorize = (): { write: (change: { name: string }) => boolean } => ({ write: ({ name }) => name === 'n' })
      const [ann, pub] = await pair(world, 'ann', { host: 'pub', options: () => ({ authorize }) })
      await ann.use((store) => store.register('title').write('soup'))
      await world.run(hour)
      let loadedMs = 0
      for (let ms = 0; ms < hour; ms += 10 * second) {
        await world.run(10 * second)
        loadedMs += pub.disk.loaded.length * 10 * second
      }
      for (const [host, amount, pauseMs] of [[ann, 1, 5_000], [pub, 4, 45_000], [pub, 16, 5_000]] as const) {
        await host.add(amount)
        await world.run(pauseMs)
      }
      return { isMostlyClosed: loadedMs < hour / 10, counts: await countsAt([ann, pub]) }
    }
  },

  'follows a right both ways when review names the room': {
    right: [5, 5, 21],
    async play(world) {
      let isMember = true
      const [ann, pub] = await pair(world, 'ann', { host: 'pub', allow: () => isMember })
      const seen = []
      await ann.add(1)
      for (const [hasRight, amount] of [[true, 4], [false, 16], [true, 0]] as const) {
        isMember = hasRight
        pub.rooms.review('lunch')
        if (amount > 0) await pub.add(amount)
        await world.run(5 * second)
        seen.push(await ann.storedCount())
      }
      return seen
    }
  },

  'keeps a room pending with whole while read hides a name, but not once the peer has all': {
    right: { hiding: ['unfinished', 'unfinished'], isNamed: true, whole: [], count: 4 },
    async play(world) {
      const hidden = new Set(['n'])
      const authorize = () => ({ read: ({ name }: { name: string }) => !hidden.has(name) })
      const [ann, pub] = [await world.start({ host: 'ann', options: () => ({ authorize }) }), await world.start('pub')]
      await ann.add(4)
      const { reasons: hiding, text } = await handOver(world, ann, pub)
      hidden.clear()
      const { reasons: whole } = await handOver(world, ann, pub)
      return { hiding, isNamed: text.includes('authorize'), whole, count: await pub.storedCount() }
    }
  },

  'keeps a room pending with whole while the peer does not follow one of its authors': {
    right: { hiding: ['unfinished', 'unfinished'], isNamed: true, whole: [], count: 5 },
    async play(world) {
      const follow = [people.ann]
      const [bob, ann] = await pair(world, signer('bob', people.bob, []), signer('ann', people.ann, 'all'))
      const pub = await world.start(signer('pub', people.pub, follow))
      await bob.add(1)
      await ann.add(4)
      await world.run(second)
      const { reasons: hiding, text } = await handOver(world, ann, pub)
      follow.push(people.bob)
      pub.rooms.review('lunch')
      const { reasons: whole } = await handOver(world, ann, pub)
      return { hiding, isNamed: text.includes(people.bob.id), whole, count: await pub.storedCount() }
    }
  }
} satisfies Stories
