/**
 * Stories of tabs, windows and logouts.
 */
import assert from 'node:assert/strict'
import { createSecret, openGroup } from '../../../../addons/entries/private.js'
import { createRooms } from '../../../../addons/entries/rooms.js'
import type { Profile, SimTab } from '../world/profile.js'
import { Storage } from '../world/storage.js'
import { slowStories, type Story, type World } from '../world/world.js'

export function assertErased({ rooms, catalog, receipts }: Profile): void {
  assert.deepEqual([...receipts.keys()], [])
  assert.deepEqual([rooms, catalog.text?.includes('secret1-')], [[], false])
}

/** Opens a second window, whose item `tea` reaches only its own journal. The device stays offline. */
export async function strandTea(first: SimTab, id: string, stop: 'freeze' | 'crash'): Promise<SimTab> {
  first.profile.setOnline(false)
  const second = await first.profile.window()
  first.thread.state = 'frozen'
  await second.add(id, 'tea')
  second[stop]()
  first.wake()
  return second
}

async function logOutBeside(world: World, stop: 'freeze' | 'crash'): Promise<void> {
  const { ann, id, link } = await world.family()
  const second = await strandTea(ann, id, stop)
  await assert.rejects(ann.groups.erase(), { code: 'ERR_UNSENT' })
  const store = await ann.groups.open(id)
  ann.profile.setOnline(true)
  await world.sleep(3_000)
  store.counter('last').increment()
  const erasing = ann.groups.erase()
  assert.throws(() => store.counter('late').increment(), { code: 'ERR_LOCKED' })
  await erasing
  second.wake()
  await world.sleep(5_000)
  assertErased(ann.profile)
  if (stop === 'freeze') await assert.rejects(second.groups.create(), { code: 'ERR_CLOSED' })
  assert.deepEqual(await (await world.member('bob', link)).items(id), ['last', 'milk', 'tea'])
}

export const tabStories = {
  "sends a closed tab's write before a logout": (world) => logOutBeside(world, 'crash'),
  "sends a frozen tab's write before a logout": (world) => logOutBeside(world, 'freeze'),

  async 'follows an invitation within two seconds when the first tab is frozen'(world) {
    const { id, link } = await world.family()
    const first = await (await world.person('bob')).tab()
    first.freeze()
    const startAt = world.clock.now()
    const second = await first.profile.tab()
    await second.add(await second.groups.join(link), 'tea')
    assert.ok(world.clock.now() - startAt < 2_000)
    second.freeze()
    first.wake()
    assert.deepEqual([await first.savedItems(id), first.profile.storages.length], [['milk', 'tea'], 1])
  },

  async 'keeps two windows live offline, and counts neither as a peer that has saved'(world) {
    const { ann, id } = await world.family()
    ann.profile.setOnline(false)
    const second = await ann.profile.window()
    const stores = [await ann.groups.open(id), await second.groups.open(id)]
    for (const store of stores) store.counter('milk').increment()
    await world.sleep(500)
    for (const store of stores) {
      assert.deepEqual([store.counter('milk').value, store.coherent], [3, false])
      await assert.rejects(store.settled({ peers: 1, timeoutMs: 5_000 }), { code: 'ERR_TIMEOUT' })
    }
    assert.equal(second.row(id).state, 'waiting')
  },

  async "is not saved before a closed window's write is at the pub"(world) {
    const { ann, id } = await world.family()
    await strandTea(ann, id, 'freeze')
    ann.crash()
    ann.profile.setOnline(true)
    assert.deepEqual(await (await ann.profile.tab()).savedItems(id), ['milk', 'tea'])
  },

  ...slowStories({
    async 'adds no authors in a hundred reloads after a move'(world) {
      const { ann, id } = await world.family()
      await ann.groups.move(id)
      const authors = new Set<string>()
      let tab = ann
      for (let i = 0; i < 100; i += 1) {
        tab.crash()
        tab = await ann.profile.window()
        await tab.use(id, (store) => store.on('change', ({ author }) => authors.add(author)).counter('milk').increment())
      }
      assert.deepEqual([(await tab.savedItems(id)).length, authors.size], [101, 1])
    },

    async 'sends few messages between six windows, and keeps four journals when they close'(world) {
      const { ann, ann: { profile }, id } = await world.family()
      const windows = await Promise.all([1, 2, 3, 4, 5].map(() => profile.window()))
      for (const tab of windows) await tab.add(id, 'tea')
      await world.sleep(10_000)
      profile.deliveries = 0
      await ann.add(id, 'tea')
      await world.sleep(500)
      assert.ok(profile.deliveries < 400, `${profile.deliveries} messages`)
      for (const tab of windows) await tab.groups.close()
      await world.sleep(10_000)
      assert.deepEqual([(await ann.savedItems(id)).length, profile.rooms.length], [7, 4])
    }
  }),

  async 'leaves a group offline only with discard, and keeps the others'(world) {
    const { ann, id, link } = await world.family()
    const second = await ann.profile.window()
    ann.profile.setOnline(false)
    const other = await second.groups.create()
    await second.add(other, 'unsent')
    await ann.groups.leave(id, { discard: true })
    await assert.rejects(ann.groups.leave(other), { code: 'ERR_UNSENT' })
    assert.deepEqual([await second.items(other), ann.profile.rooms], [['unsent'], [other, other]])
    await ann.groups.leave(other, { discard: true })
    assertErased(ann.profile)
    ann.profile.setOnline(true)
    assert.deepEqual(await second.savedItems(await second.groups.join(link)), ['milk'])
  },

  async 'takes over offline what createRooms has stored, and erases it only with discard'(world) {
    const [profile, secret, storage] = [await world.person('ann'), await createSecret(), new Storage()]
    const [group, journal] = [await openGroup(secret), storage.journalsOf(world.thread)]
    const rooms = await createRooms({ host: 'ann-0', journal, time: world.thread, options: () => ({ group }) })
    const store = await rooms.open(group.room)
    store.counter('milk').increment()
    await rooms.close()
    profile.storages.push(storage)
    profile.setOnline(false)
    const ann = await profile.tab()
    await assert.rejects(ann.groups.erase(), { code: 'ERR_UNSENT', message: /no group/ })
    assert.deepEqual(await ann.items(await ann.groups.join(secret)), ['milk'])
    await assert.rejects(ann.groups.erase(), { code: 'ERR_UNSENT' })
    await ann.groups.erase({ discard: true })
    assertErased(profile)
  }
} satisfies Record<string, Story>
