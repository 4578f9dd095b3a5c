/**
 * Tests what `saved` and `ERR_UNSENT` mean, and what it costs a device to know them.
 */
import assert from 'node:assert/strict'
import test from 'tape'
import { ignore } from '../../../lib/base/pull.js'
import type { Contents } from '../../../addons/groups/catalog.js'
import { chunksOf } from '../../support/exports.js'
import { slow } from '../../support/slow.js'
import type { Profile, SimTab } from './world/profile.js'
import { play, type Story, type World } from './world/world.js'

const unsent = { code: 'ERR_UNSENT' }

function story(name: string, run: Story, options: test.TestOptions = {}): void {
  test(name, options, async (t) => t.error(await play(run).catch((error: unknown) => error), 'all checks of the story hold'))
}

function restartOffline(tab: SimTab): Promise<SimTab> {
  tab.crash()
  tab.profile.setOnline(false)
  return tab.profile.tab()
}

/** A logout must be refused only because the pub is away, and not for a write. */
async function assertConfirmedOffline(tab: SimTab): Promise<void> {
  await assert.rejects(tab.groups.erase(), { ...unsent, message: /removed\. The server does not answer/ })
}

/** Starts a tab, lets it sync, and closes it. Resolves with the groups that it has loaded. */
async function loadsOfVisit(world: World, profile: Profile): Promise<string[]> {
  const loaded = new Set<string>()
  const { groups } = await profile.tab({ options: (id) => void loaded.add(id) })
  await world.sleep(5_000)
  assert.equal(groups.status.value.synced, true)
  await groups.close()
  return [...loaded]
}

function writeExpiring(world: World, tab: SimTab, id: string, name: string): Promise<unknown> {
  return tab.use(id, (store) => store.register(name, { expire: world.clock.date() + 180_000 }).write(tab.thread.now()))
}

story('lists unsent writes when the device is offline, also after a crash, until the pub has them', async (world) => {
  const { ann, id } = await world.family()
  const idle = await restartOffline(ann)
  await world.sleep(1_000)
  assert.equal(idle.row(id).hasUnsent, false)
  await idle.add(id, 'tea')
  await world.sleep(1_000)
  assert.equal(idle.row(id).hasUnsent, true)
  const next = await restartOffline(idle)
  await world.sleep(1_000)
  assert.equal(next.row(id).hasUnsent, true)
  next.profile.setOnline(true)
  await next.groups.ready(id)
  assert.equal(next.row(id).hasUnsent, false)
})

story('lists unsent writes only for the member whose writes a renewal has left behind', async (world) => {
  const { ann, id, link } = await world.family()
  const [bob, cem] = [await world.member('bob', link), await world.member('cem', link)]
  await cem.add(id, 'jam')
  await cem.groups.ready(id)
  bob.profile.setOnline(false)
  await bob.add(id, 'tea')
  await ann.groups.renew(id)
  bob.profile.setOnline(true)
  await world.sleep(15_000)
  const rows = [ann, bob, cem].map((tab) => [tab.row(id).state, tab.row(id).hasUnsent])
  assert.deepEqual(rows, [['gone', false], ['gone', true], ['gone', false]])
})

for (const call of ['move', 'renew'] as const) {
  story(`lists a group as moving when its ${call} waits offline through a restart`, async (world) => {
    const { ann, id } = await world.family()
    ann.profile.setOnline(false)
    await world.sleep(1_000)
    assert.equal(ann.row(id).isMoving, false)
    await assert.rejects(ann.groups[call](id, { timeoutMs: 1_000 }), { code: 'ERR_TIMEOUT' })
    const next = await restartOffline(ann)
    assert.equal(next.row(id).isMoving, true)
    next.profile.setOnline(true)
    await world.sleep(15_000)
    assert.deepEqual(next.groups.list.value.filter(({ isMoving }) => isMoving), [])
  })
}

story("keeps a reader's copy when the pub has lost the group, until the pub is whole again", async (world) => {
  const { ann, id, link } = await world.family()
  const first = await world.member('bob', link)
  ann.profile.setOnline(false)
  await world.losePub()
  await world.sleep(3_000)
  await assert.rejects(first.groups.leave(id), unsent)
  const bob = await restartOffline(first)
  await assert.rejects(bob.groups.erase(), unsent)
  for (const { profile } of [ann, bob]) profile.setOnline(true)
  await bob.groups.ready(id)
  await assertConfirmedOffline(await restartOffline(bob))
})

