/**
 * Checks that ten idle minutes cost hosts of rooms only the pings of their wires.
 */
import { minute, type Host, type World } from './world.js'

/** Lets ten minutes pass, and returns the costs that were too high. */
export async function idleFaults(world: World, hosts: readonly Host[]): Promise<string[]> {
  const { clock, wires } = world
  const costs = () => ({
    bytes: wires.reduce((sum, { bytes }) => sum + bytes, 0),
    timers: clock['made'],
    'disk writes': hosts.reduce((sum, { disk }) => sum + disk.writeCount, 0),
    loads: hosts.reduce((sum, { disk }) => sum + disk.loads.length, 0),
    'lost wires': wires.filter(({ isUp }) => !isUp).length
  })
  const costsMax = { bytes: 12_000 * wires.length, timers: 1_500 * wires.length, 'disk writes': 0, loads: 0, 'lost wires': 0 }
  const before = costs()
  await world.run(10 * minute)
  const after = costs()
  return (Object.keys(costsMax) as (keyof typeof costsMax)[]).flatMap((cost) => {
    const [count, max] = [after[cost] - before[cost], costsMax[cost]]
    return count > max ? [`idle: ${count} ${cost} in ten minutes, instead of at most ${max}`] : []
  })
}
