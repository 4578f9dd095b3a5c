/**
 * Stories of moves and renewals.
 */
import assert from 'node:assert/strict'
import { bigint } from '../../../../index.js'
import { ignore } from '../../../../lib/base/pull.js'
import { distinct } from '../../../../addons/entries/kinds.js'
import { admissionsInMemory } from '../../admission/memory.js'
import { Profile, type SimTab } from '../world/profile.js'
import { slowStories, type Story, type World } from '../world/world.js'

async function fill(tab: SimTab, id: string): Promise<void> {
  tab.groups.on('filling', ignore)
  await tab.use(id, (store) => {
    for (let i = 0; i < 150; i += 1) store.register(`chat/${i}`).write('See you all on Thursday')
  })
  await assert.rejects(tab.groups.ready(id), { code: 'ERR_FULL' })
}

/** Bob saves notes, and logs out. */
async function saveNotes(world: World, id: string, link: string): Promise<void> {
  const bob = await world.member('bob', link)
  bob.groups.on('filling', ignore)
  await bob.use(id, (store) => {
    for (let i = 0; i < 40; i += 1) store.register(`note/${i}`).write('See you all on Thursday')
  })
  await bob.groups.erase()
}

function countNotes(tab: SimTab, id: string): Promise<number> {
  return tab.use(id, (store) => store.names().filter(({ name }) => name.startsWith('note/')).length)
}

/** Begins a call on a device that has no space for Bob's notes. */
async function beginWithoutSpace(world: World, call: 'move' | 'renew'): Promise<{ small: SimTab; id: string }> {
  const { ann, id, link } = await world.family()
  const small = await ann.profile.tab({ options: () => ({ limits: { cellsMax: 20 } }) })
  small.groups.on('filling', ignore)
  await saveNotes(world, id, link)
  await assert.rejects(small.groups[call](id, { timeoutMs: 5_000 }), { code: 'ERR_TIMEOUT', message: /limits.*discard/ })
  assert.ok(world.pub.rooms.has(id))
  return { small, id }
}

