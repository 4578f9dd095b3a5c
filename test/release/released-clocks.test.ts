/**
 * Plays random histories of a group with wrong clocks, beside a pub and a member of 0.6.0.
 */
import { secretOf } from '../private/groups.js'
import { Circle } from '../private/world/circle.js'
import { allClocks, testClocks, type Setting } from '../private/world/wrong-clocks.js'
import { lack } from '../support/lack.js'
import { openRelease } from '../support/released.js'

const { project, why } = openRelease('0.6.0')
const options = { skip: why !== null && lack(why) }

/** The pub and one member run 0.6.0. `finish` upgrades that member. */
async function mixedGroup(seed: number): Promise<Required<Omit<Setting, 'prefix'>>> {
  if (project === null) throw new Error(why)
  const { createRooms: create } = await project.load<typeof import('../../lib/rooms/index.js')>('./rooms')
  const { openGroup } = await project.load<typeof import('../../lib/private/index.js')>('./private')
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

testClocks('loses no write under wrong clocks once a member of 0.6.0 has upgraded', mixedGroup, options)

testClocks('loses no write beside a member of 0.6.0 when clocks are nearly right', async (seed) => {
  return { ...await mixedGroup(seed), offsets: [0, -20_000], finish: async () => {} }
}, options)