story("sends another member's lost write first when a device logs out at its start", async (world) => {
  const { ann, id, link } = await world.family()
  const backup = world.backUp()
  await ann.add(id, 'tea')
  await ann.groups.erase()
  const bob = await world.member('bob', link)
  await bob.groups.close()
  await world.losePub(backup)
  await world.pub.release('all')
  await (await bob.profile.tab()).groups.erase()
  assert.deepEqual(await (await world.member('cem', link)).items(id), ['milk', 'tea'])
})

story('keeps the copies of writer and reader when a restored pub has no space for what it lost', async (world) => {
  const { ann, id, link } = await world.family()
  const backup = world.backUp()
  for (let i = 0; i < 20; i += 1) await ann.use(id, (store) => store.register(`note/${i}`).write('x'.repeat(10_000)))
  await ann.groups.ready(id)
  const bob = await world.member('bob', link)
  for (const { groups } of [ann, bob]) groups.on('filling', ignore)
  await world.startPub({ restored: true, quota: { bytesMax: 100_000 } }, backup)
  await world.pub.release('all')
  await world.sleep(5_000)
  for (const tab of [ann, bob]) {
    await assert.rejects(tab.groups.erase(), unsent)
    await assert.rejects((await restartOffline(tab)).groups.erase(), unsent)
  }
})

story("keeps a reader's copy when the connection ends just as a restored pub shows its lack", async (world) => {
  const { ann, id, link } = await world.family()
  const backup = world.backUp()
  await ann.use(id, (store) => store.register('note').write('x'.repeat(10_000)))
  await ann.groups.erase()
  const bob = await world.member('bob', link)
  bob.profile.setOnline(false)
  await world.startPub({ restored: true, quota: { bytesMax: 10_000 } }, backup)
  await world.pub.release('all')
  world.heard = ''
  bob.thread.onStep = () => world.heard.includes('"c":') && bob.profile.setOnline(false)
  bob.profile.setOnline(true)
  await world.sleep(3_000)
  await assert.rejects((await restartOffline(bob)).groups.erase(), unsent)
})

story(
  'has no unconfirmed write offline when a restored pub has shown its lack as the connection ended, and has got all since',
  async (world) => {
    const { ann, id, link } = await world.family()
    const backup = world.backUp()
    await ann.use(id, (store) => store.register('note').write('x'.repeat(10_000)))
    await ann.groups.erase()
    const bob = await world.member('bob', link)
    bob.profile.setOnline(false)
    await world.startPub({ restored: true, quota: { bytesMax: 10_000 } }, backup)
    await world.pub.release('all')
    world.heard = ''
    bob.thread.onStep = () => world.heard.includes('"c":') && bob.profile.setOnline(false)
    bob.profile.setOnline(true)
    await world.sleep(3_000)
    bob.thread.onStep = ignore
    await assert.rejects(bob.groups.erase(), unsent)
    await world.startPub({ restored: true }, backup)
    await world.pub.release('all')
    bob.profile.setOnline(true)
    await bob.groups.ready(id)
    bob.profile.setOnline(false)
    await world.sleep(3_000)
    await assertConfirmedOffline(bob)
  }
)

story("keeps a late member's copy when the owner has closed a revived room without fetching it", async (world) => {
  const { ann, id, link } = await world.family()
  const cem = await world.member('cem', link)
  const backup = world.backUp()
  cem.profile.setOnline(false)
  const next = await ann.groups.move(id)
  ann.profile.setOnline(false)
  await world.losePub(backup)
  await world.pub.release('all')
  cem.profile.setOnline(true)
  await cem.add(id, 'late')
  await cem.groups.ready(id)
  ann.profile.setOnline(true)
  await world.sleep(3_000)
  await assert.rejects(cem.groups.erase(), { ...unsent, message: /new link/ })
  await cem.groups.join(next)
  await cem.groups.erase()
  assert.deepEqual(await (await world.member('dan', next)).items(id), ['late', 'milk'])
})

