/**
 * Runs a command and sets the exit code.
 *
 * Each failure is one sentence on stderr. A command exits silently when its reader closes
 * (`pull-gossip names | head -1`). A host keeps running, because log.ts writes its output.
 */
import { CommanderError } from 'commander'
import { isGossipError } from '../lib/base/errors.js'
import { withoutDatabases } from './common/database-url.js'
import { tooFewFiles } from './common/file-descriptors.js'
import { checkEnvironment } from './common/environment.js'
import { exits, Failure, messageOf, callersOf } from './common/exit-codes.js'
import { programOf } from './program.js'
import { plain } from './common/text.js'
import { refusePastedSecrets } from './groups/pasted-secrets.js'

process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE') {
    say(
      `the answer cannot be written: ${messageOf(error)}. If the command was to change something, that may have been done: ` +
        `check before you repeat it.`
    )
  }
  process.exit(error.code === 'EPIPE' ? 0 : exits.failed)
})
// A closed stderr does not affect the answer.
process.stderr.on('error', () => {})
process.on('uncaughtException', (error) => process.exit(report(error)))

run().catch((error: unknown) => {
  process.exitCode = report(error)
})

async function run(): Promise<void> {
  const program = programOf()
  refusePastedSecrets(process.env, process.argv.slice(2))
  checkEnvironment(program, process.env, process.argv.slice(2))
  await program.parseAsync()
}

/** Prints an error, and returns the exit code. */
function report(error: unknown): number {
  // Commander has printed the error. It also throws for help and version, with exit code 0.
  if (error instanceof CommanderError) {
    const hint = error.code === 'commander.excessArguments' ? hintOnExcess(error.message) : ''
    if (hint !== '') say(hint)
    return error.exitCode === 0 ? 0 : exits.usage
  }
  const shortage = tooFewFiles(error)
  say(shortage ?? messageOf(error))
  if (shortage !== null) return exits.failed
  if (error instanceof Failure) return error.exitCode
  if (isGossipError(error)) return error.code === 'ERR_OPTION' ? exits.usage : exits.failed
  say(`this error was unexpected; it occurred in ${callersOf(error) || 'no function of the program'}.`)
  return exits.failed
}

/** Returns a hint for the error "too many arguments", or an empty text. */
function hintOnExcess(message: string): string {
  const [, command, expected] = /^error: too many arguments(?: for '(.*?)')?\. Expected (\d+) /.exec(message) ?? []
  if (command === 'count') return 'count takes one file: run it once for each file.'
  if (command === 'decode') return 'frames come from stdin: pull-gossip decode < capture.'
  return expected === '0' ? '' : 'put quotes around a value that has spaces or braces.'
}

function say(text: string): void {
  process.stderr.write(`pull-gossip: ${plain(withoutDatabases(text))}\n`)
}
