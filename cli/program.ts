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
import { ownerCommands } from './commands/token-and-group.js'
import { registerCommand } from './commands/register.js'
import { decodeCommand } from './commands/decode.js'
import { deleteCommand } from './commands/delete.js'
import { expiringCommands } from './commands/expiring.js'
import { setCommand } from './commands/set.js'
import { shellCommands } from './commands/completion-and-man.js'
import { simCommand } from './commands/sim.js'
import { watchCommand } from './commands/watch.js'
import { demoCommand } from './demo/demo.js'
import { hostCommand } from './commands/host.js'
import { identityCommand } from './commands/identity.js'
import { journalCommand } from './commands/journal.js'
import { refuseDatabases, withoutDatabases } from './common/database-url.js'
import { expandPaths } from './common/paths.js'
import { refuseMisreadVariables } from './common/misread-variables.js'
import { spaceNotesOn } from './common/stray-spaces.js'
import { Terminal } from './common/terminal.js'
import { withSuggestion } from './common/suggestions.js'
import { version } from './common/version.js'

/** The headings of the help, each with the functions that add its commands. */
const groups: readonly [heading: string, adders: readonly ((program: Command) => void)[]][] = [
  ['Run a host:', [hostCommand]],
  [
    'Read and write the data of a running host:',
    [counterCommand, registerCommand, setCommand, addedCommands, expiringCommands, deleteCommand, countCommand]
  ],
  ['Send and receive events:', [busCommands]],
  ['Inspect a running host:', [factCommands, membersCommand, watchCommand]],
  ["Manage a host's files:", [journalCommand, identityCommand]],
  ['Manage a pub, which is a server for private groups:', [ownerCommands]],
  ['Try out, measure and debug:', [demoCommand, simCommand, benchCommand, decodeCommand]],
  ['Help:', [shellCommands]]
]

/** Creates the root command with all subcommands. */
export function programOf(): Command {
  const program = new Command('pull-gossip')
    .description('A replicated store of counters, registers and sets: run, query and watch hosts.')
    .version(version, '-V, --version')
    .exitOverride()
    .hook('preAction', (_, command) => refuseDatabases(command))
    .hook('preAction', (_, command) => refuseMisreadVariables(command))
    .hook('preAction', (_, command) => expandPaths(command))
    .hook('preAction', (_, command) => warnOfSpaces(command))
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
  for (const [heading, adders] of groups) {
    program.commandsGroup(heading)
    for (const add of adders) add(program)
  }
  program.helpCommand('help [command]', 'show the help for a command')
  inherit(program, program, program.name())
  return program
}

/** A host puts these warnings into its log instead (host/flag-warnings.ts). */
function warnOfSpaces(command: Command): void {
  if (command.name() === 'host') return
  for (const note of spaceNotesOn(command)) new Terminal(false).note(note)
}

/**
 * Copies the program's settings to all subcommands. An error points to the help of its own command.
 */
function inherit(command: Command, program: Command, words: string): void {
  command.copyInheritedSettings(program)
  command.showHelpAfterError(`(${words} --help ${command.commands.length > 0 ? 'lists the commands' : 'says what it takes'})`)
  command.configureOutput({ outputError: (text, write) => write(withSuggestion(withoutDatabases(text), command)) })
  for (const below of command.commands) inherit(below, program, `${words} ${below.name()}`)
}
