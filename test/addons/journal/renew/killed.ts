/**
 * Renews a journal, and kills its own process in the middle of a step: `killed.ts FROM TO STEP`.
 */
import { renew } from '../../../../addons/entries/journal.js'

const [from = '', to = '', last] = process.argv.slice(2)

await renew({
  from,
  to,
  onProgress({ step, done }) {
    if (step === last && done > 6_000) process.kill(process.pid, 'SIGKILL')
  }
})