for (const isOnline of [true, false]) {
  story(`${isOnline ? 'logs out' : 'has no unconfirmed write offline'} when only this device refuses changes`, async (world) => {
    const { ann, id, link } = await world.family()
    const bob = await (await world.person('bob', { options: () => ({ limits: { bytesMax: 20_000 } }) })).tab()
    await bob.groups.ready(await bob.groups.on('filling', ignore).join(link))
    await ann.use(id, (store) => store.register('large').write('x'.repeat(15_000)))
    await ann.use(id, (store) => store.register('larger').write('x'.repeat(15_000)))
    await world.sleep(3_000)
    assert.match(String(bob.row(id).error), /this host refuses/)
    assert.equal(bob.groups.status.value.error?.message.match(/ERR_/g)?.length, 1)
    await bob.add(id, 'tea')
    if (!isOnline) await world.sleep(1_000)
    await (isOnline ? bob.groups.erase() : assertConfirmedOffline(await restartOffline(bob)))
    await world.sleep(1_000)
    assert.equal(await ann.use(id, (store) => store.counter('tea').value), 1)
  })
}

story('finishes a move when the owner writes without a pause', async (world) => {
  const { ann, id } = await world.family()
  const type = async (): Promise<void> => {
    const store = await ann.groups.open(id)
    for (;; await ann.thread.sleep(3)) store.register('title').write(ann.thread.now())
  }
  await ann.groups.on('reopen', () => void type().catch(ignore)).open(id)
  await ann.groups.move(id, { timeoutMs: 3_000 })
  assert.equal(await ann.use(id, (store) => typeof store.register('title').value), 'number')
})

story('stays saved in two windows, and offline, when only transient names are written', async (world) => {
  const { ann, id } = await world.family()
  const tabs = [ann, await ann.profile.window()]
  for (const { groups } of tabs) await groups.open(id)
  await world.sleep(5_000)
  const states = new Set(tabs.map((tab) => tab.row(id).state))
  for (const tab of tabs) tab.groups.list.subscribe(() => states.add(tab.row(id).state))
  for (const tab of tabs) {
    await writeExpiring(world, tab, id, 'here~transient')
    await world.sleep(60_000)
  }
  assert.deepEqual([...states], ['saved'])
  ann.profile.setOnline(false)
  await writeExpiring(world, ann, id, 'here~transient')
  await assertConfirmedOffline(await restartOffline(ann))
})

story("shows a closed group as saved during another member's heartbeat, but not during a long fetch", async (world) => {
  const { ann: { profile }, id, link } = await world.family()
  const bob = await world.member('bob', link)
  let loadMs = 300
  const ann = await profile.tab({ limits: { idleMs: 2_000 }, options: () => world.sleep(loadMs).then(() => ({})) })
  const states: string[] = []
  ann.groups.list.subscribe(() => states.push(ann.row(id).state))
  const statesAfter = async (write: () => Promise<unknown>): Promise<string[]> => {
    await world.sleep(20_000)
    states.length = 0
    await write()
    await world.sleep(10_000)
    return states
  }
  assert.deepEqual(await statesAfter(() => writeExpiring(world, bob, id, 'here~transient')), [])
  assert.equal((await statesAfter(() => ann.add(id, 'jam')))[0], 'syncing')
  loadMs = 1_500
  await statesAfter(async () => {
    await bob.add(id, 'oil')
    await world.sleep(700)
    const calledAt = world.clock.now()
    await ann.groups.ready(id)
    assert.ok(world.clock.now() > calledAt + 500, 'ready waits for the fetch')
  })
  loadMs = 5_000
  assert.deepEqual(await statesAfter(() => bob.add(id, 'tea')), ['syncing', 'saved'])
})

story('keeps an unsent write when it only expires, or only has a transient name', async (world) => {
  const { ann, id } = await world.family()
  const other = await ann.groups.create()
  await ann.groups.ready(other)
  ann.profile.setOnline(false)
  await writeExpiring(world, ann, id, 'draft')
  await writeExpiring(world, ann, id, 'here~transient')
  await ann.add(other, 'count~transient')
  for (const one of [id, other]) await assert.rejects(ann.groups.leave(one), unsent)
})

