/**
 * Plays random histories of clients for the command line (test/sim/run.ts), and shrinks one that fails.
 */
import { plant } from '../../../sim/plant.js'
import { clientHistory, play } from './history.js'
import { mutations } from './mutations.js'
import { scriptOf, type Script } from './script.js'

/** Plays `count` histories, with the planted bug of that name if one is given. Returns whether all went well. */
export async function runClients(from: number, count: number, mutationName?: string): Promise<boolean> {
  const mutation = mutations.find(({ name }) => name === mutationName)
  if (mutationName !== undefined && mutation === undefined) {
    throw new Error(`there is no mutation "${mutationName}"; there are:\n${mutations.map(({ name }) => name).join('\n')}`)
  }
  plant(mutation?.patches ?? [])
  const failed = []
  for (let seed = from; seed < from + count; seed += 1) {
    const [fault] = await clientHistory(seed)
    if (fault === undefined) continue
    if (failed.push(seed) <= 30) console.log(`seed ${seed}: ${fault}`)
    if (count === 1) await printShrunk(scriptOf(seed), fault.slice(0, fault.indexOf(':') + 1))
  }
  console.log(`${count} histories of clients from seed ${from}: ${failed.length} failed`, failed.join(' '))
  return failed.length === 0
}

async function printShrunk(script: Script, rule: string): Promise<void> {
  const shrunk = await shrink(script, rule)
  console.log(`shrunk to ${JSON.stringify({ ...shrunk, steps: shrunk.steps.length })}`)
  await play(shrunk, console.log)
}

/** Removes steps and features, as long as the history breaks the same rule. */
async function shrink(script: Script, rule: string): Promise<Script> {
  const tryWith = async (change: Partial<Script>): Promise<boolean> => {
    const isBroken = (await play({ ...script, ...change })).some((fault) => fault.startsWith(rule))
    if (isBroken) script = { ...script, ...change }
    return isBroken
  }
  for (const size of [32, 8, 2, 1]) {
    for (let at = script.steps.length - size; at >= 0; at -= size) {
      const [before, [next, ...rest]] = [script.steps.slice(0, at), script.steps.slice(at + size)]
      // The later steps first keep their times.
      const afterMs = script.steps.slice(at, at + size + 1).reduce((sum, step) => sum + step.afterMs, 0)
      await tryWith({ steps: next === undefined ? before : [...before, { ...next, afterMs }, ...rest] })
    }
  }
  const plain = { hubs: 1, tabs: 1, hasKeep: false, isRoom: false, lacksJournal: false, hasSmallTable: false, skewMs: 0 }
  for (const [name, value] of Object.entries(plain)) await tryWith({ [name]: value })
  return script
}
