/**
 * Stories of creating and joining groups.
 */
import assert from 'node:assert/strict'
import { groupsMax, type Contents } from '../../../../addons/groups/catalog.js'
import { createSecret } from '../../../../addons/entries/private.js'
import { byHand, forge } from '../world/by-hand.js'
import { slowStories, type Story } from '../world/world.js'

const secretOf = (link: string): string => link.slice(link.indexOf('secret1-'))

export const linkStories = {
  async 'admits a group that was created offline, and sends the pub no secret'(world) {
    const profile = await world.person('ann', { linkBase: 'https://example.org/app#old' })
    profile.setOnline(false)
    const ann = await profile.tab()
    const id = await ann.groups.create()
    await ann.add(id, 'oat milk')
    assert.equal(ann.row(id).state, 'waiting')
    profile.setOnline(true)
    await ann.groups.ready(id)
    const { link, state, isOwner, ticket } = ann.row(id)
    assert.deepEqual([state, isOwner, ann.groups.status.value.synced], ['saved', true, true])
    assert.match(link, /^https:\/\/example.org\/app#link1\.[\dA-Za-z]+\.secret1-/)
    const bob = await world.member('bob', secretOf(link))
    assert.deepEqual([await bob.items(id), bob.row(id).isOwner], [['oat milk'], false])
    assert.deepEqual([ticket, 'secret1-', 'oat milk'].map((text) => world.heard.includes(text)), [true, false, false])
    assert.deepEqual([...ann.errors, ...bob.errors], [])
  },

  async 'says why a group waits when the token is missing, and syncs it when its ticket is listed'(world) {
    const tickets = new Map<string, string>()
    await world.startPub({ tickets: (room) => tickets.get(room) })
    const ann = await (await world.person('ann', { token: null })).tab()
    const id = await ann.groups.create()
    await assert.rejects(ann.groups.ready(id), { code: 'ERR_RIGHT', cause: 'token' })
    await world.sleep(70_000)
    assert.deepEqual([ann.row(id).state, ann.errors.length], ['waiting', 1])
    await ann.add(id, 'milk')
    for (const state of ['saved', 'gone', 'saved']) {
      if (state === 'saved') tickets.set(id, ann.row(id).ticket)
      else tickets.clear()
      world.pub.rooms.review()
      await world.sleep(35_000)
      assert.equal(ann.row(id).state, state)
    }
  },

  ...slowStories({
    async 'refuses each damaged link of a move, and then brings unsent writes along by the whole one'(world) {
      const { ann, id, link } = await world.family()
      const bob = await world.member('bob', link)
      bob.profile.setOnline(false)
      await bob.add(id, 'tea')
      const next = await ann.groups.move(id)
      await assert.rejects(bob.groups.join(next, { timeoutMs: 500 }), { code: 'ERR_TIMEOUT' })
      bob.profile.setOnline(true)
      await world.sleep(5_000)
      const { text } = bob.profile.catalog
      for (let at = 0; at < next.length; at += 1) {
        const [head, tail] = [next.slice(0, at), next.slice(at + 1)]
        for (const damaged of [head, head + tail, head + (next[at] === '7' ? '8' : '7') + tail]) {
          await assert.rejects(bob.groups.join(damaged), { code: 'ERR_LINK', message: /^(?!.*secret1-\w)/ })
        }
      }
      assert.equal(bob.profile.catalog.text, text)
      assert.equal(await bob.groups.join(`Look: <https://example.org/#${next.slice(0, 15)}\r\n${next.slice(15)}>.`), id)
      await bob.groups.ready(id)
      assert.deepEqual(await (await world.member('cem', next)).items(id), ['milk', 'tea'])
    }
  }),

  async 'refuses old, forged and unconfirmed links'(world) {
    const { ann, id, link } = await world.family()
    const [bob, eve] = [await world.member('bob', link), await world.member('eve', link)]
    const ofEve = await eve.groups.create()
    await eve.groups.ready(ofEve)
    for (const secret of [secretOf(eve.row(ofEve).link), await createSecret()]) {
      await assert.rejects(bob.groups.join(link.replace(secretOf(link), secret)), { code: 'ERR_LINK' })
    }
    const next = await ann.groups.move(id)
    const cem = await (await world.person('cem')).tab()
    await world.sleep(2_000)
    await assert.rejects(bob.groups.join(link.replace(secretOf(link), secretOf(eve.row(ofEve).link))), { code: 'ERR_LINK' })
    await assert.rejects(bob.groups.join('link1.cut'), { code: 'ERR_LINK', message: /^(?!.*createSecret)/ })
    for (const { groups } of [ann, bob, cem]) await assert.rejects(groups.join(link), { code: 'ERR_LINK', message: /is old/ })
    await assert.rejects((await bob.profile.tab({ confirmMove: undefined })).groups.join(next), { code: 'ERR_OPTION' })
    let shown: string[] = []
    const confirmMove = async (): Promise<boolean> => {
      shown = await careful.items(id)
      return false
    }
    const careful = await bob.profile.window({ confirmMove })
    await assert.rejects(careful.groups.join(next), { code: 'ERR_LINK' })
    assert.deepEqual(shown, ['milk'], 'a new window can show the group in its question')
    assert.deepEqual([careful.row(id).link, cem.groups.list.value], [link, []])
  },

  async "refuses a link with a damaged id when the operator has listed the group's ticket"(world) {
    const { ann, id, link } = await world.family()
    const { ticket } = ann.row(id)
    await world.startPub({ tickets: (room) => (room === id ? ticket : undefined) })
    const bob = await (await world.person('bob')).tab()
    const [, digits = ''] = link.split('.')
    const typos = [...digits].map((digit, i) => `${digits.slice(0, i)}${digit === 'a' ? 'b' : 'a'}${digits.slice(i + 1)}`)
    for (const damaged of [...typos, digits.toLowerCase(), digits.toUpperCase(), `${digits.slice(1)}a`]) {
      await assert.rejects(bob.groups.join(link.replace(digits, damaged)), { code: 'ERR_LINK' })
    }
    assert.deepEqual(await bob.savedItems(await bob.groups.join(link)), ['milk'])
  },

  async "refuses a removed member's link when the pub has lost the group"(world) {
    const { ann, id, link } = await world.family()
    const { ticket } = ann.row(id)
    const bob = await world.member('bob', link)
    const next = await ann.groups.move(id)
    await bob.groups.ready(await bob.groups.join(next))
    ann.crash()
    await world.startPub()
    const forged = await forge(link)
    await byHand(world, 'eve', async (requests) => {
      await requests.admit(ticket)
      await requests.replace(id, forged.ticket, 'move')
    })
    await assert.rejects(bob.groups.join(forged.link), { code: 'ERR_LINK' })
    assert.equal(bob.row(id).link, next)
  },

  async 'keeps one group when a member has missed two moves, and a newcomer sends the link'(world) {
    const { ann, id, link } = await world.family()
    const bob = await world.member('bob', link)
    await ann.groups.move(id)
    const cem = await world.member('cem', await ann.groups.move(id))
    await Promise.all([1, 2].map(() => bob.groups.join(cem.row(id).link)))
    assert.deepEqual([await bob.savedItems(id), bob.groups.list.value.length, bob.profile.rooms.length], [['milk'], 1, 1])
  },

  ...slowStories({
    async 'takes the last group that a device may have, and refuses one more'(world) {
      const { ann, ann: { profile } } = await world.family()
      const contents = JSON.parse(profile.catalog.text ?? '') as Contents
      const groups = contents.groups.flatMap((group) => Array.from({ length: groupsMax - 1 }, () => group))
      profile.catalog = { version: profile.catalog.version + 1, text: JSON.stringify({ ...contents, groups }) }
      await ann.groups.create()
      await assert.rejects(ann.groups.create(), { code: 'ERR_FULL' })
    }
  })
} satisfies Record<string, Story>
