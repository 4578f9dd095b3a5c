/**
 * Tests how often a visible page with private groups dials a pub that is down.
 */
import test from 'tape'
import { ignore } from '../../../lib/base/pull.js'
import { presence } from '../../../addons/entries/records.js'
import type { SimTab } from './world/profile.js'
import { play } from './world/world.js'

const uses: Record<string, (tab: SimTab, id: string) => Promise<unknown>> = {
  'writes to a group': (tab, id) => tab.add(id, 'milk'),
  'waits for a group': (tab, id) => tab.groups.ready(id),
  'ends a group': (tab, id) => tab.groups.end(id)
}

for (const [use, act] of Object.entries(uses)) {
  test(`dials rarely while a page in a crowd is idle, and every 2.5 seconds when it ${use}`, (t) => play(async (world) => {
    Reflect.set(globalThis, 'document', { hidden: false })
    t.teardown(() => Reflect.deleteProperty(globalThis, 'document'))
    await world.startPub({ limits: { helloMs: 600_000, timeoutMs: 600_000 } })
    for (let i = 0; i < 16; i += 1) world.pub.createStream({ onEnd: ignore })
    let dials = 0
    const profile = await world.person('ann')
    const tab = await profile.tab({ connect: () => (dials += 1, 'pub') })
    tab.groups.status.subscribe(ignore)
    const id = await tab.groups.create()
    await tab.groups.ready(id)
    presence(await tab.groups.open(id), 'here/').here('ann')
    await world.sleep(75_000)
    profile.setOnline(false)
    dials = 0
    await world.sleep(600_000)
    t.ok(dials < 60, `${dials} dials in ten idle minutes`)
    dials = 0
    void act(tab, id).catch(ignore)
    await world.sleep(50_000)
    t.ok(dials >= 19, `${dials} dials in 50 seconds`)
  }))
}

test('dials a pub with few connections every few seconds, also while the page is idle', (t) => play(async (world) => {
  Reflect.set(globalThis, 'document', { hidden: false })
  t.teardown(() => Reflect.deleteProperty(globalThis, 'document'))
  const dials: number[] = []
  const profile = await world.person('ann')
  const tab = await profile.tab({ connect: () => (dials.push(world.clock.now()), 'pub') })
  tab.groups.status.subscribe(ignore)
  await tab.groups.ready(await tab.groups.create())
  await world.sleep(75_000)
  profile.setOnline(false)
  dials.length = 0
  await world.sleep(600_000)
  const early = dials.filter((at) => at < (dials[0] as number) + 68_000)
  t.ok(early.slice(1).every((at, i) => at - (early[i] as number) <= 8_000), `${early.length} dials in the first minute`)
  t.ok(early.length > 20 && dials.length < 90, `${dials.length} dials in ten idle minutes`)
}))
