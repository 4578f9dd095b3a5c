/**
 * Assembles the commands, and defines their shared help and error output.
 */
import { Command } from 'commander'
import { addedCommands } from './commands/added-kinds.js'
import { benchCommand } from './commands/bench.js'
import { busCommands } from './commands/bus.js'
import { countCommand } from './commands/count.js'
import { counterCommand } from './commands/counter.js'
import { factCommands } from './commands/status.js'
import { membersCommand } from './commands/members.js'
import { ownerCommands } from './commands/owners.js'
import { registerCommand } from './commands/register.js'
import { decodeCommand } from './commands/decode.js'
import { deleteCommand } from './commands/delete.js'
import { expiringCommands } from './commands/expiring.js'
import { setCommand } from './commands/set.js'
import { shellCommands } from './commands/shell.js'
import { simCommand } from './commands/sim.js'
import { watchCommand } from './commands/watch.js'
import { demoCommand } from './demo/demo.js'
import { hostCommand } from './commands/host.js'
import { identityCommand } from './commands/identity.js'
import { journalCommand } from './commands/journal.js'
import { refuseDatabases, withoutDatabases } from './common/database-url.js'
import { flagByMeaning } from './common/meanings.js'
import { expandPaths } from './common/paths.js'
import { version } from './common/version.js'

/** Creates the root command with all subcommands. */
export function programOf(): Command {
  const program = new Command('pull-gossip')
    .description('A replicated store of counters, registers and sets: run, query and watch hosts.')
    .version(version, '-V, --version')
    .helpCommand('help [command]', 'help for a command')
    .exitOverride()
    .hook('preAction', (_, command) => refuseDatabases(command))
    .hook('preAction', (_, command) => expandPaths(command))
    .addHelpText(
      'after',
      `
Every flag has an environment variable: --http-write is PULL_GOSSIP_HTTP_WRITE=1.

Exit codes:
  0  done
  1  it failed, the host refused, or the answer is no (\`set has\`); or a write got no answer, and may have been done
  2  the command line or stdin is invalid
  3  --require-coherent, and some expected host was not heard from
  4  no running host answers
  130, 143  ended by SIGINT, SIGTERM; a host then stops cleanly, with 0

A network in two terminals:
  $ pull-gossip host --host alpha --listen tcp://127.0.0.1:4000 --http 8080
  $ pull-gossip host --host beta --connect tcp://127.0.0.1:4000
and from a third
  $ pull-gossip counter incr calls 5 --host alpha
  $ pull-gossip counter get calls --host beta`
    )
  hostCommand(program)
  counterCommand(program)
  registerCommand(program)
  setCommand(program)
  addedCommands(program)
  expiringCommands(program)
  deleteCommand(program)
  factCommands(program)
  membersCommand(program)
  watchCommand(program)
  busCommands(program)
  countCommand(program)
  journalCommand(program)
  identityCommand(program)
  ownerCommands(program)
  demoCommand(program)
  simCommand(program)
  benchCommand(program)
  decodeCommand(program)
  shellCommands(program)
  inherit(program, program, program.name())
  return program.configureOutput({
    outputError: (text, write) => write(withFlagHint(withOwners(withoutDatabases(text), program), program))
  })
}

/**
 * Copies the program's settings to all subcommands. An error points to the help of its own command.
 */
function inherit(command: Command, program: Command, words: string): void {
  command.copyInheritedSettings(program)
  command.showHelpAfterError(`(${words} --help ${command.commands.length > 0 ? 'lists the commands' : 'says what it takes'})`)
  command.configureOutput({ outputError: (text, write) => write(withFlagHint(withoutDatabases(text), command)) })
  for (const below of command.commands) inherit(below, program, `${words} ${below.name()}`)
}

/** Adds a hint to "unknown option" if the flag has another name, or a subcommand takes it. */
function withFlagHint(text: string, command: Command): string {
  const [, flag = ''] = /^error: unknown option '([^'=]+)/.exec(text) ?? []
  const meant = flagByMeaning(flag.slice(2), command)
  if (meant !== undefined) return `error: unknown option '${flag}'\n(Did you mean ${meant.flags}?)\n`
  const isBelow = ({ options, commands: below }: Command): boolean => (
    options.some(({ long }) => long === flag) || below.some(isBelow)
  )
  return flag !== '' && command.commands.some(isBelow) ? `${text}(Write ${flag} at the end, behind the command.)\n` : text
}

/** Commands, by the words that other programs or the docs use for them. */
const otherWords: ReadonlyMap<string, readonly string[]> = new Map([
  ['bus', ['emit', 'listen']],
  ['events', ['listen']],
  ['publish', ['emit']],
  ['subscribe', ['listen']],
  ['start', ['host']],
  ['run', ['host']],
  ['serve', ['host']],
  ['list', ['names']],
  ['del', ['delete']],
  ['remove', ['delete']],
  ['status', ['health', 'stats']],
  ['info', ['stats']]
])

/**
 * Improves the suggestion for an unknown command: `counter get` for `get`, and `host` for `start`.
 */
function withOwners(text: string, program: Command): string {
  const [error, word = ''] = /^error: unknown command '(.*)'/.exec(text) ?? []
  const owners = otherWords.get(word) ?? program.commands
    .filter(({ commands }) => commands.some((below) => below.name() === word))
    .map((owner) => `${owner.name()} ${word}`)
  return owners.length === 0 ? text : `${error}\n(Did you mean ${owners.length > 1 ? 'one of ' : ''}${owners.join(', ')}?)\n`
}