story('minds a draft, but no heartbeat, when the pub drops both as expired under a wrong clock', async (world) => {
  const { id, link } = await world.family()
  const now = (): number => world.clock.date() - 86_400_000
  const bob = await (await world.person('bob', { now })).tab()
  bob.groups.on('clock', ignore)
  await bob.groups.ready(await bob.groups.join(link))
  await bob.add(id, 'tea')
  const store = await bob.groups.open(id)
  store.register('here~transient', { expire: now() + 7_200_000 }).write('bob')
  store.counter('jam').increment()
  await bob.groups.ready(id, { timeoutMs: 3_000 })
  store.register('draft', { expire: now() + 3_600_000 }).write('text')
  await assert.rejects(bob.groups.ready(id, { timeoutMs: 3_000 }), { code: 'ERR_TIMEOUT', message: /clock may be slow/ })
  await world.sleep(60_000)
  await assert.rejects(bob.groups.leave(id), unsent)
})

story('loads only the changed group at a start, although the pub has both in memory', async (world) => {
  const { ann, id, link } = await world.family()
  const bob = await world.member('bob', link)
  await bob.groups.open(id)
  await ann.add(await ann.groups.create(), 'rope')
  await world.sleep(4_000)
  await ann.groups.close()
  assert.deepEqual(await loadsOfVisit(world, ann.profile), [])
  await bob.add(id, 'tea')
  assert.deepEqual(await loadsOfVisit(world, ann.profile), [id])
})

story('loads no group at a start after a crash, when the last write was saved and its group had closed', async (world) => {
  const { ann: first, ann: { profile }, id } = await world.family()
  await first.groups.close()
  const ann = await profile.tab({ limits: { idleMs: 2_000 } })
  await ann.add(id, 'tea')
  await world.sleep(20_000)
  ann.crash()
  assert.deepEqual(await loadsOfVisit(world, profile), [])
})

story(
  'has no unconfirmed write offline after a saved visit when an earlier close has delivered the last write',
  async (world) => {
    const { ann, id } = await world.family()
    const store = await ann.groups.open(id)
    store.counter('tea').increment()
    await ann.groups.close()
    await loadsOfVisit(world, ann.profile)
    await assertConfirmedOffline(await restartOffline(ann))
  }
)

story('believes the confirmations in a catalog of 0.6.0, which has no receipts', async (world) => {
  const { ann, ann: { profile } } = await world.family()
  await ann.groups.close()
  const contents = JSON.parse(profile.catalog.text ?? '') as Contents
  for (const group of contents.groups) Object.assign(group, { sent: JSON.parse([...profile.receipts.values()].join()).sent })
  profile.catalog = { ...profile.catalog, text: JSON.stringify(contents) }
  profile.receipts.clear()
  await assertConfirmedOffline(await restartOffline(ann))
})

story('rewrites no catalog when messages are sent and received in several windows', async (world) => {
  const { ann, id, link } = await world.family()
  const tabs = [ann, await ann.profile.window(), await world.member('bob', link)]
  await world.sleep(5_000)
  const versions = (): number[] => tabs.map(({ profile }) => profile.catalog.version)
  const before = versions()
  for (const pauseMs of [1, 100, 30_000]) {
    for (const tab of tabs) {
      await tab.add(id, 'tea')
      await tab.groups.ready(id)
      await world.sleep(pauseMs)
    }
  }
  assert.deepEqual(versions(), before)
}, slow)

story('never wakes when it is idle without a pub', async (world) => {
  const tab = await (await world.person('ann')).tab({ connect: undefined })
  await tab.add(await tab.groups.create(), 'milk')
  await world.pub.close()
  await world.sleep(120_000)
  assert.ok(world.clock.nextAt > world.clock.now() + 60_000)
})

story("counts another member's imported write as its own, and sends it before it leaves the group", async (world) => {
  const { ann, id, link } = await world.family()
  const bob = await world.member('bob', link)
  ann.profile.setOnline(false)
  await ann.add(id, 'tea')
  const chunks = await ann.use(id, chunksOf)
  await bob.use(id, (store) => store.importFrom(chunks))
  await bob.groups.leave(id)
  assert.ok((await (await world.member('carl', link)).items(id)).includes('tea'))
})
