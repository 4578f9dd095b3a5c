/**
 * Stories of the promise that a room behaves like any store, although it is loaded many times.
 */
import type { Store } from '../../../../index.js'
import { isGossipError } from '../../../../lib/base/errors.js'
import { hour, minute, second } from '../world.js'
import { pair, type Stories } from './story.js'

function authorsIn(store: Store): number {
  return new Set(store.explain('n').flatMap(({ cells }) => cells.map(({ author }) => author))).size
}

function codeOf(error: unknown): unknown {
  return isGossipError(error) ? error.code : error
}

export const reloadStories = {
  'keeps one author, and a small journal, when a room is loaded forty times without a peer': {
    right: { count: 40, authors: 1, isSmall: true },
    async play(world) {
      const ann = await world.start({ host: 'ann', limits: { idleMs: second } })
      const sizes: number[] = []
      for (let i = 0; i < 40; i += 1) {
        await ann.add(1)
        await world.run(3 * second)
        sizes.push(ann.disk.backup().get('lunch')?.bytes?.length ?? 0)
      }
      const [early, late] = [2, 39].map((i) => (sizes[i] ?? 0) - (sizes[i - 1] ?? 0)) as [number, number]
      return { count: await ann.storedCount(), authors: await ann.stored(authorsIn), isSmall: late < 1.5 * early }
    }
  },

  'counts each write once when a backup is put back silently after forty loads': {
    right: 1_040,
    async play(world) {
      const limits = { idleMs: second }
      const [ann, pub] = await pair(world, { host: 'ann', limits })
      await ann.add(1)
      await world.run(5 * second)
      const backup = ann.disk.backup()
      for (let i = 1; i < 40; i += 1) {
        await ann.add(1)
        await world.run(5 * second)
      }
      ann.kill()
      const again = await world.start(ann.options, { backup })
      await again.add(1_000)
      world.connect(again, pub)
      await world.run(minute)
      return pub.storedCount()
    }
  },

  'accepts a name again, and removes its old value from the disk, when it expired while the room was closed': {
    right: { again: 'written', isOnDisk: false },
    async play(world) {
      const ann = await world.start('ann')
      const write = (store: Store, name: string, value: string): string => {
        store.register(name).write(value, { expire: store.now() + minute })
        return 'written'
      }
      await ann.use((store) => [write(store, 'here', 'yes'), write(store, 'code', 'a secret')])
      await world.run(2 * hour)
      const again = await ann.use((store) => write(store, 'here', 'again')).catch(codeOf)
      await world.run(minute)
      return { again, isOnDisk: ann.disk.contains('a secret') }
    }
  },

  'removes a deleted value from both disks when the room is put away': {
    right: { before: [true, true], after: [false, false] },
    async play(world) {
      const hosts = await pair(world)
      await hosts[0].use((store) => store.register('code').write('a secret'))
      await world.run(2 * minute)
      const before = hosts.map(({ disk }) => disk.contains('a secret'))
      await hosts[0].use((store) => store.delete({ kind: 'register', name: 'code' }))
      await world.run(2 * minute)
      return { before, after: hosts.map(({ disk }) => disk.contains('a secret')) }
    }
  },

  'keeps a held room loaded when other rooms need its place': {
    right: { count: 2, loads: 1 },
    async play(world) {
      const ann = await world.start({ host: 'ann', limits: { openMax: 1 } })
      const counter = (await ann.open()).counter('n')
      counter.increment()
      await world.run(2 * minute)
      await ann.add(1, 'other')
      await world.run(2 * minute)
      counter.increment()
      await world.run(second)
      return { count: await ann.storedCount(), loads: ann.disk.loads.filter((name) => name === 'lunch').length }
    }
  },

  'loses no write when the disk is full for longer than a room stays loaded': {
    right: 5,
    async play(world) {
      const ann = await world.start({ host: 'ann', limits: { openMax: 1 } })
      await ann.add(1)
      await world.run(second)
      ann.disk.fails = (name) => name === 'lunch'
      await ann.add(4)
      await world.run(2 * minute)
      await ann.add(1, 'other')
      await world.run(2 * minute)
      ann.disk.fails = () => false
      await world.run(2 * minute)
      return ann.storedCount()
    }
  },

  'refuses a second process on the same folder': {
    right: 'ERR_LOCKED',
    async play(world) {
      const ann = await world.start('ann')
      const other = world.host('ann')
      Object.assign(other, { disk: ann.disk })
      return other.start().catch(codeOf)
    }
  },

  'loses no write when its room is displaced or reviewed before the disk turns out to be full': {
    right: [5, 5],
    async play(world) {
      const counts = []
      for (const isReviewed of [false, true]) {
        const ann = await world.start({ host: 'ann', limits: { openMax: 1 } })
        await ann.add(1)
        await world.run(second)
        ann.disk.fails = (name) => name === 'lunch'
        await ann.add(4)
        if (isReviewed) ann.rooms.review('lunch')
        else await ann.add(1, 'other')
        await world.run(minute)
        ann.disk.fails = () => false
        await world.run(2 * minute)
        counts.push(await ann.storedCount())
      }
      return counts
    }
  }
} satisfies Stories
