/**
 * Defines the commands `members ls` and `members rm`. Their route is in `http/routes/members.ts`.
 */
import type { Command } from 'commander'
import type { Member } from '../../addons/node/mesh/members.js'
import { moment, plain, table } from '../common/text.js'
import { ask, asks, reads, type AskFlags, type Coherent } from './shared.js'

type Members = Coherent & { value: Member[] }

export function membersCommand(program: Command): void {
  const members = program.command('members').summary('list all hosts of the network, or remove one that is gone')
    .description('Lists or removes members. Without a command, it runs ls.')
  reads(members.command('ls', { isDefault: true }))
    .description('Lists all members, also those without a link to this host: there, missing or closed, and since when.')
    .addHelpText('after', '\nExample:\n  $ pull-gossip members')
    .action(list)
  asks(members.command('rm <member>'))
    .description('Takes a missing or closed member off the lists of all hosts. If it runs again, it is a member again.')
    .addHelpText('after', '\nExample:\n  $ pull-gossip members rm gamma')
    .action(async (member: string, flags: AskFlags) => {
      await ask<Members>(flags, '/members', { remove: member }, () => `removed ${plain(member)}`)
    })
}

async function list(flags: AskFlags): Promise<void> {
  // Loaded here, because its Unicode tables would slow the start of every command.
  const { default: widthOf } = await import('string-width')
  await ask<Members>(flags, '/members', null, ({ value }) => {
    const rows = value.map(({ host, state, since, uris }) => [plain(host), state, moment(since), plain(uris.join(' '))])
    return table([['host', 'state', 'since', 'addresses'], ...rows], widthOf)
  })
}
