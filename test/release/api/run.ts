/**
 * Plays histories of the public API from the command line:
 *
 *     node --import tsx test/release/api/run.ts --seed 7                       plays and prints one
 *     node --import tsx test/release/api/run.ts --from 1 --count 100000        plays many, and shrinks failures
 *     node --import tsx test/release/api/run.ts --reverted-fixes --count 3000  reverts each bug fix in turn
 */
import { parseArgs } from 'node:util'
import * as index from '../../../index.js'
import * as sim from '../../../addons/entries/sim.js'
import { explore, lines } from './play.js'

const { values } = parseArgs({
  options: {
    seed: { type: 'string' },
    from: { type: 'string', default: '1' },
    count: { type: 'string', default: '300' },
    'reverted-fixes': { type: 'boolean', default: false },
    shown: { type: 'string', default: '5' }
  }
})

const api = { ...index, ...sim }
const [from, count] = values.seed === undefined ? [Number(values.from), Number(values.count)] : [Number(values.seed), 1]
if (values['reverted-fixes']) {
  const { findWithout, revertedFixes } = await import('./reverted-fixes.js')
  for (const fix of revertedFixes) {
    const found = await findWithout({ ...fix, seed: 1 }, api, count)
    console.log(
      `${found === null ? `NOT FOUND by ${count} histories` : `found by seed ${found.seed}`}: ${fix.name}\n    ${
        found?.faults[0]?.slice(0, 200)
      }`
    )
  }
  process.exit()
}
const startedAt = performance.now()
let failed = 0
for (let seed = from; seed < from + count; seed += 1) {
  const found = await explore(api, seed, failed < Number(values.shown))
  if (found === null) continue
  failed += 1
  console.log(failed <= Number(values.shown) ? lines(found).join('\n') : `seed ${seed}: ${found.faults[0]}`)
}
console.log(
  `${count} histories from seed ${from}: ${failed} failed, in ${((performance.now() - startedAt) / 1_000).toFixed(1)} s`
)
process.exitCode = failed > 0 ? 1 : 0
