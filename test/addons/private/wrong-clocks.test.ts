/**
 * Plays random histories of devices with wrong clocks: in groups, plain rooms and signed rooms.
 */
import test from 'tape'
import type { RoomOptions } from '../../../addons/entries/rooms.js'
import { signed } from '../../../addons/entries/signed.js'
import { World, type Host } from '../rooms/world.js'
import { person } from '../signed/hosts.js'
import { newestEverywhere } from '../../sim/newest-everywhere.js'
import { plant } from '../../sim/plant.js'
import { seedsOf, toldOf } from '../../sim/seeds.js'
import { slow } from '../../support/slow.js'
import { Circle } from './world/circle.js'
import { allClocks, clockFaults, slowClocks, type Setting } from './world/wrong-clocks.js'

const names = ['ann', 'bob', 'cyd']

function testClocks(name: string, settingOf: (seed: number) => Promise<Setting>): void {
  test(name, slow, async (t) => {
    const seeds = seedsOf(20)
    t.deepEqual(await clockFaults(seeds, settingOf), [], toldOf(seeds))
    t.teardown(plant(newestEverywhere))
    t.deepEqual(await clockFaults(seeds, settingOf), [], 'also when the newest changes come first')
  })
}

async function roomOf(seed: number, optionsOf: (host: string) => Promise<RoomOptions>): Promise<Setting> {
  const world = new World(seed)
  const start = (host: string): Promise<Host> => world.start({ host, options: () => optionsOf(host) })
  const devices: Host[] = []
  for (const name of names) devices.push(await start(name))
  return { world, room: 'notes', server: await start('server'), devices, offsets: allClocks }
}

testClocks("loses no write of a group when its members' clocks are wrong", async (seed) => {
  const circle = await Circle.open(seed)
  const devices: Host[] = []
  for (const name of names) devices.push(await circle.member(name))
  return { world: circle.world, room: circle.room, server: await circle.pub(), devices, offsets: allClocks }
})

testClocks("loses no write of a plain room when its devices' clocks are slow", async (seed) => {
  return { ...await roomOf(seed, async () => ({})), offsets: slowClocks }
})

testClocks("loses no write of a plain room under wrong clocks when all hosts have stamps: 'any'", (seed) => {
  return roomOf(seed, async () => ({ stamps: 'any' }))
})

testClocks("loses no write to an owned name under wrong clocks when all hosts have stamps: 'any'", async (seed) => {
  const setting = await roomOf(seed, async (device) => {
    const { keys } = person(device === 'server' ? 'server' : 'owner')
    return { stamps: 'any', signed: await signed({ keys, device, follow: 'all' }) }
  })
  return { ...setting, prefix: `${person('owner').id}/` }
})
