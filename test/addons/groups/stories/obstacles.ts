/**
 * Stories in which a pub, its operator or a busy member is in the way. No call may stall without a word.
 */
import assert from 'node:assert/strict'
import { ignore } from '../../../../lib/base/pull.js'
import { distinct } from '../../../../addons/entries/kinds.js'
import { admissionsInMemory } from '../../admission/memory.js'
import type { SimTab } from '../world/profile.js'
import { Storage } from '../world/storage.js'
import { slowStories, type Story, type World } from '../world/world.js'

/** Writes more often than the pub can answer, until the store refuses. */
async function keepWriting(tab: SimTab, id: string): Promise<void> {
  const store = await tab.groups.open(id)
  const write = async (): Promise<void> => {
    for (;; await tab.thread.sleep(5)) store.register('pointer').write(tab.thread.now())
  }
  write().catch(ignore)
  await tab.thread.sleep(100)
}

async function crashDuringMove(world: World, tab: SimTab, id: string, isDue: () => boolean): Promise<void> {
  tab.thread.onStep = () => isDue() && tab.crash()
  tab.groups.move(id).catch(ignore)
  await world.sleep(1_000)
}

const soon = { timeoutMs: 3_000 }

export const obstacleStories = {
  async 'shows the progress of a long join only until it is in sync'(world) {
    const { ann, id, link } = await world.family()
    const store = await ann.groups.open(id)
    for (let i = 0; i < 150; i += 1) store.register(`post/${i}`).write('x'.repeat(2_000))
    await ann.groups.ready(id)
    const options = () => ({ limits: { changesPerSecondMax: 230, changesBurstMax: 10 } })
    const { groups, groups: { status } } = await (await world.person('eve')).tab({ options })
    const syncedStates = new Set<boolean>()
    status.subscribe(() => status.value.progress && syncedStates.add(status.value.synced))
    await groups.ready(await groups.join(link))
    await world.sleep(1_000)
    assert.deepEqual([...syncedStates], [false])
  },

  async 'shuts a removed member out before the move is finished'(world) {
    const { ann, id, link } = await world.family()
    const eve = await world.member('eve', link)
    const store = await eve.groups.open(id)
    await crashDuringMove(world, ann, id, () => world.heard.includes('"move"'))
    assert.throws(() => store.counter('late').increment(), { code: 'ERR_RIGHT', cause: 'moved' })
  },

  async "doubles no count when a device's backup repeats a renewal"(world) {
    const { ann, ann: { profile }, id } = await world.family()
    let backup = profile.catalog
    ann.thread.onStep = () => profile.catalog.text?.includes('"how"') === true && (backup = profile.catalog)
    const fresh = await ann.groups.renew(id)
    const bob = await world.member('bob', ann.row(fresh).link)
    ann.crash()
    profile.catalog = backup
    const next = await profile.tab({ restored: true })
    await world.sleep(5_000)
    assert.deepEqual([await bob.savedItems(fresh), next.row(id).error?.cause], [['milk'], 'retired'])
  },

  async 'renews a group when a removed member has left a name of a kind that the owner lacks'(world) {
    const { ann, id, link } = await world.family()
    const eve = await (await world.person('eve', { options: () => ({ kinds: [distinct] }) })).tab()
    await eve.use(await eve.groups.join(link), (store) => store.use(distinct, 'visitors').add('eve'))
    await eve.groups.ready(id)
    await ann.groups.move(id)
    await assert.rejects(ann.groups.renew(id), { code: 'ERR_OPTION', message: /discard/ })
    assert.deepEqual(await ann.savedItems(await ann.groups.renew(id, { discard: true })), ['milk'])
  },

  async 'takes a link out of each address bar at a logout'(world) {
    const { ann, link } = await world.family()
    const second = await ann.profile.window()
    ann.address = second.address = link
    await ann.groups.erase()
    await world.sleep(100)
    assert.deepEqual([ann.address, second.address], ['', ''])
  },

  async 'finishes a move when the operator has deleted its old room'(world) {
    const { ann, id, link } = await world.family()
    await crashDuringMove(world, ann, id, () => world.heard.includes('"move"'))
    await world.pub.deleteRoom(id)
    const next = await ann.profile.tab()
    assert.deepEqual(await next.savedItems(id), ['milk'])
    assert.notEqual(next.row(id).link, link)
    assert.match(next.errors.join(), /ERR_LOST/)
  },

  async 'says why a move waits when the token is withdrawn during it'(world) {
    const { ann, id } = await world.family()
    ann.groups.move(id).catch(ignore)
    while ((await world.pub.owners())[0]?.replacedRooms.length === 0) await world.sleep(1)
    await world.pub.withdrawToken('ann')
    await world.sleep(3_000)
    assert.equal(ann.row(id).error?.cause, 'token')
    const next = await ann.profile.tab({ token: await world.pub.issueToken('ann') })
    assert.deepEqual([await next.savedItems(id), next.errors], [['milk'], []])
  },

  async 'says why a group is not saved when the pub cannot open its room'(world) {
    const journals = new Storage().journalsOf(world.thread)
    const open = (name: string) => (name === '' ? journals.open(name) : Promise.reject(new Error('the disk is full')))
    await world.startPub({ journal: { ...journals, open } })
    world.pub.rooms.on('error', ignore)
    const ann = await (await world.person('ann')).tab()
    const id = await ann.groups.create()
    await ann.add(id, 'milk')
    await assert.rejects(ann.groups.ready(id, soon), { code: 'ERR_TIMEOUT', message: /failed to serve/ })
    await assert.rejects(ann.groups.move(id, soon), { code: 'ERR_TIMEOUT', message: /failed to serve/ })
  },

  async 'names the cause of a timeout when no pub was given, or another tab has taken over'(world) {
    const { ann, id } = await world.family()
    const next = await ann.profile.tab({ connect: undefined })
    await assert.rejects(next.groups.ready(id, soon), { code: 'ERR_TIMEOUT', message: /option connect/ })
    await assert.rejects(ann.groups.ready(id, soon), { code: 'ERR_TIMEOUT', message: /another tab/ })
  },

  async 'admits a renewed group again when the pub is restored from an older backup'(world) {
    const admissions = admissionsInMemory()
    await world.startPub({ admissions })
    const { ann, id } = await world.family()
    const { length } = admissions.records
    const fresh = await ann.groups.renew(id)
    admissions.records.length = length
    await world.startPub({ admissions })
    await world.sleep(5_000)
    assert.deepEqual(await (await world.member('bob', ann.row(fresh).link)).items(fresh), ['milk'])
  },

  ...slowStories({
    async 'joins and logs out when another member writes without a pause'(world) {
      const { ann, id, link } = await world.family()
      await keepWriting(ann, id)
      const bob = await (await world.person('bob')).tab()
      await bob.groups.ready(await bob.groups.join(link), soon)
      await bob.add(id, 'tea')
      await bob.groups.erase(soon)
      await world.sleep(200)
      assert.deepEqual(await ann.items(id), ['milk', 'tea'])
    },

    async 'gets ready when this device writes without a pause'(world) {
      const { ann, id, link } = await world.family()
      await keepWriting(ann, id)
      await ann.add(id, 'tea')
      await ann.groups.ready(id, soon)
      ann.crash()
      assert.deepEqual(await (await world.member('bob', link)).items(id), ['milk', 'tea'])
    }
  })
} satisfies Record<string, Story>
