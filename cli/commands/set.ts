/**
 * Defines the commands `set add`, `set rm`, `set has`, `set ls` and `set clear`.
 */
import type { Command } from 'commander'
import { exits } from '../common/exit-codes.js'
import { endingFlag } from '../common/flags.js'
import { plain } from '../common/text.js'
import { byIdentityFlag, printByIdentity, type IdentityFlags } from './identity.js'
import { ask, asks, reads, type Coherent } from './shared.js'

type SetFlags = IdentityFlags & { expire?: number | 'never' }
type Written = Coherent & { name: string; value: number; changed: number }

export function setCommand(program: Command): void {
  const set = program.command('set').summary('add, remove or list the strings of a set')
    .description('Sets of strings: if one host adds an element while another removes it, the element stays.')
  const example = (text: string): string => `\nExample:\n  $ pull-gossip set ${text}`
  asks(set.command('add <name> <element...>')).description('Adds elements, and prints how many were new.').addOption(endingFlag())
    .addHelpText('after', example('add online alice bob --expire 1h'))
    .action((name: string, elements: string[], flags: SetFlags) => write(name, { add: elements }, flags))
  asks(set.command('rm <name> <element...>')).description('Removes elements, and prints how many were present.')
    .addOption(endingFlag())
    .addHelpText('after', example('rm online bob'))
    .action((name: string, elements: string[], flags: SetFlags) => write(name, { delete: elements }, flags))
  asks(set.command('clear <name>')).description('Removes all elements that the host has seen.').addOption(endingFlag())
    .addHelpText('after', example('clear online'))
    .action((name: string, flags: SetFlags) => write(name, { clear: true }, flags))
  reads(set.command('has <name> <element>')).description('Prints yes or no; exit code 1 for no.')
    .addHelpText('after', example("has online alice && echo 'she is in'"))
    .action(has)
  reads(set.command('ls <name>')).description('Prints the elements, one per line.').addOption(byIdentityFlag())
    .addHelpText('after', example('ls online --json'))
    .action(ls)
}

async function write(name: string, what: object, flags: SetFlags): Promise<void> {
  await ask<Written>(
    flags,
    `/sets/${encodeURIComponent(name)}`,
    { ...what, expire: flags.expire ?? null },
    ({ changed }) => String(changed)
  )
}

async function has(name: string, element: string, flags: SetFlags): Promise<void> {
  const { value } = await ask<Coherent & { value: boolean }>(
    flags,
    `/sets/${encodeURIComponent(name)}?has=${encodeURIComponent(element)}`,
    null,
    (answer) => (answer.value ? 'yes' : 'no')
  )
  if (!value) process.exitCode ??= exits.failed
}

async function ls(name: string, flags: SetFlags): Promise<void> {
  if (flags.byIdentity === true) return printByIdentity(`/sets/${encodeURIComponent(name)}`, flags)
  await ask<Coherent & { value: string[] }>(flags, `/sets/${encodeURIComponent(name)}`, null, ({ value }, terminal) => {
    // Line ends stay escaped, so that each element is one line.
    return value.map((element) => terminal.data(element).replace(/[\r\n]/g, plain)).join('\n')
  })
}
