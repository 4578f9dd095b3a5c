/**
 * Tests logouts and collections when another tab, or damage, gets in their way.
 */
import assert from 'node:assert/strict'
import test from 'tape'
import type { Contents } from '../../../addons/groups/catalog.js'
import { assertErased, strandTea } from './stories/tabs.js'
import type { SimTab } from './world/profile.js'
import { play, type Story } from './world/world.js'

function story(name: string, run: Story): void {
  test(name, async (t) => t.error(await play(run).catch((error: unknown) => error), 'all checks of the story hold'))
}

/** Resolves when a tab is about to write such a catalog. The write goes on when the result is called. */
function holdWrite(tab: SimTab, isAwaited: (contents: Contents) => boolean): Promise<() => void> {
  const write = tab.write.bind(tab)
  return new Promise((resolve) => {
    tab.write = async (version, text) => {
      if (isAwaited(JSON.parse(text) as Contents)) {
        tab.write = write
        await new Promise<void>((goOn) => resolve(goOn))
      }
      return write(version, text)
    }
  })
}

story("keeps a window's unsent write when it has taken a journal just as another tab had collected that", async (world) => {
  const { ann, ann: { profile }, id } = await world.family()
  await strandTea(ann, id, 'crash')
  const goOn = await holdWrite(ann, ({ journals }) => journals[1]?.holder === null)
  profile.setOnline(true)
  await world.sleep(3_000)
  profile.setOnline(false)
  const third = profile.begin()
  const take = third.take.bind(third)
  third.take = (slot, ...rest) => {
    if (slot === 1) ann.freeze()
    return take(slot, ...rest)
  }
  await third.started
  await third.add(id, 'jam')
  third.crash()
  ann.wake()
  goOn()
  await assert.rejects(ann.groups.erase(), { code: 'ERR_UNSENT' })
  assert.deepEqual(await ann.items(id), ['jam', 'milk', 'tea'])
})

story('counts nothing twice when a window crashes after the copy of its renewal, and another finishes that', async (world) => {
  const { ann, ann: { profile }, id } = await world.family()
  const second = await profile.window()
  void second.groups.renew(id)
  await holdWrite(second, ({ groups }) => groups.length === 2)
  second.crash()
  await world.sleep(120_000)
  const fresh = ann.groups.list.value.find((group) => group.id !== id)?.id ?? 'none'
  assert.deepEqual(await (await profile.window()).savedItems(fresh), ['milk'])
})

story('refuses a logout when other tabs always win a journal', async (world) => {
  const { ann, id } = await world.family()
  await strandTea(ann, id, 'crash')
  ann.take = () => world.sleep(10_000).then(() => null)
  await assert.rejects(ann.groups.erase(), { code: 'ERR_LOCKED' })
  assert.deepEqual(await ann.items(id), ['milk'])
})

story('refuses a logout, and gives the cause, when a group cannot be loaded', async (world) => {
  const { ann, ann: { profile }, id } = await world.family()
  profile.setOnline(false)
  await ann.add(id, 'tea')
  await ann.groups.close()
  const { groups } = await profile.tab({ options: () => Promise.reject(new Error('no schema')) })
  await assert.rejects(groups.erase(), { code: 'ERR_UNSENT', message: /cannot be read.*no schema/ })
})

story('starts a tab within seconds when another has crashed during its logout', async (world) => {
  const { ann, ann: { profile }, id } = await world.family()
  void ann.groups.erase()
  await holdWrite(ann, ({ isErasing }) => isErasing)
  ann.crash()
  const crashedAt = world.clock.now()
  assert.deepEqual(await (await profile.tab()).items(id), ['milk'])
  assert.ok(world.clock.now() < crashedAt + 3_000)
})

story('writes and logs out at once after leaving a group, and frees all journals', async (world) => {
  const { ann, ann: { profile }, id } = await world.family()
  await ann.groups.leave(await ann.groups.create())
  const leftAt = world.clock.now()
  await ann.add(id, 'tea')
  await ann.groups.erase()
  assert.ok(world.clock.now() < leftAt + 1_000)
  await world.sleep(1_000)
  assertErased(profile)
  assert.equal(profile.grants.size, 0)
})

story("keeps the next user's group when a slow tab goes on with a logout that another tab has finished", async (world) => {
  const { ann, ann: { profile } } = await world.family()
  const take = ann.take.bind(ann)
  ann.take = (...args) => world.sleep(10_000).then(() => take(...args))
  const erasing = ann.groups.erase()
  await world.sleep(1_000)
  profile.setOnline(false)
  const next = await profile.tab()
  const id = await next.groups.create()
  await next.add(id, 'unsent')
  await erasing
  // The slow tab may have driven this one to a second journal, which is empty until it has collected the first.
  await world.sleep(1_000)
  assert.deepEqual(await next.items(id), ['unsent'])
})

story('refuses a logout without a wait when the device is offline', async (world) => {
  const { ann, id } = await world.family()
  ann.profile.setOnline(false)
  await ann.add(id, 'tea')
  const calledAt = world.clock.now()
  await assert.rejects(ann.groups.erase({ timeoutMs: 60_000 }), { code: 'ERR_UNSENT' })
  assert.ok(world.clock.now() < calledAt + 3_000)
})

story('asks the pub before a logout when a receipt is damaged', async (world) => {
  const { ann, ann: { profile } } = await world.family()
  await ann.groups.close()
  for (const [key, text] of profile.receipts) profile.receipts.set(key, text.slice(0, -1))
  profile.setOnline(false)
  const { groups } = await profile.tab()
  await assert.rejects(groups.erase(), { code: 'ERR_UNSENT' })
  profile.setOnline(true)
  await world.sleep(3_000)
  await groups.erase()
  assertErased(profile)
})

story('believes no receipt at a logout while a restored pub has greeted, but not yet compared the group', async (world) => {
  const { ann, id, link } = await world.family()
  const backup = world.backUp()
  await ann.add(id, 'tea')
  await ann.groups.erase()
  const bob = await world.member('bob', link)
  await bob.groups.close()
  await world.losePub(backup)
  await world.pub.release('all')
  const { thread: pubThread, clock } = world
  world.heard = ''
  pubThread.onStep = () => {
    if (world.heard === '') return
    pubThread.onStep = () => {}
    pubThread.state = 'frozen'
    clock.after(2_000, () => pubThread.wake())
  }
  const tab = await bob.profile.tab()
  await tab.thread.sleep(500)
  await tab.groups.erase()
  await world.sleep(3_000)
  assert.deepEqual(await (await world.member('cem', link)).items(id), ['milk', 'tea'])
})
