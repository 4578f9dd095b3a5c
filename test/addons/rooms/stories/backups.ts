/**
 * Stories of the promise that a backup or a power loss costs no write that a peer has, and counts none twice.
 */
import { minute, second, type Host, type HostOptions, type World } from '../world.js'
import { indexName, type Backup } from '../world/disk.js'
import { countsAt, pair, type Stories } from './story.js'

/** Ann adds 1, is backed up, adds `amount`, and is killed. The server has both writes. */
async function lostWrite(world: World, amount: number): Promise<{ pub: Host; backup: Backup }> {
  const [ann, pub] = await pair(world)
  await ann.add(1)
  await world.run(minute)
  const backup = ann.disk.backup()
  await ann.add(amount)
  await world.run(minute)
  ann.kill()
  return { pub, backup }
}

/** Returns a killed server whose index says that it has both of Ann's writes, and whose room has one. */
async function newerIndex(world: World, server: HostOptions = { host: 'pub' }): Promise<[Host, Host]> {
  const [ann, pub] = await pair(world, 'ann', server)
  await ann.add(1)
  await world.run(2 * minute)
  const backup = pub.disk.backup()
  await ann.add(4)
  await world.run(2 * minute)
  pub.kill()
  pub.disk.putBackOne('lunch', backup)
  return [ann, pub]
}

export const backupStories = {
  'counts both writes when a silently restored host repeats a lost write exactly': {
    right: 3,
    async play(world) {
      const { pub, backup } = await lostWrite(world, 1)
      const ann = await world.start('ann', { backup })
      await ann.add(1)
      await world.run(minute)
      world.connect(ann, pub)
      await world.run(minute)
      return pub.storedCount()
    }
  },

  'writes as a new author when a restored host reads, restarts, and meets a stale peer first': {
    right: 21,
    async play(world) {
      const [ann, pub] = await pair(world)
      const stale = await world.start('stale')
      world.connect(ann, stale)
      await ann.add(1)
      await world.run(minute)
      stale.kill()
      const backup = ann.disk.backup()
      await ann.add(4)
      await world.run(minute)
      ann.kill()
      ann.disk.putBack(backup)
      await ann.start({ restored: true })
      await ann.use(() => {})
      await world.run(minute)
      await ann.start()
      await stale.start()
      await ann.add(16)
      for (const peer of [stale, pub]) {
        world.connect(ann, peer)
        await world.run(2 * minute)
      }
      return pub.storedCount()
    }
  },

  'counts each write once when restored is passed one start too late': {
    right: [1_111, 1_111],
    async play(world) {
      const { pub, backup } = await lostWrite(world, 10)
      const ann = await world.start('ann', { backup })
      await ann.add(100)
      await world.run(minute)
      await ann.start({ restored: true })
      await ann.add(1_000)
      await world.run(minute)
      world.connect(ann, pub)
      await world.run(2 * minute)
      return countsAt([ann, pub])
    }
  },

  'counts each write once when the disk fails once while a restored room takes a new author': {
    right: [],
    isSlow: true,
    async play(world) {
      const lost = await lostWrite(world, 4)
      const wrong = []
      for (let failing = 1; failing <= 12; failing += 1) {
        for (const crashMs of [200, 900, 5_000]) {
          const ann = await world.start('ann', { backup: lost.backup })
          const pub = await world.start('pub', { backup: lost.pub.disk.backup() })
          await ann.add(16)
          await world.run(minute)
          let writes = 0
          ann.disk.fails = () => (writes += 1) === failing
          world.connect(ann, pub)
          await world.run(crashMs)
          ann.disk.fails = () => false
          await ann.start()
          world.connect(ann, pub)
          await world.run(minute)
          const count = await pub.storedCount()
          if (count !== 21) wrong.push({ failing, crashMs, count })
          for (const host of [ann, pub]) host.kill()
        }
      }
      return wrong
    }
  },

  'gets its writes back when a server loses what it had acknowledged before a power loss': {
    right: [341, 341],
    async play(world) {
      const [ann, pub] = await pair(world)
      await ann.add(1)
      await pub.add(4)
      await world.run(second)
      const synced = pub.disk.backup()
      await ann.add(16)
      await pub.add(64)
      await world.run(second)
      pub.losePower()
      pub.disk.putBackOne('lunch', synced)
      await world.run(minute)
      await pub.start()
      await pub.add(256)
      world.connect(ann, pub)
      await world.run(minute)
      return countsAt([ann, pub])
    }
  },

  'compares all rooms again when restored comes with an index that is newer than its room': {
    right: 5,
    async play(world) {
      const [ann, pub] = await newerIndex(world)
      await pub.start({ restored: true })
      world.connect(ann, pub)
      await world.run(minute)
      return pub.storedCount()
    }
  },

  'compares all rooms again when the index is a copy, and newer than its room': {
    right: 5,
    async play(world) {
      const [ann, pub] = await newerIndex(world)
      pub.disk.putBackOne(indexName, pub.disk.backup(), { isNoticed: true })
      await pub.start()
      world.connect(ann, pub)
      await world.run(minute)
      return pub.storedCount()
    }
  },

  'wakes its peers when a load finds an older room than the index names': {
    right: 5,
    async play(world) {
      const [ann, pub] = await newerIndex(world)
      await pub.start()
      world.connect(ann, pub)
      await world.run(minute)
      await pub.use(() => {})
      await world.run(minute)
      return pub.storedCount()
    }
  },

  'counts each write once when one room is put back while its host runs': {
    right: 21,
    async play(world) {
      const [ann, pub] = await pair(world)
      await ann.add(1)
      await world.run(minute)
      const backup = ann.disk.backup()
      await ann.add(4)
      await world.run(minute)
      world.cut()
      ann.disk.putBackOne('lunch', backup)
      await ann.add(16)
      await world.run(second)
      world.connect(ann, pub)
      await world.run(second)
      return pub.storedCount()
    }
  },

  'finds its rooms again when the index is lost': {
    right: [5, 5],
    async play(world) {
      const [ann, pub] = [await world.start('ann'), await world.start('pub')]
      await ann.add(1)
      await pub.add(4)
      await world.run(minute)
      ann.kill()
      ann.disk.putBackOne(indexName, new Map())
      await ann.start()
      world.connect(ann, pub)
      await world.run(minute)
      return countsAt([ann, pub])
    }
  },

  'compares a room again at the start when its journal has another size than the index names': {
    right: 5,
    async play(world) {
      const [ann, pub] = await newerIndex(world, { host: 'pub', hasSizes: true })
      await pub.start()
      world.connect(ann, pub)
      await world.run(minute)
      return pub.storedCount()
    }
  },

  'converges when only the index cannot be written, and the host crashes after a write': {
    right: true,
    async play(world) {
      const [ann, pub] = await pair(world)
      await ann.add(1)
      await world.run(2 * minute)
      world.cut()
      ann.disk.fails = (name) => name === indexName
      await ann.add(4)
      await world.run(second)
      ann.kill()
      ann.disk.fails = () => false
      await ann.start()
      world.connect(ann, pub)
      await world.run(minute)
      return await ann.storedCount() === await pub.storedCount()
    }
  }
} satisfies Stories
