/**
 * Stories of a lost pub or a lost device. Each follows the advice of its errors to the end.
 */
import assert from 'node:assert/strict'
import { ignore } from '../../../../lib/base/pull.js'
import { distinct } from '../../../../addons/entries/kinds.js'
import { roomOf } from '../../../../addons/entries/private.js'
import { byHand } from '../world/by-hand.js'
import { Profile, type SimTab } from '../world/profile.js'
import { slowStories, type Story, type World } from '../world/world.js'

const stranded = { code: 'ERR_RIGHT', cause: 'stranded', message: /copy/ }

/** Ann has removed Eve. Bob has followed, and Cem has missed the move. */
async function afterRemoval(world: World) {
  const { ann, id, link } = await world.family()
  const firstTicket = ann.row(id).ticket
  const backup = world.backUp()
  const bob = await world.member('bob', link)
  const cem = await world.member('cem', link)
  const eve = await world.member('eve', link)
  for (const { profile } of [cem, eve]) profile.setOnline(false)
  const next = await ann.groups.move(id)
  await bob.groups.ready(await bob.groups.join(next))
  return { ann, bob, cem, eve, id, next, firstTicket, backup }
}

async function otherDevice(world: World, of: SimTab, link: string): Promise<SimTab> {
  const tab = await new Profile(world, 'laptop', of.profile.options).tab()
  await tab.groups.ready(await tab.groups.join(link))
  return tab
}

async function connect(world: World, ...tabs: SimTab[]): Promise<void> {
  for (const { profile } of tabs) {
    profile.setOnline(true)
    await world.sleep(2_000)
  }
}

/** Copies a group, and resolves with the items that a newcomer finds in the copy. */
async function itemsOfCopy(world: World, tab: SimTab, id: string): Promise<string[]> {
  const fresh = await tab.groups.copy(id)
  await tab.groups.ready(fresh)
  assert.ok(tab.row(fresh).isOwner)
  return (await world.member('dan', tab.row(fresh).link)).items(fresh)
}

