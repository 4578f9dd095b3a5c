/**
 * Defines the commands `token` and `group`, for the operator of a pub. `../groups/operator-commands.ts` runs them.
 */
import type { Command } from 'commander'
import { schemaFlag } from '../common/database-url.js'
import { flag, numberFlag, sizeFlag, textFlag } from '../common/flags.js'
import type { OperatorFlags } from '../groups/operator-commands.js'

const actions = () => import('../groups/operator-commands.js')

const where = "Works on the pub's folder or database. A running pub applies a change within about a second."

export function ownerCommands(program: Command): void {
  tokenCommands(program.command('token').summary('manage the tokens that let people create groups').description(where))
  groupCommands(program.command('group').summary('reassign, release or delete a group').description(where))
}

function tokenCommands(token: Command): void {
  withQuota(below(token, 'issue <owner>', 'issue ann')).summary('print a new token for a person')
    .description(
      'Prints a token with which a person creates and moves groups. The pub keeps only its hash. ' +
        'A former token of that person becomes invalid, and the groups stay.'
    )
    .action(async (owner: string, flags: OperatorFlags) => (await actions()).issueToken(owner, flags))
  below(token, 'list', 'list').summary('list the owners and their quotas')
    .description('Lists each owner, with the use of the quota. With --json, it also names their rooms.')
    .action(async (flags: OperatorFlags) => (await actions()).listOwners(flags))
  below(token, 'withdraw <owner>', 'withdraw ann').summary("make a person's token invalid")
    .description('The person can no longer create, move or end groups. The groups go on.')
    .action(async (owner: string, flags: OperatorFlags) => (await actions()).withdrawToken(owner, flags))
  withQuota(below(token, 'quota <owner>', 'quota ann --rooms-max 100')).summary("change a person's quota")
    .description('Changes the given bounds, and keeps the token. A lower quota deletes nothing.')
    .action(async (owner: string, flags: OperatorFlags) => (await actions()).setQuota(owner, flags))
}

function groupCommands(group: Command): void {
  const room = 'group1-Zk3vQ9xT0bLm7RwYc2HsNa'
  below(group, 'reassign <room> <owner>', `reassign ${room} bob`).summary('give a group to another owner')
    .description("Takes the name of the group's current room, as the status page shows it.")
    .addOption(textFlag('--tickets <path>', "the pub's tickets file, for a group that is listed there"))
    .action(async (name: string, owner: string, flags: OperatorFlags) => (await actions()).reassign(name, owner, flags))
  below(group, 'release [room]', `release ${room}`).summary('serve a restored group without its owner')
    .description(
      'After a start with --restored, the pub serves a group only once its owner has connected. This command ends that ' +
        'wait, so members who were removed after the backup get in again.'
    )
    .addOption(flag('--all', 'release all groups'))
    .action(async (name: string | undefined, flags: OperatorFlags) => (await actions()).release(name, flags))
  below(group, 'delete <room>', `delete ${room}`).summary("delete an owner's room for good")
    .description('Ends the group with this room, or deletes the old room of an unfinished move. Members keep their copies.')
    .action(async (name: string, flags: OperatorFlags) => (await actions()).deleteRoom(name, flags))
}

function below(parent: Command, usage: string, example: string): Command {
  return parent.command(usage)
    .addOption(textFlag('--journal <folder>', "the pub's folder, or its postgres:// URL").makeOptionMandatory())
    .addOption(schemaFlag())
    .addOption(flag('--json', 'print JSON'))
    .addHelpText('after', `\nExample:\n  $ pull-gossip ${parent.name()} ${example} --journal rooms`)
}

function withQuota(command: Command): Command {
  return command
    .addOption(numberFlag('--rooms-max <number>', 'the rooms that this owner may have'))
    .addOption(
      sizeFlag('--room-bytes-max <bytes>', "the memory of each of those rooms, like 64MB; by default the pub's limit bytesMax")
    )
    .addOption(numberFlag('--daily-max <number>', 'the new rooms that this owner gets within 24 hours'))
}
