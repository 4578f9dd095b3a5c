/**
 * Defines the command `identity`, and the flag `--by-identity` of reads.
 */
import { existsSync } from 'node:fs'
import type { Command, Option } from 'commander'
import { isIdentity } from '../../lib/protocol/signed/identity.js'
import { Failure } from '../common/exit-codes.js'
import { flag } from '../common/flags.js'
import { Terminal } from '../common/terminal.js'
import { plain, shownJson } from '../common/text.js'
import { begin, printAnswer, type AskFlags, type Coherent } from './shared.js'

export type IdentityFlags = AskFlags & { byIdentity?: boolean }

export const byIdentityFlag = (): Option => flag('--by-identity', 'of a signed host: print each identity with its own value')

export function identityCommand(program: Command): void {
  program.command('identity <file>').summary('create or show the key pair of a host that signs its writes')
    .description(
      'Prints the public identity of a secret file in the format of ssb-keys. Creates the file if it is missing, and never replaces one. ' +
        'An identity in place of the file is printed as it is.'
    )
    .addOption(flag('--json', 'print JSON'))
    .addHelpText(
      'after',
      '\nExamples:\n  $ pull-gossip identity pub.secret\n  $ pull-gossip identity ~/.ssb/secret >> follows.txt'
    )
    .action(async (file: string, _: unknown, command: Command) => {
      const { createIdentity, readIdentity } = await import('../host/identity-file.js')
      const [path = file] = command.processedArgs as string[]
      const terminal = new Terminal(command.opts<{ json?: boolean }>().json === true)
      if (isIdentity(file.trim())) return terminal.answer({ identity: file.trim(), created: false }, () => file.trim())
      const created = !existsSync(path) && await createIdentity(path)
      const { identity } = await readIdentity(path)
      if (created && !terminal.json) terminal.note(`created ${plain(path)}: keep it secret, and keep a backup`)
      terminal.answer({ identity, created }, () => identity)
    })
}

/** Prints one line for each identity that has a value at a path: the identity, and the value as JSON. */
export async function printByIdentity(path: string, flags: AskFlags): Promise<void> {
  const { client, terminal } = await begin(flags)
  const answer = await client.get(`${path}${path.includes('?') ? '&' : '?'}byIdentity=1`) as Coherent & { byIdentity?: object }
  const { byIdentity } = answer
  if (byIdentity === undefined) throw new Failure('that host runs a version without identities: update it.')
  printAnswer(terminal, flags, answer, () => (
    Object.entries(byIdentity).map(([identity, value]) => `${plain(identity)}  ${shownJson(value)}`).join('\n')
  ))
}
