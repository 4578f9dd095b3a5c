/**
 * Plays random histories of a group with wrong clocks, beside a pub and a member of the released version.
 */
import test from 'tape'
import { secretOf } from '../addons/private/groups.js'
import { Circle } from '../addons/private/world/circle.js'
import { allClocks, clockFaults, type Setting } from '../addons/private/world/wrong-clocks.js'
import { seedsOf, toldOf } from '../sim/seeds.js'
import { forEachRelease, type Project } from '../support/released.js'

const seeds = seedsOf(20)

/** The pub and one member run the released version. `finish` upgrades that member. */
async function mixedGroup(project: Project, seed: number): Promise<Required<Omit<Setting, 'prefix'>>> {
  const { createRooms: create } = await project.load<typeof import('../../addons/entries/rooms.js')>('./rooms')
  const { openGroup } = await project.load<typeof import('../../addons/entries/private.js')>('./private')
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

forEachRelease('wrong clocks beside hosts', (project, version) => {
  test(`loses no write under wrong clocks once a member of ${version} has upgraded`, async (t) => {
    t.deepEqual(await clockFaults(seeds, (seed) => mixedGroup(project, seed)), [], toldOf(seeds))
  })

  test(`loses no write beside a member of ${version} when clocks are nearly right`, async (t) => {
    const nearlyRight = async (seed: number) => ({
      ...await mixedGroup(project, seed),
      offsets: [0, -20_000],
      finish: async () => {}
    })
    t.deepEqual(await clockFaults(seeds, nearlyRight), [], toldOf(seeds))
  })
})
