/**
 * Runs an operator's command at a running pub. Without a command, it lists them.
 */
import { operate } from 'pull-gossip/club-server'

try {
  for (const line of await operate(process.argv.slice(2))) console.log(line)
} catch (error) {
  console.error(error.message)
  process.exitCode = 1
}
