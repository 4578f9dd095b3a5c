/**
 * Runs one program for each failure of private groups.
 */
import test from 'tape'
import { ignore } from '../../../lib/base/pull.js'
import { slow } from '../../support/slow.js'
import { staysQuiet, warnsUnlessHeard } from '../../support/unheard.js'
import { warningsIn } from '../../support/warnings.js'
import type { SimTab } from './world/profile.js'
import { play, type World } from './world/world.js'

const minute = 60_000

async function offlineTab(world: World): Promise<SimTab> {
  const profile = await world.person('ann')
  profile.setOnline(false)
  return profile.tab()
}

for (const handle of ['status', 'list'] as const) {
  warnsUnlessHeard(
    `no pub answers (a subscriber of ${handle} listens)`,
    /cannot connect.*status/,
    ({ callback }) => play(async (world) => {
      const { groups } = await offlineTab(world)
      if (callback !== undefined) groups[handle].subscribe(callback)
      await groups.create()
      await world.sleep(2 * minute)
    })
  )
}

staysQuiet('no pub answers, and the timeout of ready reports that', () => play(async (world) => {
  const { groups } = await offlineTab(world)
  await groups.ready(await groups.create(), { timeoutMs: 2 * minute }).catch(ignore)
}))

warnsUnlessHeard("the device's clock is slow", /clock/, (ear) => play(async (world) => {
  const { groups } = await (await world.person('ann')).tab({ now: () => world.clock.date() - 5 * minute })
  ear.on(groups, 'clock')
  await groups.ready(await groups.create())
}))

warnsUnlessHeard('a group fills its quota at the pub', /the group .*renew/i, (ear) => play(async (world) => {
  await world.startPub({ quota: { bytesMax: 60_000 } })
  const { ann, id } = await world.family()
  ear.on(ann.groups, 'filling')
  await ann.use(id, (store) => {
    for (let i = 0; i < 150; i += 1) store.register(`chat/${i}`).write('See you all on Thursday')
  })
  await world.sleep(10_000)
}))

warnsUnlessHeard('the option options throws for several groups', /no limits today/, (ear) => play(async (world) => {
  const { groups } = await (await world.person('ann')).tab({
    options: () => {
      throw new Error('no limits today')
    }
  })
  ear.on(groups, 'error')
  for (let i = 0; i < 3; i += 1) await groups.create().catch(ignore)
  await world.sleep(30_000)
}))

test('warns of each loss when two groups lose writes within a minute', slow, async (t) => {
  const warnings = warningsIn(t)
  await play(async (world) => {
    const { groups } = await (await world.person('ann')).tab({ options: () => ({ limits: { cellsMax: 20 } }) })
    groups.on('filling', ignore)['listeners'].all.delete('error')
    const ids = [await groups.create(), await groups.create()]
    for (const id of ids) await groups.ready(id)
    for (const { id, link } of groups.list.value) {
      const bob = await world.member(`bob${ids.indexOf(id)}`, link)
      await bob.use(id, (store) => {
        for (let i = 0; i < 40; i += 1) store.register(`note/${i}`).write('See you all on Thursday')
      })
      await bob.groups.ready(id)
    }
    for (const id of ids) await groups.move(id, { discard: true })
    const losses = warnings.filter((text) => text.includes('this device lacks'))
    t.deepEqual(ids.map((id) => losses.filter((text) => text.includes(id)).length), [1, 1])
  })
})
