/**
 * Plays random histories of a group with wrong clocks, beside a pub and a member of 0.6.0.
 */
import test from 'tape'
import { secretOf } from '../private/groups.js'
import { Circle } from '../private/world/circle.js'
import { allClocks, clockFaults, type Setting } from '../private/world/wrong-clocks.js'
import type { Host } from '../rooms/world.js'
import { seedsOf, toldOf } from '../sim/seeds.js'
import { lack } from '../support/lack.js'
import { openRelease } from '../support/released.js'

const { project, why } = openRelease('0.6.0')
const seeds = seedsOf(20)
const options = { skip: why !== null && lack(why) }

/** The pub and one member run 0.6.0. `finish` upgrades that member. */
async function mixedGroup(seed: number): Promise<Required<Omit<Setting, 'prefix'>>> {
  if (project === null) throw new Error(why)
  const { createRooms: create } = await project.load<typeof import('../../lib/entries/rooms.js')>('./rooms')
  const { openGroup } = await project.load<typeof import('../../lib/entries/private.js')>('./private')
  const group = await openGroup(secretOf('first'))
  const circle = await Circle.open(seed)
  const { world, room } = circle
  const old = await world.start({ host: 'old', create, options: () => ({ group }) })
  const finish = async (): Promise<void> => {
    delete old.options.create
    old.options.options = () => ({ group: circle.groups[0] })
    await circle.restart(old)
  }
  const devices = [old, await circle.member('ann'), await circle.member('bob')]
  return { world, room, server: await circle.pub('pub', { create }), devices, offsets: allClocks, finish }
}

test('loses no write under wrong clocks once a member of 0.6.0 has upgraded', options, async (t) => {
  t.deepEqual(await clockFaults(seeds, mixedGroup), [], toldOf(seeds))
})

test('loses no write beside a member of 0.6.0 when clocks are nearly right', options, async (t) => {
  const nearlyRight = async (seed: number) => ({ ...await mixedGroup(seed), offsets: [0, -20_000], finish: async () => {} })
  t.deepEqual(await clockFaults(seeds, nearlyRight), [], toldOf(seeds))
})

test('repairs the highest stamps of 0.6.0 after an upgrade when the clock is still centuries ahead', options, async (t) => {
  const { world, room, server, devices, finish } = await mixedGroup(1)
  const [old, ann] = devices as [Host, Host]
  old.options.aheadMs = Math.max(...allClocks)
  await old.use((store) => {
    for (const name of ['kept', 'deleted']) store.register(name).write('old')
    store.delete({ kind: 'register', name: 'deleted' })
  }, room)
  await finish()
  const stores = [await old.open(room), await ann.open(room)]
  for (const device of [old, ann]) world.connect(device, server)
  await world.run(20_000)
  stores[1]?.register('deleted').write('ann')
  await world.run(2_000)
  for (const store of stores) t.deepEqual([store.register('kept').value, store.register('deleted').value], ['old', 'ann'])
})
