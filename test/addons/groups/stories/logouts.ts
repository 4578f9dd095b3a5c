/**
 * Stories of a logout on a device that has the last copy of a group. Each follows its error's advice.
 */
import assert from 'node:assert/strict'
import { replicate } from '../../../../addons/entries/stream.js'
import { ignore } from '../../../../lib/base/pull.js'
import { createSecret, openGroup, pubOptions } from '../../../../addons/entries/private.js'
import { createRooms } from '../../../../addons/entries/rooms.js'
import { byHand, forge } from '../world/by-hand.js'
import { Profile, type SimTab } from '../world/profile.js'
import { Storage } from '../world/storage.js'
import type { Story, World } from '../world/world.js'

async function withBob(world: World) {
  const { ann, id, link } = await world.family()
  const bob = await (await world.person('bob')).tab()
  await bob.groups.ready(await bob.groups.join(link))
  return { ann, bob, id, link }
}

/** Both calls must refuse, in words without an id or an option. */
async function assertKept({ groups }: SimTab, id: string, situation: RegExp): Promise<void> {
  for (const remove of [() => groups.erase(), () => groups.leave(id)]) {
    await assert.rejects(remove(), (error: Error & { code: string }) => {
      assert.equal(error.code, 'ERR_UNSENT')
      assert.match(error.message, situation)
      assert.doesNotMatch(error.message, /group1-|discard|pub/)
      return true
    })
  }
}

/** Saves a group's data in a copy, and logs out. Resolves with what a newcomer finds in the copy. */
async function copyAndLogOut(world: World, tab: SimTab, id: string): Promise<string[]> {
  const fresh = await tab.groups.copy(id)
  const { link } = tab.row(fresh)
  await tab.groups.leave(id, { discard: true })
  await tab.groups.erase()
  return (await world.member('dan', link)).items(fresh)
}

export const logoutStories = {
  async 'logs out at once when the pub has all, also after a write that is on its way'(world) {
    const { ann, bob, id } = await withBob(world)
    await bob.groups.create()
    await bob.add(id, 'tea')
    await bob.groups.erase({ timeoutMs: 1_000 })
    await world.sleep(500)
    assert.deepEqual(await ann.items(id), ['milk', 'tea'])
  },

  async 'refuses a logout while the pub is dead, and so brings the group to the next pub'(world) {
    const { ann: { profile }, id, link } = await world.family()
    const ann = await profile.tab()
    await ann.groups.ready(id)
    profile.setOnline(false)
    await world.sleep(60_000)
    await assertKept(ann, id, /removed\. The server does not answer/)
    await ann.add(id, 'tea')
    await assertKept(ann, id, /not confirmed.*does not answer/)
    await world.losePub()
    profile.setOnline(true)
    await world.sleep(100)
    await ann.groups.erase()
    assert.deepEqual(await (await world.member('bob', link)).items(id), ['milk', 'tea'])
  },

  async 'refuses a logout when the pub has just died, and the connection still seems open'(world) {
    const { bob, id } = await withBob(world)
    world.thread.state = 'frozen'
    assert.equal(bob.row(id).state, 'saved')
    await assert.rejects(bob.groups.erase({ timeoutMs: 2_000 }), { code: 'ERR_UNSENT', message: /does not answer/ })
  },

  async 'needs an answer for a logout also from a pub that takes no requests'(world) {
    const { thread: time, clock, random } = world
    const secret = await createSecret()
    const { ticket } = await openGroup(secret)
    const journal = new Storage().journalsOf(time)
    const rooms = await createRooms({ host: 'pub', journal, time, now: clock.date, random, options: () => pubOptions(ticket) })
    world.serve = (carrier) => replicate(rooms, carrier, { allow: true, onEnd: ignore })
    const bob = await new Profile(world, 'bob', {}).tab()
    const id = await bob.groups.join(secret)
    await bob.add(id, 'tea')
    await bob.groups.ready(id)
    time.state = 'frozen'
    await assert.rejects(bob.groups.erase({ timeoutMs: 2_000 }), { code: 'ERR_UNSENT', message: /does not answer/ })
    time.wake()
    await bob.groups.erase({ timeoutMs: 2_000 })
  },

  async "refuses a logout after the operator's deletion, and after the owner's end"(world) {
    const { ann, bob, id, link } = await withBob(world)
    const cem = await world.member('cem', link)
    const other = await ann.groups.create()
    await ann.add(other, 'rope')
    await ann.groups.ready(other)
    await ann.groups.end(other)
    await assert.rejects(ann.groups.leave(other), /was ended/)
    await ann.groups.leave(other, { discard: true })
    await world.pub.deleteRoom(id)
    await world.sleep(1_000)
    for (const { groups } of [ann, cem]) await assert.rejects(groups.erase(), { code: 'ERR_UNSENT' })
    await assertKept(bob, id, /was ended/)
    assert.deepEqual(await copyAndLogOut(world, bob, id), ['milk'])
  },

  async "refuses a logout when the member was offline from the pub's loss until a later move"(world) {
    const { ann, bob, id } = await withBob(world)
    const backup = world.backUp()
    ann.profile.setOnline(false)
    await bob.add(id, 'tea')
    await bob.groups.ready(id)
    bob.profile.setOnline(false)
    await world.losePub(backup)
    ann.profile.setOnline(true)
    const next = await ann.groups.move(id)
    bob.profile.setOnline(true)
    await world.sleep(2_000)
    await assertKept(bob, id, /has moved/)
    await bob.groups.join(next)
    await bob.groups.erase()
    assert.deepEqual(await (await world.member('dan', next)).items(id), ['milk', 'tea'])
  },

  async "refuses a logout when a move's only link is on a lost phone"(world) {
    const { ann, bob, id } = await withBob(world)
    await ann.groups.move(id)
    ann.crash()
    await world.sleep(1_000)
    await assertKept(bob, id, /has moved/)
    assert.deepEqual(await copyAndLogOut(world, bob, id), ['milk'])
  },

  async 'refuses a logout when a plain move has closed a revived room without fetching it'(world) {
    const { ann, bob, id, link } = await withBob(world)
    ann.crash()
    await bob.add(id, 'tea')
    await bob.groups.ready(id)
    const { ticket } = await forge(link)
    await byHand(world, 'ann', async (requests) => {
      await requests.replace(id, ticket, 'move')
      await requests.release(id)
    })
    await world.sleep(1_000)
    await assertKept(bob, id, /has moved/)
    assert.deepEqual(await copyAndLogOut(world, bob, id), ['milk', 'tea'])
  },

  async 'names the situation of each group when several hold up a logout'(world) {
    await world.startPub({ quota: { bytesMax: 20_000, roomsMax: 2 } })
    const { ann: { profile }, id } = await world.family()
    const ann = await profile.tab()
    ann.groups.on('filling', ignore)
    await ann.groups.renew(id)
    const [full, waiting] = [await ann.groups.create(), await ann.groups.create()]
    for (const name of ['a', 'b']) await ann.use(full, (store) => store.register(name).write('x'.repeat(15_000)))
    await ann.add(waiting, 'tea')
    await world.sleep(3_000)
    await assertKept(ann, full, /is full/)
    await assert.rejects(ann.groups.erase(), /is full.*does not have a group.*was renewed/)
    await ann.groups.erase({ discard: true })
  },

  async 'leaves a group without data when the device is offline'(world) {
    const profile = new Profile(world, 'ann', {})
    profile.setOnline(false)
    const { groups } = await profile.tab()
    await groups.leave(await groups.create())
  }
} satisfies Record<string, Story>
