/**
 * Defines the commands `register set`, `register get` and `register clear`.
 */
import type { Command, Option } from 'commander'
import { Failure } from '../common/exit-codes.js'
import { endingFlag, flag } from '../common/flags.js'
import { jsonArgument } from '../common/parse-number.js'
import { shownJson } from '../common/text.js'
import { byIdentityFlag, printByIdentity, type IdentityFlags } from './identity.js'
import { ask, asks, begin, reads, printDoubts, type AskFlags, type Coherent } from './shared.js'

type RegisterFlags = AskFlags & { expire?: number | 'never'; text?: boolean }
type Answer = Coherent & { name: string; value: unknown; written: boolean }

export const textValueFlag = (): Option => flag('--text', 'the value is text, not JSON')

export function registerCommand(program: Command): void {
  const register = program.command('register').summary('write or read a JSON value; the last write wins')
    .description('Registers: one JSON value; the later write wins.')
  asks(register.command('set <name> <value>')).description('Writes a JSON value.')
    .addOption(endingFlag())
    .addOption(textValueFlag())
    .addHelpText(
      'after',
      `\nExamples:\n  $ pull-gossip register set level '{"debug":true}'\n` +
        `  $ pull-gossip register set motto 'any text' --text`
    )
    .action((name: string, value: string, flags: RegisterFlags) => (
      write(name, { value: flags.text === true ? value : jsonArgument(value) }, flags)
    ))
  asks(register.command('clear <name>')).description('Clears the register, so that it reads as never written.')
    .addOption(endingFlag())
    .addHelpText('after', '\nExample:\n  $ pull-gossip register clear level')
    .action((name: string, flags: RegisterFlags) => write(name, { clear: true }, flags))
  reads(register.command('get <name>'))
    .description(
      'Prints the value: text unchanged, other values as JSON. On a terminal, control characters are escaped. ' +
        'Exit code 1 if the register is empty.'
    )
    .addOption(byIdentityFlag())
    .addHelpText('after', '\nExamples:\n  $ pull-gossip register get level\n  $ pull-gossip register get level --json')
    .action((name: string, flags: IdentityFlags) => {
      const path = `/registers/${encodeURIComponent(name)}`
      if (flags.byIdentity === true) return printByIdentity(path, flags)
      return printRegister(path, flags, `nothing was written to register "${name}".`)
    })
}

async function write(name: string, what: object, flags: RegisterFlags): Promise<void> {
  await ask<Answer>(flags, `/registers/${encodeURIComponent(name)}`, { ...what, expire: flags.expire ?? null }, () => '')
}

/** Prints the value of the register at a path. Fails with the message `missing` if it has none. */
export async function printRegister(path: string, flags: AskFlags, missing: string): Promise<void> {
  const { client, terminal } = await begin(flags)
  const answer = await client.get(path) as Answer
  const { value, written } = answer
  const text = !written ? '' : typeof value === 'string' ? terminal.data(value) : shownJson(value)
  // Text with line ends is the content of a file: nothing is added to it.
  if (!terminal.json && text.includes('\n')) process.stdout.write(text)
  else terminal.answer(answer, () => text)
  printDoubts(terminal, flags, answer)
  if (!written && process.exitCode === undefined) throw new Failure(missing)
}
