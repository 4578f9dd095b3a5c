/**
 * Stories of a removal, which works from the call on. Eve stays connected, and must never read the door code.
 */
import assert from 'node:assert/strict'
import { ignore } from '../../../../lib/base/pull.js'
import type { SimTab } from '../world/profile.js'
import type { Story, World } from '../world/world.js'

type Call = 'move' | 'renew'
type Family = { ann: SimTab; eve: SimTab; id: string; link: string; call: Call }

/** Makes a story of `move`, and one of `renew`. `play` resolves with the owner's tab that is left. */
function removal(when: string, play: (world: World, family: Family) => Promise<SimTab>, items = ['code', 'milk']) {
  const storyOf = (call: Call): Story => async (world) => {
    const family = await world.family()
    const eve = await world.member('eve', family.link)
    await eve.groups.open(family.id)
    const ann = await play(world, { ...family, eve, call })
    ann.profile.setOnline(true)
    await world.sleep(15_000)
    assert.deepEqual([eve.row(family.id).state, await eve.items(family.id)], ['gone', ['milk']])
    const { id = '', link = '' } = ann.groups.list.value.at(-1) ?? {}
    assert.deepEqual(await (await world.member('bob', link)).items(id), items)
  }
  return {
    [`keeps later writes from the removed member when a move ${when}`]: storyOf('move'),
    [`keeps later writes from the removed member when a renewal ${when}`]: storyOf('renew')
  }
}

async function callOffline(world: World, { ann, id, call }: Pick<Family, 'ann' | 'id' | 'call'>): Promise<void> {
  ann.profile.setOnline(false)
  await world.sleep(1_000)
  await assert.rejects(ann.groups[call](id, { timeoutMs: 1_000 }), { code: 'ERR_TIMEOUT', message: /work continues/ })
}

/** Lets a tab's catalog take longer than its rooms and the pub, as IndexedDB may. */
function slowDown(tab: SimTab, step: 'read' | 'write'): void {
  const [read, write] = [tab.read.bind(tab), tab.write.bind(tab)]
  if (step === 'read') tab.read = () => tab.thread.sleep(300).then(read)
  else tab.write = (version, text) => tab.thread.sleep(300).then(() => write(version, text))
}