export const lostPubStories = {
  async 'brings a moved group to a new pub, where the removed member waits beside a late one'(world) {
    const { ann, bob, cem, eve, id, next } = await afterRemoval(world)
    await world.startPub()
    await cem.add(id, 'late')
    await connect(world, eve, cem, bob, ann)
    assert.deepEqual([ann.row(id).error?.cause, bob.row(id).error?.cause], ['token', 'unknown'])
    const again = await ann.profile.tab({ token: await world.pub.issueToken('ann') })
    await again.groups.ready(id)
    await cem.groups.ready(await cem.groups.join(next))
    await world.sleep(31_000)
    assert.deepEqual(await bob.savedItems(id), ['late', 'milk'])
    assert.deepEqual([eve.row(id).state, await eve.items(id), again.errors], ['gone', ['milk'], []])
  },

  async 'brings a group back after more moves than one request takes'(world) {
    const { ann, bob, id } = await afterRemoval(world)
    await bob.add(id, 'tea')
    for (let i = 0; i < 9; i += 1) await ann.groups.move(id)
    await world.losePub()
    await connect(world, ann, bob)
    const { link } = ann.row(id)
    await assert.rejects(bob.groups.join(link), { code: 'ERR_LINK', message: /copy.*leave/ })
    assert.deepEqual(await itemsOfCopy(world, bob, id), ['milk', 'tea'])
    await bob.groups.leave(id, { discard: true })
    assert.deepEqual(await bob.savedItems(await bob.groups.join(link)), await ann.items(id))
  },

  async 'lets a late member of a middle room follow the true link at an empty pub'(world) {
    const { ann, bob, id } = await afterRemoval(world)
    bob.profile.setOnline(false)
    await bob.add(id, 'late')
    const last = await ann.groups.move(id)
    await world.losePub()
    await connect(world, ann, bob)
    assert.equal(bob.row(id).error?.cause, 'moved')
    await bob.groups.ready(await bob.groups.join(last))
    assert.deepEqual(await (await world.member('dan', last)).items(id), ['late', 'milk'])
  },

  async 'leaves a reassigned group to its new owner when the former one comes first to a new pub'(world) {
    const { ann, id, link } = await world.family()
    const bob = await world.member('bob', link)
    await world.pub.reassign(id, 'bob')
    await world.sleep(1_000)
    bob.profile.setOnline(false)
    await world.losePub()
    await connect(world, ann, bob)
    assert.deepEqual([ann.row(id).isOwner, bob.row(id).isOwner], [false, true])
    assert.deepEqual(await ann.savedItems(id), ['milk'])
  },

  async 'brings a group to a third pub when the second has only listed its ticket'(world) {
    const { ann, id } = await world.family()
    const { ticket } = ann.row(id)
    await world.startPub({ tickets: () => ticket })
    const again = await ann.profile.tab({ token: await world.pub.issueToken('ann') })
    await again.groups.ready(id)
    await world.losePub()
    await connect(world, again)
    assert.deepEqual([await again.savedItems(id), again.row(id).isOwner], [['milk'], true])
  },

  async 'advises a new link at a new pub when the member has missed a renewal'(world) {
    const { ann, id, link } = await world.family()
    const bob = await world.member('bob', link)
    bob.profile.setOnline(false)
    const fresh = await ann.groups.renew(id)
    await world.losePub()
    await connect(world, ann, bob)
    assert.match(String(bob.row(id).error), /renewed.*new link/)
    assert.deepEqual(await bob.savedItems(await bob.groups.join(ann.row(fresh).link)), ['milk'])
  },

  async 'copies a group when the removed member has come first to an empty pub'(world) {
    const { ann, id, firstTicket } = await afterRemoval(world)
    ann.profile.setOnline(false)
    await world.losePub()
    await byHand(world, 'eve', (requests) => requests.admit(firstTicket))
    await connect(world, ann)
    await assert.rejects(ann.groups.ready(id), stranded)
    await assert.rejects(ann.groups.move(id), stranded)
    assert.deepEqual(await itemsOfCopy(world, ann, id), ['milk'])
    await world.pub.reassign(id, 'ann')
    await world.sleep(31_000)
    assert.equal(ann.row(id).state, 'saved', 'the other cure works too')
  },

  async 'repeats a move without the first ticket at a restored pub, and copies at an empty one'(world) {
    const { ann, id, next, backup } = await afterRemoval(world)
    const laptop = await otherDevice(world, ann, next)
    ann.crash()
    await world.losePub(backup)
    await connect(world, laptop)
    await laptop.groups.ready(id)
    await world.losePub()
    await connect(world, laptop)
    await assert.rejects(laptop.groups.ready(id), stranded)
    assert.deepEqual(await itemsOfCopy(world, laptop, id), ['milk'])
  },

  async 'leaves a group ended when the operator has deleted it after a restore'(world) {
    const { ann, bob, id, backup } = await afterRemoval(world)
    ann.profile.setOnline(false)
    await world.losePub(backup)
    await world.pub.deleteRoom(id)
    await connect(world, ann, bob)
    for (const { groups } of [ann, bob]) await assert.rejects(groups.ready(id), stranded)
  },

  async 'lets a member copy a group when its owner and its pub are lost'(world) {
    const { ann, bob, id } = await afterRemoval(world)
    ann.crash()
    await world.losePub()
    await bob.add(id, 'tea')
    await connect(world, bob)
    assert.match(String(bob.row(id).error), /owner must connect.*copy/)
    assert.deepEqual(await itemsOfCopy(world, bob, id), ['milk', 'tea'])
  },

  async 'copies a group when the phone that began its move is lost'(world) {
    const { ann, id, link } = await world.family()
    const laptop = await otherDevice(world, ann, link)
    ann.thread.onStep = () => world.heard.includes('"move"') && ann.crash()
    ann.groups.move(id).catch(ignore)
    await world.sleep(2_000)
    await assert.rejects(laptop.groups.move(id), { cause: 'moved', message: /copy/ })
    assert.deepEqual(await itemsOfCopy(world, laptop, id), ['milk'])
  },

  async 'finishes a move when the pub is lost during it, and the token with it'(world) {
    const { ann, id, link } = await world.family()
    ann.thread.onStep = () => world.heard.includes('"move"') && ann.crash()
    ann.groups.move(id).catch(ignore)
    await world.sleep(1_000)
    await world.startPub()
    await connect(world, await ann.profile.tab())
    const next = await ann.profile.tab({ token: await world.pub.issueToken('ann') })
    assert.deepEqual(await next.savedItems(id), ['milk'])
    await assert.rejects(world.member('eve', link), { code: 'ERR_LINK' })
  },

  async 'syncs, invites and renews when the ticket of a moved group is listed at a new pub'(world) {
    const { ann, bob, id, next } = await afterRemoval(world)
    const { ticket } = ann.row(id)
    const room = await roomOf(ticket)
    await world.startPub({ tickets: (name) => (name === room ? ticket : undefined) })
    await connect(world, bob)
    assert.deepEqual(await (await world.member('dan', next)).items(id), ['milk'])
    await world.pub.reassign(room, 'ann')
    const again = await ann.profile.tab({ token: await world.pub.issueToken('ann') })
    await assert.rejects(again.groups.move(id), { code: 'ERR_RIGHT', message: /renew/ })
    assert.deepEqual(await again.savedItems(await again.groups.renew(id)), ['milk'])
    assert.equal(bob.row(id).error?.cause, 'renewed')
  },

  async 'goes on at the next pub when one pub has had its room under another id'(world) {
    const { ann, id } = await afterRemoval(world)
    ann.profile.setOnline(false)
    await world.losePub()
    await byHand(world, 'bob', (requests) => requests.admit(ann.row(id).ticket))
    await connect(world, ann)
    assert.equal(ann.row(id).error?.cause, 'foreign')
    await world.losePub()
    await connect(world, ann)
    assert.deepEqual(await ann.savedItems(id), ['milk'])
  },

  async "copies offline, with a closed window's writes, and leaves the old group as it is"(world) {
    const { ann, ann: { profile }, id } = await world.family()
    const window = await profile.window()
    profile.setOnline(false)
    ann.freeze()
    await window.add(id, 'tea')
    window.crash()
    ann.wake()
    await world.sleep(20_000)
    const fresh = await ann.groups.copy(id)
    await ann.add(id, 'old')
    await assert.rejects(ann.groups.leave(fresh), { code: 'ERR_UNSENT' })
    profile.setOnline(true)
    assert.deepEqual([await ann.savedItems(fresh), await ann.savedItems(id)], [['milk', 'tea'], ['milk', 'old', 'tea']])
  },

  async 'copies the whole group when the device has only just joined it'(world) {
    const { link } = await world.family()
    const bob = await (await world.person('bob')).tab()
    assert.deepEqual(await itemsOfCopy(world, bob, await bob.groups.join(link)), ['milk'])
  },

  ...slowStories({
    async 'repeats all moves without a pause when the owner has only the spare room for them'(world) {
      const { ann, id } = await world.family()
      const ids = [id, await ann.groups.create(), await ann.groups.create()]
      for (const one of ids) await ann.groups.ready(one)
      const backup = world.backUp()
      for (const one of ids) await ann.groups.move(one)
      await world.startPub({ restored: true, quota: { roomsMax: ids.length } }, backup)
      await world.sleep(10_000)
      assert.deepEqual(ids.map((one) => ann.row(one).state), ['saved', 'saved', 'saved'])
    }
  }),

  async 'changes nothing when a copy meets another kind or a limit, unless it may discard'(world) {
    const { ann: { profile }, id } = await world.family()
    const ann = await profile.tab({ options: (one) => (one === id ? { kinds: [distinct] } : { limits: { bodyBytesMax: 500 } }) })
    await ann.use(id, (store) => store.register('long').write('x'.repeat(1_000)))
    await assert.rejects(ann.groups.copy(id), /bodyBytesMax/)
    await ann.use(id, (store) => store.use(distinct, 'visitors').add('bob'))
    await assert.rejects(ann.groups.copy(id), { code: 'ERR_OPTION', message: /discard/ })
    await world.sleep(1_000)
    assert.deepEqual([ann.groups.list.value.length, profile.rooms], [1, [id]])
    assert.deepEqual(await ann.savedItems(await ann.groups.copy(id, { discard: true })), ['milk'])
    assert.match(ann.errors.join(), /2 names/)
  },

  async 'traces no secret, ticket or token when a group moves and returns to a pub'(world) {
    const { ann: { profile }, id } = await world.family()
    const lines: string[] = []
    const ann = await profile.tab({ debug: (...words: unknown[]) => void lines.push(JSON.stringify(words)) })
    await ann.groups.move(id)
    await world.losePub()
    await connect(world, ann)
    await ann.groups.ready(id)
    assert.ok(lines.some((line) => line.includes('move') && line.includes(id)))
    assert.doesNotMatch(lines.join(), /(secret|ticket|token)1-/)
  },

  async 'tells both owners of a reassignment, and a device whose token was replaced'(world) {
    const { ann, id, link } = await world.family()
    const bob = await world.member('bob', link)
    await world.sleep(60_000)
    await world.pub.reassign(id, 'bob')
    await world.sleep(1_000)
    assert.deepEqual([ann.row(id).isOwner, bob.row(id).isOwner, ann.errors], [false, true, []])
    const token = await world.pub.issueToken('bob')
    await world.sleep(1_000)
    assert.deepEqual([bob.row(id).isOwner, bob.row(id).state, bob.errors.length], [false, 'saved', 1])
    assert.match(bob.errors.join(), /ERR_RIGHT.*token/)
    assert.notEqual(await (await bob.profile.tab({ token })).groups.move(id), link)
  }
} satisfies Record<string, Story>
