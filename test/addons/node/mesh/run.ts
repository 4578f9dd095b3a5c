/**
 * Plays the scenarios of the mesh by hand, and prints the worst figure of each.
 *
 * `node --import tsx test/addons/node/mesh/run.ts HOSTS [SEEDS] [WORD]` plays those whose name has the word.
 */
import { scenarios } from './scenarios.js'

const [size = '8', seeds = '1', word = ''] = process.argv.slice(2)

for (const [name, play] of Object.entries(scenarios).filter(([one]) => one.includes(word))) {
  const worst: Record<string, number> = {}
  for (let seed = 1; seed <= Number(seeds); seed += 1) {
    const { faults, figures } = await play(Number(size), seed)
    for (const [what, figure] of Object.entries(figures)) worst[what] = Math.max(worst[what] ?? 0, figure)
    for (const fault of faults) console.log(`seed ${seed}: ${fault}`)
    if (faults.length > 0) process.exitCode = 1
  }
  console.log(`${name}: ${Object.entries(worst).map(([what, figure]) => `${what} ${figure}`).join(', ')}`)
}