export const moveStories = {
  async "keeps saved writes before the owner's unsent ones when a full group moves"(world) {
    await world.startPub({ quota: { bytesMax: 60_000 } })
    const { ann, id, link } = await world.family()
    ann.groups.on('filling', ignore)
    await saveNotes(world, id, link)
    await fill(ann, id)
    const cem = await (await world.person('cem')).tab()
    await cem.groups.on('filling', ignore).join(await ann.groups.move(id))
    await world.sleep(3_000)
    assert.deepEqual([await countNotes(cem, id), await cem.items(id)], [40, ['milk']])
  },

  async "keeps saved writes before a second window's unsent ones when a full group moves"(world) {
    await world.startPub({ quota: { bytesMax: 60_000 } })
    const { ann, id, link } = await world.family()
    const window = await ann.profile.window()
    for (const { groups } of [ann, window]) groups.on('filling', ignore)
    await window.add(id, 'tea')
    await window.groups.ready(id)
    await saveNotes(world, id, link)
    await fill(window, id)
    await world.sleep(3_000)
    const cem = await (await world.person('cem')).tab()
    await cem.groups.on('filling', ignore).join(await ann.groups.move(id))
    await world.sleep(3_000)
    assert.deepEqual([await countNotes(cem, id), await cem.items(id)], [40, ['milk', 'tea']])
  },

  async "fetches the old room from the pub when the owner's store has a second peer"(world) {
    await world.startPub({ storeLimits: { batchBytes: 500 } })
    const { ann: { profile }, id, link } = await world.family()
    const cem = await world.member('cem', link)
    for (const one of [profile, cem.profile]) one.setOnline(false)
    await saveNotes(world, id, link)
    const ann = await profile.tab({ options: () => ({ limits: { changesPerSecondMax: 10, changesBurstMax: 2 } }) })
    const up = (await ann.groups.open(id)).createStream({ onEnd: ignore })
    const down = (await cem.groups.open(id)).createStream({ onEnd: ignore })
    up.sink(down.source)
    down.sink(up.source)
    await world.sleep(2_000)
    profile.setOnline(true)
    assert.equal(await countNotes(await world.member('dan', await ann.groups.move(id)), id), 40)
  },

  async 'finishes a move or renewal only when the device has space for all saved writes'(world) {
    for (const call of ['move', 'renew'] as const) {
      const { small } = await beginWithoutSpace(world, call)
      const large = await small.profile.tab()
      await world.sleep(3_000)
      const { id = '', link = '' } = large.groups.list.value.at(-1) ?? {}
      assert.equal(await countNotes(await world.member('cem', link), id), 40)
    }
  },

  async 'keeps the old group from a logout when a renewal has left a value behind unasked'(world) {
    const { ann: { profile }, id } = await world.family()
    const ann = await profile.tab({ options: (one) => (one === id ? {} : { limits: { bodyBytesMax: 500 } }) })
    await ann.use(id, (store) => store.register('long').write('x'.repeat(1_000)))
    await ann.groups.ready(id)
    await ann.groups.renew(id)
    await assert.rejects(ann.groups.erase(), { code: 'ERR_UNSENT' })
  },

  async 'moves without the writes that the device refuses when the caller says discard'(world) {
    const { small, id } = await beginWithoutSpace(world, 'move')
    const link = await small.groups.move(id, { discard: true, timeoutMs: 2_000 })
    assert.deepEqual(await (await world.member('cem', link)).items(id), ['milk'])
    assert.match(small.errors.join(), /ERR_LOST/)
  },

  async 'shuts a removed member out, whose copy is then read-only'(world) {
    const { ann, id, link } = await world.family()
    const eve = await world.member('eve', link)
    await assert.rejects(eve.groups.move(id), { code: 'ERR_RIGHT', cause: 'owner' })
    await eve.groups.ready(id)
    const [ofAnn, ofEve] = [await ann.groups.open(id), await eve.groups.open(id)]
    const reopened: string[] = []
    ann.groups.on('reopen', (one) => reopened.push(one))
    const links = await Promise.all([ann.groups.move(id), ann.groups.move(id)])
    assert.deepEqual([reopened, links], [[id], [ann.row(id).link, ann.row(id).link]])
    assert.throws(() => ofAnn.counter('late').increment(), { code: 'ERR_CLOSED' })
    await ann.add(id, 'cake')
    await world.sleep(10_000)
    assert.throws(() => ofEve.counter('late').increment(), { code: 'ERR_RIGHT', cause: 'moved' })
    assert.deepEqual([eve.row(id).state, await eve.items(id), world.pub.rooms.has(id)], ['gone', ['milk'], false])
    assert.deepEqual([...ann.errors, ...eve.errors], [])
  },

  async "saves, moves and erases when the pub's clock is an hour behind"(world) {
    await world.startPub({ now: () => world.clock.date() - 3_600_000 })
    const [ann, bob] = [await (await world.person('ann')).tab(), await (await world.person('bob')).tab()]
    const minutes: number[] = []
    for (const { groups } of [ann, bob]) groups.on('clock', ({ aheadMs }) => minutes.push(Math.round(aheadMs / 60_000)))
    const id = await ann.groups.create()
    await ann.use(id, (store) => store.register('title').write('Shopping'))
    await ann.groups.ready(id)
    assert.equal(ann.row(id).state, 'saved')
    const link = await ann.groups.move(id)
    await ann.groups.erase()
    await bob.groups.ready(await bob.groups.join(link))
    assert.deepEqual(minutes, [60, 60])
    assert.equal(await bob.use(id, (store) => store.register('title').value), 'Shopping')
  },

  async 'keeps a saved write that only the pub has when the group moves'(world) {
    const { ann, id, link } = await world.family()
    const bob = await world.member('bob', link)
    // Ann's tab stops as soon as it has recorded the move.
    ann.thread.onStep = () => ann.profile.catalog.text?.includes('"how"') === true && ann.crash()
    ann.groups.move(id).catch(ignore)
    await world.sleep(500)
    await bob.add(id, 'tea')
    await bob.groups.erase()
    // The second stops as soon as it has asked the pub, and has fetched nothing.
    const second = ann.profile.begin()
    second.thread.onStep = () => world.heard.includes('"move"') && second.crash()
    await world.sleep(1_000)
    const next = await ann.profile.tab()
    assert.deepEqual(await next.savedItems(id), ['milk', 'tea'])
    assert.notEqual(next.row(id).link, link)
  },

  async 'lets one of two moves win when two devices of the owner move at once'(world) {
    const { ann, id, link } = await world.family()
    const laptop = await new Profile(world, 'laptop', ann.profile.options).tab()
    await laptop.groups.ready(await laptop.groups.join(link))
    await Promise.all([ann.add(id, 'a'), laptop.add(id, 'b')])
    const outcomes = await Promise.allSettled([ann.groups.move(id), laptop.groups.move(id)])
    const links = outcomes.flatMap((outcome) => (outcome.status === 'fulfilled' ? outcome.value : []))
    assert.equal(links.length, 1)
    for (const { groups } of [ann, laptop]) await groups.ready(await groups.join(links.join()))
    assert.deepEqual(await laptop.items(id), ['a', 'b', 'milk'])
  },

  async 'keeps the new secret when the answer is lost, and the next tab has no token'(world) {
    const { ann, id } = await world.family()
    ann.thread.onStep = () => world.heard.includes('"move"') && ann.crash()
    ann.groups.move(id).catch(ignore)
    await world.sleep(1_000)
    const stranger = await ann.profile.tab({ token: null })
    await assert.rejects(stranger.groups.erase(), { code: 'ERR_UNSENT' })
    assert.deepEqual(await (await ann.profile.tab()).savedItems(id), ['milk'])
  },

  async 'keeps later adds when the removed member has planted a clear'(world) {
    const { ann, id, link } = await world.family()
    const eve = await world.member('eve', link)
    await eve.use(id, async (store) => {
      const author = store.explain('milk')[0]?.cells[0]?.author ?? ''
      const clear = { author: 'x~1', seq: 1, kind: 'set', name: 'list', body: [0, { [author]: 1e9 }, {}] }
      await store.importFrom([{ pullGossip: 'changes', version: 1 }, clear].map((line) => `${JSON.stringify(line)}\n`))
    })
    await eve.groups.ready(id)
    const next = await ann.groups.move(id)
    await ann.use(id, (store) => store.set('list').add('tea'))
    await ann.groups.ready(id)
    assert.deepEqual(await (await world.member('bob', next)).use(id, (store) => store.set('list').values()), ['tea'])
  },

  ...slowStories({
    async 'removes a member that has filled the group, and frees the space by a renewal'(world) {
      await world.startPub({ quota: { bytesMax: 60_000 } })
      const { ann, id, link } = await world.family()
      const alarms = new Set<string>()
      ann.groups.on('filling', ({ max }, one) => alarms.add(`${one} ${max}`))
      await fill(await world.member('eve', link), id)
      assert.deepEqual([...alarms], [`${id} 60000`])
      await ann.use(id, (store) => store.deleteAll({ prefix: 'chat/' }))
      await fill(ann, id)
      assert.notEqual(await ann.groups.move(id), link)
      assert.deepEqual([ann.row(id).state, world.pub.rooms.has(id)], ['full', true])
      await assert.rejects(ann.groups.leave(id), { code: 'ERR_UNSENT' })
      await ann.use(id, (store) => store.deleteAll({ prefix: 'chat/' }))
      const fresh = await ann.groups.renew(id)
      await ann.groups.leave(id, { discard: true })
      await world.sleep(10_000)
      assert.deepEqual([await ann.savedItems(fresh), world.pub.rooms.names()], [['milk'], [fresh]])
      assert.ok(world.pub.rooms.statistics().bytes < 6_000)
    }
  }),

  async 'copies values and expiries once, and leaves unsent writes in the old group when it is renewed'(world) {
    const { ann, id, link } = await world.family()
    const bob = await world.member('bob', link)
    const expire = world.clock.date() + 86_400_000
    bob.profile.setOnline(false)
    await bob.add(id, 'unsent')
    await ann.use(id, (store) => {
      store.register('title').write({ text: 'Family' }, { expire })
      store.counter('debt', bigint).decrement(10n ** 20n)
      for (const item of ['tea', 'old']) store.set('list').add(item)
      store.set('list').delete('old')
    })
    const fresh = await ann.groups.renew(id)
    bob.profile.setOnline(true)
    await bob.groups.ready(await bob.groups.join(ann.row(fresh).link))
    assert.deepEqual(await bob.items(fresh), ['milk'])
    await bob.use(fresh, (store) => {
      assert.deepEqual([store.register('title').value, store.register('title').expire], [{ text: 'Family' }, expire])
      assert.deepEqual([store.counter('debt', bigint).value, store.set('list').values()], [-(10n ** 20n), ['tea']])
    })
    assert.deepEqual([bob.row(id).state, await bob.items(id)], ['gone', ['milk', 'unsent']])
    await assert.rejects(bob.groups.leave(id), { code: 'ERR_UNSENT' })
  },

  async 'gives no value the default expiry when a group is renewed or copied'(world) {
    const { ann: { profile }, id } = await world.family()
    const ann = await profile.tab({ options: () => ({ expireDefault: 60_000 }) })
    for (const fresh of [await ann.groups.copy(id), await ann.groups.renew(id)]) {
      await ann.use(fresh, (store) => {
        store.counter('tea').increment()
        assert.deepEqual([store.counter('milk').expire, typeof store.counter('tea').expire], [null, 'number'])
      })
    }
  },

  async 'takes a long value when a store limit of the pub is undefined'(world) {
    await world.startPub({ storeLimits: { bodyBytesMax: undefined } })
    const { ann, id } = await world.family()
    await ann.use(id, (store) => store.register('note').write('x'.repeat(16_000)))
    await ann.groups.ready(id, { timeoutMs: 5_000 })
  },

  async 'changes nothing when a renewal meets another kind'(world) {
    const { ann: { profile }, id, link } = await world.family()
    const ann = await profile.tab({ options: () => ({ kinds: [distinct] }) })
    await ann.use(id, (store) => store.use(distinct, 'visitors').add('bob'))
    await assert.rejects(ann.groups.renew(id), { code: 'ERR_OPTION', message: /visitors/ })
    await ann.add(id, 'tea')
    await ann.groups.ready(id)
    assert.equal(ann.row(id).link, link)
  },

  async 'repeats a move when the pub is restored from an older backup'(world) {
    const admissions = admissionsInMemory()
    await world.startPub({ admissions })
    const { ann, id, link } = await world.family()
    const { length } = admissions.records
    const next = await ann.groups.move(id)
    ann.profile.setOnline(false)
    admissions.records.length = length
    await world.startPub({ admissions })
    const eve = await world.member('eve', link)
    await eve.add(id, 'planted')
    await eve.groups.ready(id)
    ann.profile.setOnline(true)
    await ann.groups.ready(id)
    assert.deepEqual([await (await world.member('bob', next)).items(id), eve.row(id).state], [['milk'], 'gone'])
  },

  async 'moves and logs out when another group is gone'(world) {
    const { ann, id, link } = await world.family()
    const bob = await world.member('bob', link)
    await bob.add(id, 'tea')
    await bob.groups.ready(id)
    await assert.rejects(bob.groups.end(id), { code: 'ERR_RIGHT' })
    await ann.groups.end(id)
    await bob.groups.move(await bob.groups.create())
    assert.deepEqual([ann.row(id).state, bob.row(id).state], ['gone', 'gone'])
    await bob.groups.erase({ discard: true })
  }
} satisfies Record<string, Story>
