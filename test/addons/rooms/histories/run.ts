/**
 * Plays random histories of rooms for the command line (test/sim/run.ts).
 */
import { plant } from '../../../sim/plant.js'
import { mutations } from '../mutations/mutations.js'
import { traceFrames } from '../world/wire.js'
import { play, roomsHistory, shrink } from './history.js'
import { scriptOf } from './script.js'

/** Plays `count` histories, with the planted bug of that name if one is given. Returns whether all went well. */
export async function runRooms(from: number, count: number, mutationName?: string): Promise<boolean> {
  const mutation = mutations.find(({ name }) => name === mutationName)
  if (mutationName !== undefined && mutation === undefined) {
    throw new Error(`there is no mutation "${mutationName}"; there are:\n${mutations.map(({ name }) => name).join('\n')}`)
  }
  plant(mutation?.patches ?? [])
  const failed = []
  for (let seed = from; seed < from + count; seed += 1) {
    const faults = await roomsHistory(seed)
    if (faults.length > 0 && failed.push(seed) <= 10) console.log([`seed ${seed}:`, ...faults.slice(0, 3)].join('\n  '))
  }
  if (count === 1 && failed.length > 0) await printShrunk(from)
  console.log(`${count} histories of rooms from seed ${from}: ${failed.length} failed`, failed.join(' '))
  return failed.length === 0
}

async function printShrunk(seed: number): Promise<void> {
  const script = await shrink(scriptOf(seed))
  const { hosts, routes, steps, ...rest } = script
  console.log('shrunk to:')
  for (const line of [rest, ...hosts, ...routes, ...steps]) console.log(`  ${JSON.stringify(line)}`)
  if (process.env['TRACE'] !== undefined) traceFrames()
  console.log((await play(script)).join('\n'))
}
