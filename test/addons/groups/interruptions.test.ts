/**
 * Stops a tab at each step of a move, a renewal and a logout. A step is a write to the storage, or a
 * frame to the pub. `SHARE` plays a part of the steps, spread over all.
 */
import assert from 'node:assert/strict'
import test from 'tape'
import { ignore } from '../../../lib/base/pull.js'
import { seedsOf } from '../../sim/seeds.js'
import { slow } from '../../support/slow.js'
import { assertErased, strandTea } from './stories/tabs.js'
import { faults, type Fault, type SimTab } from './world/profile.js'
import { play, type World } from './world/world.js'

type Call = 'move' | 'renew' | 'leave' | 'erase'

/** Resolves with the steps of the call. Before it, each item is in another place. */
async function interrupt(world: World, call: Call, fault: Fault, at: number): Promise<number> {
  const { ann, ann: { profile }, id, link } = await world.family()
  const bob = await world.member('bob', link)
  await strandTea(ann, id, 'freeze')
  await ann.add(id, 'own')
  await bob.add(id, 'saved')
  await bob.groups.erase()
  profile.setOnline(true)
  while (!ann.groups.status.value.connected) await world.sleep(10)
  let steps = 0
  await new Promise((resolve, reject) => {
    ann.thread.onStep = () => ++steps === at && resolve(ann[fault]())
    void (call === 'erase' ? ann.groups.erase() : ann.groups[call](id)).then(resolve, reject)
  })
  ann.thread.onStep = ignore
  await world.sleep(world.chance.pick([1, 3_000]))
  await profile.tab()
  // A frozen tab wakes during the next tab's work, or after it.
  await world.sleep(world.chance.pick([1, 40, 150, 8_000]))
  ann.wake()
  await world.sleep(8_000)
  await check(world, await profile.tab(), link)
  return steps
}

async function check(world: World, tab: SimTab, oldLink: string): Promise<void> {
  await world.sleep(6_000)
  const live = tab.groups.list.value.filter(({ state }) => state !== 'gone')
  if (tab.groups.list.value.length === 0) assertErased(tab.profile)
  else assert.deepEqual(live.map(({ state }) => state), ['saved'])
  const cem = await world.member('cem', live[0]?.link ?? oldLink)
  assert.deepEqual(await cem.items(cem.groups.list.value[0]?.id ?? ''), ['milk', 'own', 'saved', 'tea'])
  assert.equal(world.pub.rooms.names().length, 1)
}

for (const call of ['move', 'renew', 'leave', 'erase'] as const) {
  test(`loses and doubles nothing when a tab stops during ${call}`, slow, async (t) => {
    let steps = 0
    await play(async (world) => void (steps = await interrupt(world, call, 'crash', Infinity)))
    const [count, failures] = [steps * faults.length, [] as string[]]
    const seeds = seedsOf(count)
    for (const seed of seeds) {
      // A prime above the count visits each case once.
      const index = seed * 7_919 % count
      const [fault, at] = [faults[index % faults.length] as Fault, 1 + Math.floor(index / faults.length)]
      await play((world) => interrupt(world, call, fault, at).then(ignore), seed)
        .catch((error: unknown) => failures.push(`seed ${seed}, ${fault} at step ${at}: ${String(error)}`))
    }
    t.deepEqual(failures.slice(0, 5), [], `${seeds.length} of ${count} cases`)
  })
}

/** Resolves with whether the tab has stopped before the copy was done. */
async function interruptCopy(world: World, fault: Fault, at: number): Promise<boolean> {
  const { ann, ann: { profile }, id } = await world.family()
  let steps = 0
  const isStopped = await new Promise<boolean>((resolve, reject) => {
    ann.thread.onStep = () => {
      steps += 1
      if (steps !== at) return
      ann[fault]()
      resolve(true)
    }
    ann.groups.copy(id).then(() => resolve(false), reject)
  })
  ann.thread.onStep = ignore
  await profile.tab()
  ann.wake()
  await world.sleep(8_000)
  const next = await profile.tab()
  for (const group of next.groups.list.value) assert.deepEqual(await next.savedItems(group.id), ['milk'])
  await next.groups.erase()
  assertErased(profile)
  return isStopped
}

test('leaves a whole copy or none when a tab stops during copy', slow, async (t) => {
  for (const fault of ['crash', 'freeze', 'quit'] as const) {
    const stops: boolean[] = []
    while (!stops.includes(false)) {
      await play(async (world) => {
        stops.push(await interruptCopy(world, fault, stops.length + 1))
      })
    }
    t.ok(stops.length > 3, `${fault} at each of ${stops.length - 1} steps`)
  }
})
