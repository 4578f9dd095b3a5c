/**
 * Stories of a pub that is restored from a backup, in which the removed member Eve still has the room.
 */
import assert from 'node:assert/strict'
import { byHand } from '../world/by-hand.js'
import type { Story, World } from '../world/world.js'

/** Ann is offline. Cem and Eve are connected, and have missed the move, if there was one. Cem has written a code. */
async function restore(world: World, isMoved: boolean) {
  const { ann, id, link } = await world.family()
  const [cem, eve] = [await world.member('cem', link), await world.member('eve', link)]
  const backup = world.backUp()
  for (const { profile } of [cem, eve]) profile.setOnline(false)
  if (isMoved) await ann.groups.move(id)
  ann.profile.setOnline(false)
  await world.startPub({ restored: true }, backup)
  await cem.add(id, 'code')
  for (const { profile } of [cem, eve]) profile.setOnline(true)
  await world.sleep(3_000)
  return { ann, cem, eve, id }
}

export const restoreStories = {
  async 'keeps a removed member out of a restored pub, also after a further start'(world) {
    const { ann, cem, eve, id } = await restore(world, true)
    await world.startPub({}, world.backUp())
    await world.sleep(35_000)
    for (const tab of [cem, eve]) assert.deepEqual([tab.row(id).state, tab.row(id).error?.cause], ['waiting', 'restored'])
    await assert.rejects(cem.groups.erase(), { code: 'ERR_UNSENT' })
    await assert.rejects(byHand(world, 'eve', (requests) => requests.admit(eve.row(id).ticket)), { cause: 'owner' })
    ann.profile.setOnline(true)
    await ann.groups.ready(id)
    await cem.groups.ready(await cem.groups.join(ann.row(id).link))
    await world.sleep(35_000)
    assert.deepEqual([eve.row(id).state, await eve.items(id), await ann.items(id)], ['gone', ['milk'], ['code', 'milk']])
    assert.deepEqual(world.pub.rooms.names().length, 1)
  },

  async 'serves a restored group again as soon as its owner connects'(world) {
    const { ann, eve, id } = await restore(world, false)
    assert.deepEqual(await eve.items(id), ['milk'])
    ann.profile.setOnline(true)
    await world.sleep(3_000)
    assert.deepEqual([eve.row(id).state, await eve.items(id), ann.errors], ['saved', ['code', 'milk'], []])
  },

  async 'keeps a restored group waiting when its owner connects with an offline removal'(world) {
    const { ann, eve, id } = await restore(world, false)
    await assert.rejects(ann.groups.move(id, { timeoutMs: 1_000 }), { code: 'ERR_TIMEOUT' })
    ann.profile.setOnline(true)
    await world.sleep(35_000)
    assert.deepEqual([ann.row(id).state, eve.row(id).state, await eve.items(id)], ['saved', 'gone', ['milk']])
  },

  async 'tells the owner of a restored group when the token is not valid'(world) {
    const { ann, eve, id } = await restore(world, false)
    await world.pub.withdrawToken('ann')
    ann.profile.setOnline(true)
    await assert.rejects(ann.groups.ready(id), { code: 'ERR_RIGHT', cause: 'token' })
    assert.equal(eve.row(id).error?.cause, 'restored')
  },

  async 'serves one restored group, or all, when the operator releases them'(world) {
    const { ann, id, link } = await world.family()
    const others = [await ann.groups.create(), await ann.groups.create()]
    for (const other of others) await ann.groups.ready(other)
    const bob = await world.member('bob', link)
    ann.crash()
    await world.startPub({ restored: true }, world.backUp())
    await world.sleep(5_000)
    const held = async (): Promise<string[]> => (await world.pub.owners()).flatMap(({ heldRooms }) => heldRooms)
    assert.deepEqual([await held(), bob.row(id).state], [[id, ...others], 'waiting'])
    await assert.rejects(world.pub.release(`group1-${'A'.repeat(22)}`), { code: 'ERR_OPTION' })
    assert.deepEqual([await world.pub.release(id), await world.pub.release(id), await held()], [[id], [], others])
    await world.sleep(1_000)
    assert.equal(bob.row(id).state, 'saved')
    assert.deepEqual([await world.pub.release('all'), await held()], [others, []])
  }
} satisfies Record<string, Story>
