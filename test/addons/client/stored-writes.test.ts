/**
 * Tests that the option `keep` stores each change of a write, and that it writes no more for that
 * when many writes wait.
 */
import test from 'tape'
import { mayEdit } from './edit-stories.js'
import type { Storage } from './storage.js'
import { World, type Page } from './world.js'

const note = 'x'.repeat(1_000)

function offlinePage(world: World, storage: Storage): Page {
  return world.page({ storage, route: () => undefined })
}

/** Returns the characters that the storage holds. */
function lengthOf({ records }: Storage): number {
  return [...records.values()].join('').length
}

test('stores each offline note a few times at most, until the server has confirmed them all', async (t) => {
  const world = new World()
  const [server, storage] = [world.server('a'), world.storage()]
  const page = offlinePage(world, storage)
  for (let i = 0; i < 1_000; i += 1) {
    page.client.register(`note/${i}`).write(note)
    await world.run(10)
  }
  t.ok(storage.written < 2_000_000, `${storage.written} characters offline`)
  page.crash()
  world.page({ storage })
  await world.run(10_000)
  t.ok(storage.written < 10_000_000, `${storage.written} characters in all`)
  const sent = Array.from({ length: 1_000 }, (_, i) => server.node.store.register(`note/${i}`).value)
  t.deepEqual([sent.every((value) => value === note), storage.size], [true, 0])
})

for (const fails of ['put', 'always'] as const) {
  const when = fails === 'put' ? 'the quota is full' : 'the disk fails'

  test(`tries to store each offline note a few times at most while ${when}, and stores all afterwards`, async (t) => {
    const world = new World()
    const storage = Object.assign(world.storage(), { fails })
    const page = offlinePage(world, storage)
    const write = async (from: number, to: number): Promise<void> => {
      for (let i = from; i < to; i += 1) {
        page.client.register(`note/${i}`).write(note)
        await world.run(20)
      }
    }
    await write(0, 400)
    t.ok(storage.written < 400 * 12 * note.length, `${storage.written} characters`)
    Object.assign(storage, { fails: 'never' })
    await write(400, 450)
    t.deepEqual([storage.writes.flat().length, page.told('error')], [450, ['error ERR_DISK']])
  })

  test(`stores all notes at the user's next write, after a time in which ${when}`, async (t) => {
    const world = new World()
    const storage = Object.assign(world.storage(), { fails })
    const page = offlinePage(world, storage)
    for (let i = 0; i < 100; i += 1) page.client.register(`note/${i}`).write(note)
    await world.run(1_100)
    Object.assign(storage, { fails: 'never' })
    await world.run(1_100)
    page.client.register('note/last').write(note)
    await world.run(20)
    t.equal(storage.writes.flat().length, 101)
  })

  test(`does not repeat a failed save without a reason while ${when}`, async (t) => {
    const world = new World()
    const storage = Object.assign(world.storage(), { fails })
    const page = offlinePage(world, storage)
    await world.run(100)
    page.isOffline = true
    page.dispatch('offline')
    for (let i = 0; i < 2; i += 1) {
      page.client.register(`note/${i}`).write(note)
      await world.run(0)
    }
    await world.run(1_000)
    t.ok(storage.written < 10 * note.length, `${storage.written} characters`)
  })

  test(`stores its writes when it connects or is left, after a time in which ${when}`, async (t) => {
    for (const isLeft of [false, true]) {
      const world = new World()
      const [server, storage] = [world.server('a'), world.storage()]
      const page = offlinePage(world, storage)
      for (let i = 0; i < 100; i += 1) {
        if (i === 98) storage.fails = fails
        page.client.counter('x').increment()
        await world.run(20)
      }
      storage.fails = 'never'
      page.options.route = () => server
      if (isLeft) await page.hide('gone').then(() => world.page({ storage }))
      else page.client.reconnect()
      await world.run(3_000)
      t.deepEqual([server.counter('x'), storage.size], [100, 0])
    }
  })
}

test('does not store the earlier notes again when each page adds one', async (t) => {
  const world = new World()
  const storage = world.storage()
  for (let i = 0; i < 40; i += 1) {
    const page = offlinePage(world, storage)
    page.client.register(`note/${i}`).write(note)
    await world.run(100)
    await page.hide(i % 2 === 0 ? 'gone' : 'frozen')
  }
  await world.run(100)
  t.ok(storage.written < 40 * 5 * note.length, `${storage.written} characters`)
  t.deepEqual(storage.writes.map(({ length }) => length), [40])
})

test('holds no more after 300 offline versions of a draft than a few of them take', async (t) => {
  const world = new World()
  const [server, storage] = [world.server('a'), world.storage()]
  const page = offlinePage(world, storage)
  let longest = 0
  for (let i = 0; i < 300; i += 1) {
    page.client.register('draft').write(note + i)
    await world.run(10)
    longest = Math.max(longest, lengthOf(storage))
  }
  // A write remembers 16 of those that it has replaced.
  t.ok(longest < 3 * 17 * note.length, `${longest} characters`)
  await world.run(100)
  page.crash()
  world.page({ storage })
  await world.run(500)
  t.equal(server.node.store.register('draft').value, `${note}299`)
})

const mishaps: Record<string, (storage: Storage, write: () => Promise<void>) => unknown> = {
  "the site's data was cleared": (storage) => storage.clear(),
  "the site's data was cleared without an event": (storage) => {
    storage.records.clear()
    storage.disconnect()
  },
  'the quota was full for a while': async (storage, write) => {
    storage.fails = 'put'
    await write()
    storage.fails = 'never'
  },
  'the disk has failed for a while': async (storage, write) => {
    storage.fails = 'always'
    await write()
    storage.fails = 'never'
  }
}

for (const [when, happen] of Object.entries(mishaps)) {
  test(`stores all writes again with the next one when ${when}`, async (t) => {
    const world = new World()
    const [server, storage] = [world.server('a'), world.storage()]
    const page = offlinePage(world, storage)
    let count = 0
    const write = (): Promise<void> => {
      count = page.client.counter('x').increment().value
      return world.run(100)
    }
    for (let i = 0; i < 10; i += 1) await write()
    await happen(storage, write)
    await write()
    page.crash()
    world.page({ storage })
    await world.run(500)
    t.equal(server.counter('x'), count)
  })
}

test('counts each write once when the browser commits a save, but reports a failure', async (t) => {
  const world = new World()
  const [server, storage] = [world.server('a'), world.storage()]
  const page = offlinePage(world, storage)
  for (let i = 1; i <= 10; i += 1) {
    storage.isNextEndLost = i === 10
    page.client.counter('x').increment()
    await world.run(100)
  }
  page.options.route = () => server
  page.client.reconnect()
  await world.run(500)
  page.crash()
  world.page({ storage })
  await world.run(500)
  t.deepEqual([server.counter('x'), page.told('error')], [10, ['error ERR_DISK']])
})

test('keeps the order of writes when two tabs compete for those of a page and of its successor', async (t) => {
  for (let seed = 1; seed <= 10; seed += 1) {
    const world = new World(seed)
    const [server, storage] = [world.server('a', mayEdit), world.storage()]
    for (const action of ['add', 'delete'] as const) {
      const page = offlinePage(world, storage)
      page.client.set('cart')[action]('tea')
      page.client.counter('x').increment()
      await world.run(100)
      page.crash()
    }
    for (let i = 0; i < 2; i += 1) world.page({ storage })
    await world.run(3_000)
    t.deepEqual([server.node.store.set('cart').values(), server.counter('x'), storage.size], [[], 2, 0], `seed ${seed}`)
  }
})
