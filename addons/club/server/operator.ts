/**
 * Runs an operator's command at a running pub. It logs in with the keys in the pub's data folder.
 */
import { parseArgs } from 'node:util'
import { isObject } from '../../../lib/base/json.js'
import type { SsbKeys } from '../../entries/signed.js'
import { Login } from '../shared/login.js'
import { Refusal } from '../shared/refusal.js'
import { readValue, type Running } from './data-folder.js'
import { lineOf, type Named } from './member-names.js'
import type { ListedForOperator } from './operator-routes.js'

const usage = `Usage: node club/operator.js COMMAND [--data FOLDER]

  members          lists the identity and name of each member
  members --long   also shows when each has joined, and which accounts are deleted
  remove WHO       removes a member with their posts and photos, and replaces the invitation
  invitation       prints the invitation link
  new-invitation   replaces the invitation link, and lets people join again after a restore`

type Invitation = { invitationLink: string }
type Removal = Invitation & { removed: Named; isUnknown?: boolean }
type Command = (login: Login, given: { who: string; isLong: boolean }) => Promise<string[]>

function longLineOf(member: ListedForOperator): string {
  const joined = member.joinedAt === null ? 'unknown' : `${new Date(member.joinedAt).toISOString().slice(0, 16)}Z`
  const state = member.isUnconfirmed ? 'unconfirmed' : member.isDeleted ? 'deleted' : 'member'
  return lineOf(member, joined.padEnd(17), state.padEnd(11))
}

const commands: Record<string, Command> = {
  async members(login, { isLong }) {
    const members = await login.json<ListedForOperator[]>('/club/operator/members')
    return members.map((one) => (isLong ? longLineOf(one) : lineOf(one)))
  },
  invitation: async (login) => [(await login.json<Invitation>('/club/me')).invitationLink],
  'new-invitation': async (login) => [(await login.json<Invitation>('/club/operator/new-invitation', {})).invitationLink],
  async remove(login, { who }) {
    const { removed, isUnknown = false, invitationLink } = await login.json<Removal>('/club/operator/remove', { who })
    const outcome = isUnknown
      ? `No such member is known: ${removed.identity}. That identity is now blocked, but all in the list "members" stay.`
      : `Removed ${lineOf(removed)}`
    return [outcome, `The invitation is now ${invitationLink}`]
  }
}

function readFolder(folder: string): [Running | undefined, SsbKeys | undefined] {
  try {
    return [readValue(folder, 'running'), readValue(folder, 'keys')]
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EACCES') throw error
    throw new Refusal(403, `You may not read the folder "${folder}". Repeat the command as the user who runs the pub.`)
  }
}

/**
 * Runs an operator's command, such as `['remove', 'Bob']`, at the pub that runs on this machine.
 * Resolves with the lines to print. Rejects with an error whose message is for the operator.
 */
export async function operate(args: readonly string[]): Promise<string[]> {
  const options = { data: { type: 'string', default: 'data' }, long: { type: 'boolean', default: false } } as const
  const { values: { data, long }, positionals: [name = '', ...words] } = parseArgs({
    args: [...args],
    options,
    allowPositionals: true
  })
  const command = Object.hasOwn(commands, name) ? commands[name] : undefined
  if (command === undefined || (name === 'remove') !== (words.length > 0)) throw new Refusal(400, usage)
  const [running, keys] = readFolder(data)
  const notRunning = new Refusal(503, `No pub is running with the folder "${data}". Start it, or name its folder with --data.`)
  if (running === undefined || keys === undefined) throw notRunning
  const login = new Login({ keys, identity: keys.id, net: running.net, origin: running.origin, base: running.url })
  try {
    return await command(login, { who: words.join(' '), isLong: long })
  } catch (error) {
    throw error instanceof Error && isObject(error.cause) && error.cause['code'] === 'ECONNREFUSED' ? notRunning : error
  }
}
