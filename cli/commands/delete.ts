/**
 * Defines the command `delete`.
 */
import type { Command } from 'commander'
import { exits, Failure } from '../common/exit-codes.js'
import { textFlag } from '../common/flags.js'
import { deletableKinds } from '../common/kinds.js'
import { asks, begin, printAnswer, printRepeated, repeats, type AskFlags, type Coherent } from './shared.js'

type DeleteFlags = AskFlags & { kind?: string; prefix?: string; once?: string }
type Deleted = Coherent & { deleted: number; kept?: number; repeated?: boolean }

/** How much longer than for other writes the command waits. A prefix may have millions of names. */
const deleteAllMs = 600_000

export function deleteCommand(program: Command): void {
  repeats(asks(program.command('delete [name]'))).summary('delete counters, registers and sets, by name or prefix')
    .description(
      'Deletes the counter, register and set of a name, or of all names with a prefix. Prints how many were deleted. ' +
        'Writes that this host has not seen yet survive. A signed host deletes only what its own identity wrote.'
    )
    .addOption(textFlag('--prefix <text>', 'delete all names that begin with it; only on the command line'))
    .addOption(textFlag('--kind <kind>', `delete only this kind: ${deletableKinds.join(', ')}`))
    .addHelpText('after', '\nExamples:\n  $ pull-gossip delete calls\n  $ pull-gossip delete --prefix votes/ --kind counter')
    .action(remove)
}

async function remove(name: string | undefined, flags: DeleteFlags, command: Command): Promise<void> {
  // With PULL_GOSSIP_PREFIX, which is meant for lists, a missing name would delete all of them.
  const prefix = command.getOptionValueSource('prefix') === 'cli' ? flags.prefix : undefined
  if ((name === undefined) === (prefix === undefined)) {
    throw new Failure('give either a name or --prefix on the command line; nothing was deleted.', exits.usage)
  }
  const { kind, once } = flags
  const query = new URLSearchParams(prefix === undefined ? { name: name ?? '' } : { prefix })
  if (kind !== undefined) query.set('kind', kind)
  const { client, terminal } = await begin(flags)
  const answer = await client.post(`/names?${query}`, { once }, prefix === undefined ? 0 : deleteAllMs, 'DELETE') as Deleted
  printAnswer(terminal, flags, answer, ({ deleted }) => String(deleted))
  printRepeated(terminal, answer)
  if (answer.deleted > 0 || answer.kept !== undefined || answer.repeated === true || terminal.json) return
  const hint = /[*?]/.test(name ?? prefix ?? '') ? '; delete takes a name or a --prefix, not a pattern' : ''
  terminal.note(`no ${kind ?? 'counter, register or set'} has that ${prefix === undefined ? 'name' : 'prefix'}${hint}`)
}
