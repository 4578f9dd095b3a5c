/**
 * Tests what a store does some time after its start, in rooms that are loaded only for seconds.
 */
import test from 'tape'
import { ClassicLevel } from 'classic-level'
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { Store } from '../../../index.js'
import { budget } from '../../../addons/entries/kinds.js'
import { createRooms, journalsInLevel } from '../../../addons/entries/rooms.js'
import { slow } from '../../support/slow.js'
import { codeOf } from '../../support/thrown.js'
import { flavours, hostOf, rest } from './loads/flavours.js'
import { hour, minute, second, World } from './world.js'
import { scratchFolder } from '../../support/scratch.js'

const day = 24 * hour

for (const flavour of flavours) {
  test(`removes a deleted value from both disks when a ${flavour} room is put away`, async (t) => {
    const world = new World()
    const [ann, pub] = [await world.start(hostOf(flavour, 'ann')), await world.start(hostOf(flavour, 'pub'))]
    const held = (): boolean[] => [ann, pub].map(({ disk }) => disk.contains('secret'))
    world.connect(ann, pub)
    await ann.use((store) => store.register('note').write('secret'))
    await rest(world)
    t.deepEqual(held(), [true, true])
    await ann.use((store) => store.delete({ kind: 'register', name: 'note' }))
    await rest(world)
    t.deepEqual(held(), [false, false])
  })

  test(`removes an expired value from the disk at the next load of a ${flavour} room`, async (t) => {
    const world = new World()
    const ann = await world.start(hostOf(flavour, 'ann'))
    await ann.use((store) => store.register('note').write('secret', { expire: store.now() + minute }))
    await world.run(day)
    t.ok(ann.disk.contains('secret'))
    await ann.use(() => {})
    await rest(world)
    t.notOk(ann.disk.contains('secret'))
  })

  test(`keeps an expiring value of a ${flavour} room when the host starts with a wrong clock`, async (t) => {
    const world = new World()
    const ann = await world.start(hostOf(flavour, 'ann'))
    await ann.use((store) => store.counter('n').increment(5, { expire: store.now() + day }))
    await world.run(hour)
    ann.options.aheadMs = 10 * day
    await ann.start()
    for (let loads = 0; loads < 3; loads += 1) {
      t.equal(await ann.use((store) => store.counter('n').value), 0)
      await rest(world)
    }
    ann.options.aheadMs = 0
    t.equal(await ann.use((store) => store.counter('n').value), 5)
  })

  test(`keeps an expiring value of a closed ${flavour} room when the clock jumps ahead, and back`, async (t) => {
    const world = new World()
    const ann = await world.start(hostOf(flavour, 'ann'))
    await ann.use((store) => store.counter('n').increment(5, { expire: store.now() + day }))
    await world.run(hour)
    ann.options.aheadMs = 10 * day
    t.equal(await ann.use((store) => store.counter('n').value), 0)
    await rest(world)
    ann.options.aheadMs = 0
    t.equal(await ann.use((store) => store.counter('n').value), 5)
  })

  test(`drops expired values of a ${flavour} room when no process lives for a minute`, async (t) => {
    const world = new World()
    const ann = await world.start(hostOf(flavour, 'ann'))
    await ann.use((store) => store.register('note').write('secret', { expire: store.now() + minute }))
    for (let starts = 0; starts < 2; starts += 1) {
      await world.wait(ann.rooms.close())
      await world.run(day)
      await ann.start()
      await ann.use(() => {})
      await rest(world)
    }
    t.notOk(ann.disk.contains('secret'))
  })
}

test('rewrites a register in a closed room when the clock was ahead at the write, and has been corrected', async (t) => {
  const world = new World()
  const [ann, pub] = [await world.start({ ...hostOf('plain', 'ann'), aheadMs: day }), await world.start(hostOf('plain', 'pub'))]
  await ann.use((store) => store.register('title').write('lunch'))
  await rest(world)
  ann.options.aheadMs = 0
  world.connect(ann, pub)
  await world.run(minute)
  t.equal(await pub.stored((store) => store.register('title').value), 'lunch')
})

test('reports once that history fills a room when the room is loaded again', async (t) => {
  const world = new World()
  const ann = await world.start({ ...hostOf('plain', 'ann'), options: () => ({ limits: { cellsMax: 200 } }) })
  const alarms: string[] = []
  ann.rooms.on('filling', ({ limit }) => void alarms.push(limit))
  await ann.use((store) => {
    for (let i = 0; i < 80; i += 1) {
      store.counter(`n${i}`).increment()
      store.delete({ kind: 'counter', name: `n${i}` })
    }
  })
  for (let loads = 0; loads < 3; loads += 1) {
    await rest(world)
    await ann.use(() => {})
  }
  t.deepEqual([alarms, ann.disk.loads.length], [['cellsMax'], 4])
})

test('rejects with ERR_OPTION and frees the journal when a room has budgets, or expects all', async (t) => {
  for (const options of [{ kinds: [budget] }, { expect: 'all' }]) {
    const ann = await new World().start({ host: 'ann', options: () => options as object })
    t.equal(await ann.open().catch(codeOf), 'ERR_OPTION')
    t.deepEqual(ann.disk.loaded, [])
  }
})

test('rests between connects when a peer may read only some names of a room', async (t) => {
  const world = new World()
  const authorize = (): { read: (change: { name: string }) => boolean } => ({ read: ({ name }) => name === 'n' })
  const ann = await world.start(hostOf('plain', 'ann'))
  const pub = await world.start({ ...hostOf('plain', 'pub'), options: () => ({ authorize }) })
  await ann.add(1)
  world.connect(ann, pub)
  for (const amount of [10, 100]) {
    await pub.use((store) => ['n', 'hidden'].map((name) => store.counter(name).increment(amount)))
    await world.run(second / 2)
  }
  await world.run(minute)
  const loads = pub.disk.loads.length
  await world.run(hour)
  t.deepEqual([await ann.storedCount(), pub.disk.loads.length - loads, ann.rooms.pending()], [111, 0, []])
})

test('removes a deleted value from the files of Level when its room is put away', async (t) => {
  const folder = scratchFolder()
  const isStoredAfter = async (act: (store: Store) => unknown): Promise<boolean> => {
    const db = new ClassicLevel(folder, { compression: false })
    const rooms = await createRooms({ host: 'ann', journal: journalsInLevel(db) })
    act(await rooms.open('lunch'))
    await rooms.close()
    await db.close()
    return readdirSync(folder).some((file) => readFileSync(join(folder, file)).includes('secret'))
  }
  t.ok(await isStoredAfter((store) => store.register('note').write('secret')))
  t.notOk(await isStoredAfter((store) => store.delete({ kind: 'register', name: 'note' })))
})

test('keeps the file of a small room small when each load replaces its value', slow, async (t) => {
  const folder = scratchFolder()
  const rooms = await createRooms({ host: 'ann', journal: folder })
  for (let loads = 0; loads < 30; loads += 1) {
    const store = await rooms.open('lunch')
    store.register('menu').write(`${loads}`.padEnd(2_000, '.'))
    await store.close()
    rooms.review('lunch')
  }
  t.equal(rooms.statistics().loads, 30)
  await rooms.close()
  const { size } = statSync(join(folder, 'rooms', 'room-lunch.journal'))
  t.ok(size < 24_000, `${size} bytes`)
})