export const removalStories = {
  ...removal('is called offline', async (world, family) => {
    await callOffline(world, family)
    await family.ann.add(family.id, 'code')
    return family.ann
  }),

  ...removal('waits through a crash', async (world, family) => {
    const { ann, id } = family
    await callOffline(world, family)
    await ann.add(id, 'code')
    ann.crash()
    const next = await ann.profile.tab()
    await next.add(id, 'later')
    return next
  }, ['code', 'later', 'milk']),

  ...removal('is called in a window that is closed before the pub is back', async (world, family) => {
    const { ann, id } = family
    const window = await ann.profile.window()
    await callOffline(world, { ...family, ann: window })
    await ann.add(id, 'code')
    window.crash()
    // The link between the windows ends by its timeout.
    await world.sleep(60_000)
    return ann
  }),

  ...removal('is followed by a write in the same turn', async (_, { ann, id, call }) => {
    const store = await ann.groups.open(id)
    await ann.groups.ready(id)
    slowDown(ann, 'write')
    const calling = ann.groups[call](id)
    store.counter('code').increment()
    await calling
    return ann
  }),

  ...removal('is followed by a write to a group that was closed', async (world, { ann, id, call }) => {
    await world.sleep(120_000)
    slowDown(ann, 'write')
    await Promise.all([ann.groups[call](id), ann.add(id, 'code')])
    return ann
  }),

  ...removal('is followed by a write that a second window could pass on', async (world, { ann, id, call }) => {
    const window = await ann.profile.window()
    const [store] = await Promise.all([ann.groups.open(id), window.groups.open(id)])
    await world.sleep(5_000)
    slowDown(window, 'read')
    ann.profile.isOnline = false
    ann.cut()
    ann.groups[call](id).catch(ignore)
    store.counter('code').increment()
    await world.sleep(2_000)
    return ann
  }),

  ...removal('is followed by a crash as soon as a write is on the disk', async (_, { ann, id, call }) => {
    const store = await ann.groups.open(id)
    slowDown(ann, 'write')
    ann.groups[call](id).catch(ignore)
    store.counter('code').increment()
    await store.settled({ disk: true })
    ann.crash()
    return ann.profile.tab()
  }),

  ...removal('is followed by a close in the same turn', async (_, { ann, id, call }) => {
    slowDown(ann, 'write')
    ann.groups[call](id).catch(ignore)
    await ann.groups.close()
    ann.crash()
    ann.profile.setOnline(false)
    const next = await ann.profile.tab()
    await next.add(id, 'code')
    return next
  }),

  ...removal('is refused until the owner has a new token', async (world, family) => {
    const { ann, id, link } = family
    await callOffline(world, family)
    await ann.add(id, 'code')
    await world.pub.withdrawToken('ann')
    ann.profile.setOnline(true)
    await world.sleep(25_000)
    assert.deepEqual([ann.row(id).link, ann.row(id).error?.cause, ann.errors.length], [link, 'token', 1])
    assert.match(ann.errors.join(), /ERR_RIGHT.*old one still works.*copy/)
    assert.deepEqual(await ann.items(await ann.groups.copy(id)), ['code', 'milk'])
    await ann.groups.leave(ann.groups.list.value.at(-1)?.id ?? '', { discard: true })
    return ann.profile.tab({ token: await world.pub.issueToken('ann') })
  }),

  ...removal('is called at a device that knows its token to be replaced', async (world, family) => {
    const { ann, id } = family
    const token = await world.pub.issueToken('ann')
    ann.cut()
    await world.sleep(5_000)
    assert.equal(ann.row(id).isOwner, false)
    await callOffline(world, family)
    await ann.add(id, 'code')
    ann.profile.setOnline(true)
    await world.sleep(25_000)
    return ann.profile.tab({ token })
  }),

  async 'tells the caller of a used quota, and removes the member when it is raised'(world) {
    const { ann, id, link } = await world.family()
    const eve = await world.member('eve', link)
    await world.pub.setQuota('ann', { dailyMax: 1 })
    await assert.rejects(ann.groups.renew(id), { code: 'ERR_FULL', cause: 'daily', message: /keeps trying.*dailyMax/ })
    await ann.add(id, 'code')
    await world.sleep(1_000)
    await world.pub.setQuota('ann', { dailyMax: 2 })
    await world.sleep(15_000)
    assert.deepEqual([eve.row(id).state, await eve.items(id)], ['gone', ['milk']])
    assert.deepEqual(await ann.savedItems(ann.groups.list.value.at(-1)?.id ?? ''), ['code', 'milk'])
  },

  ...removal('replaces a call of the other kind that the pub refuses', async (world, { ann, id, call }) => {
    await world.pub.withdrawToken('ann')
    await assert.rejects(ann.groups[call === 'move' ? 'renew' : 'move'](id), { cause: 'token' })
    await ann.add(id, 'code')
    await assert.rejects(ann.groups[call](id), { cause: 'token' })
    return ann.profile.tab({ token: await world.pub.issueToken('ann') })
  }),

  async 'removes a member by a move when the pub refuses a renewal for its quota'(world) {
    const { ann, id, link } = await world.family()
    const eve = await world.member('eve', link)
    await world.pub.setQuota('ann', { dailyMax: 1 })
    await assert.rejects(ann.groups.renew(id), { cause: 'daily' })
    await ann.add(id, 'code')
    const bob = await world.member('bob', await ann.groups.move(id))
    assert.deepEqual([eve.row(id).state, await eve.items(id), await bob.items(id)], ['gone', ['milk'], ['code', 'milk']])
  },

  async 'does not repeat a refused renewal while the move that replaces it is being stored'(world) {
    const { ann, id } = await world.family()
    await world.pub.setQuota('ann', { dailyMax: 1 })
    await assert.rejects(ann.groups.renew(id), { cause: 'daily' })
    await world.pub.setQuota('ann', { dailyMax: 2 })
    const write = ann.write.bind(ann)
    ann.write = (version, text) => {
      ann.write = write
      return world.sleep(15_000).then(() => write(version, text))
    }
    const bob = await world.member('bob', await ann.groups.move(id))
    assert.deepEqual(await bob.items(id), ['milk'])
  },

  async 'keeps later writes from the first link when a group moves before its admission'(world) {
    const profile = await world.person('ann')
    profile.setOnline(false)
    const ann = await profile.tab()
    const id = await ann.groups.create()
    const eve = await (await world.person('eve')).tab()
    await eve.groups.join(ann.row(id).link)
    await callOffline(world, { ann, id, call: 'move' })
    await ann.add(id, 'code')
    profile.setOnline(true)
    assert.deepEqual(await ann.savedItems(id), ['code'])
    await world.sleep(31_000)
    assert.deepEqual([eve.row(id).state, await eve.items(id), ann.errors], ['gone', [], []])
  },

  async 'reports the refusal, and syncs again, when a member who is not the owner has called move offline'(world) {
    const { ann, id, link } = await world.family()
    const bob = await world.member('bob', link)
    await callOffline(world, { ann: bob, id, call: 'move' })
    await bob.add(id, 'tea')
    bob.profile.setOnline(true)
    await bob.groups.ready(id)
    await world.sleep(1_000)
    assert.deepEqual([bob.row(id).link, await ann.savedItems(id)], [link, ['milk', 'tea']])
    assert.match(bob.errors.join(), /ERR_RIGHT.*old link still works.*owner/)
  },

  async 'has given up the move of a member who is not the owner when the call rejects, also on a slow disk'(world) {
    const { ann, id, link } = await world.family()
    const bob = await world.member('bob', link)
    const write = bob.write.bind(bob)
    bob.write = async (version, text) => {
      // Anything that happens during the write may wake the call.
      bob.groups.open(id).then((store) => store.counter('likes').increment(), ignore)
      await world.sleep(200)
      return write(version, text)
    }
    for (const call of ['move', 'renew'] as const) {
      await assert.rejects(bob.groups[call](id), { code: 'ERR_RIGHT' })
      assert.equal(bob.row(id).isMoving, false)
    }
    assert.deepEqual(await ann.savedItems(id), ['milk'])
  }
} satisfies Record<string, Story>
