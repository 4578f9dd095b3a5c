/**
 * Plays random histories of waits for the command line (test/sim/run.ts), and shrinks one that fails.
 */
import { plant } from '../plant.js'
import { traceFrames } from '../../addons/rooms/world/wire.js'
import { play } from './history.js'
import { mutations } from './mutations.js'
import { scriptOf, sorts, type Script } from './script.js'

/** Plays `count` histories, with the planted bug of that name if one is given. Returns whether all went well. */
export async function runWaits(sortName: string, from: number, count: number, mutationName?: string): Promise<boolean> {
  const sort = sorts.find((one) => one === sortName)
  if (sort === undefined) throw new Error(`there are no waits of "${sortName}"; there are: ${sorts.join(', ')}`)
  const mutation = mutations.find(({ name }) => name === mutationName)
  if (mutationName !== undefined && mutation === undefined)
    throw new Error(`there is no mutation "${mutationName}"; there are:\n${mutations.map(({ name }) => name).join('\n')}`)
  const undo = plant(mutation?.patches ?? [])
  const seedsByFault = new Map<string, number[]>()
  for (let seed = from; seed < from + count; seed += 1) {
    const [fault] = await play(scriptOf(seed, sort))
    if (fault !== undefined) seedsByFault.set(sortOf(fault), [...seedsByFault.get(sortOf(fault)) ?? [], seed])
  }
  for (const [fault, seeds] of seedsByFault) console.log(`${seeds.length} × ${fault}: seeds ${seeds.slice(0, 10).join(' ')}`)
  if (count === 1 && seedsByFault.size > 0) await printShrunk(scriptOf(from, sort))
  console.log(`${count} histories of waits from seed ${from}: ${[...seedsByFault.values()].flat().length} failed`)
  undo()
  return seedsByFault.size === 0
}

/** A fault without its names and numbers. */
function sortOf(fault = ''): string {
  return fault.replace(/: .*/, '').replace(/@\S+/g, 'ann').replace(/\w+:?\/\S+|\b(ann|bob|east|west)\b/g, '…')
}

async function printShrunk(script: Script): Promise<void> {
  const shrunk = await shrink(script)
  console.log('shrunk to:', JSON.stringify(shrunk.starts))
  if (process.env['TRACE'] !== undefined) traceFrames()
  await play(shrunk, console.log)
}

/** Leaves out steps, and then options, for as long as the history still fails in the same way. */
async function shrink(script: Script): Promise<Script> {
  let best = script
  const sort = sortOf((await play(script))[0])
  const attempt = async (change: Partial<Script>): Promise<void> => {
    if (sortOf((await play({ ...best, ...change }))[0]) === sort) best = { ...best, ...change }
  }
  for (const size of [16, 4, 2, 1, 1, 1]) {
    for (let at = best.steps.length - size; at >= 0; at -= size)
      await attempt({ steps: best.steps.filter((_, i) => i < at || i >= at + size) })
  }
  const options = [
    'aheadMs',
    'expect',
    'hasJournal',
    'hearsUndelivered',
    'isRenamed',
    'isSlow',
    'latencyMs',
    'redialMs',
    'off',
    'labels'
  ]
  for (const option of [...options, 'timeoutMs']) {
    const without = <T extends object>(object: T): T =>
      Object.fromEntries(Object.entries(object).filter(([key]) => key !== option)) as T
    for (const [machine, start] of Object.entries(best.starts))
      await attempt({ starts: { ...best.starts, [machine]: without(start) } })
    for (const [at, step] of best.steps.entries())
      if (option in step) await attempt({ steps: best.steps.map((one, i) => (i === at ? without(one) : one)) })
  }
  return best
}
