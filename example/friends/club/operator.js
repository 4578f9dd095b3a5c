/**
 * Runs an operator's command at a running pub. It logs in with the keys in the pub's data folder.
 */
import { parseArgs } from 'node:util'
import { readValue } from './pub/data-folder.js'
import { Login } from './shared/login.js'

const usage = `Usage: node club/operator.js COMMAND [--data FOLDER]

  members          lists the identity and name of each member
  remove WHO       removes a member with their posts and photos, and replaces the invitation
  invitation       prints the invitation link
  new-invitation   replaces the invitation link`

/** A member's name must not move the cursor, or begin a line of its own. */
const lineOf = ({ identity, name }) => `${identity} ${name.replace(/[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]/gu, '?')}`.trim()

const commands = {
  members: async (login) => (await login.json('/club/operator/members')).map(lineOf),
  invitation: async (login) => [(await login.json('/club/me')).invitationLink],
  'new-invitation': async (login) => [(await login.json('/club/operator/new-invitation', {})).invitationLink],
  async remove(login, who) {
    const { removed, invitationLink } = await login.json('/club/operator/remove', { who })
    return [`Removed ${lineOf(removed)}`, `The invitation is now ${invitationLink}`]
  }
}

async function run() {
  const { values, positionals } = parseArgs({ options: { data: { type: 'string', default: 'data' } }, allowPositionals: true })
  const [command, ...words] = positionals
  if (!Object.hasOwn(commands, command) || (command === 'remove') !== (words.length > 0)) throw new Error(usage)
  const running = readValue(values.data, 'running')
  const notRunning = `No pub is running with the folder "${values.data}". Start it, or name its folder with --data.`
  if (running === undefined) throw new Error(notRunning)
  const keys = readValue(values.data, 'keys')
  const login = new Login({ keys, identity: keys.id, net: running.net, origin: running.origin, base: running.url })
  try {
    return await commands[command](login, words.join(' '))
  } catch (error) {
    throw error.cause?.code === 'ECONNREFUSED' ? new Error(notRunning) : error
  }
}

try {
  for (const line of await run()) console.log(line)
} catch (error) {
  console.error(error.message)
  process.exitCode = 1
}
