/**
 * Defines the commands `counter incr`, `counter decr` and `counter get`.
 */
import type { Command } from 'commander'
import { Failure } from '../common/exit-codes.js'
import { endingFlag, flag } from '../common/flags.js'
import { wholeDigits } from '../common/parse-number.js'
import { byIdentityFlag, printByIdentity, type IdentityFlags } from './identity.js'
import { ask, asks, reads, repeats, type Coherent } from './shared.js'

type CounterFlags = IdentityFlags & { bigint?: boolean; expire?: number | 'never'; once?: string }
type Answer = Coherent & { name: string; value: number | string; repeated?: boolean }

const bigintFlag = (): ReturnType<typeof flag> => flag('--bigint', 'use the bigint counter of that name, for numbers of any size')

export function counterCommand(program: Command): void {
  const counter = program.command('counter').summary('add to, subtract from or read a number that all hosts share')
    .description('Counters: every host counts for itself, and all counts are added up.')
  for (const [word, key] of [['incr', 'increment'], ['decr', 'decrement']] as const) {
    repeats(asks(counter.command(`${word} <name> [n]`)))
      .description(`${word === 'incr' ? 'Adds' : 'Subtracts'} n (default 1), and prints the value.`)
      .addOption(bigintFlag())
      .addOption(endingFlag())
      .addHelpText(
        'after',
        `\nExamples:\n  $ pull-gossip counter ${word} calls\n` +
          `  $ pull-gossip counter ${word} cents 250 --bigint --expire 30d`
      )
      .action((name: string, n: string | undefined, flags: CounterFlags) => write(name, key, n ?? '1', flags))
  }
  reads(counter.command('get <name>')).description('Prints the value. Names on stderr the hosts whose counts may be missing.')
    .addOption(bigintFlag())
    .addOption(byIdentityFlag())
    .addHelpText(
      'after',
      '\nExamples:\n  $ pull-gossip counter get calls\n' +
        '  $ pull-gossip counter get calls --require-coherent --json'
    )
    .action(get)
}

function path(name: string, { bigint }: CounterFlags): string {
  return `/counters/${encodeURIComponent(name)}${bigint === true ? '?numbers=bigint' : ''}`
}

async function write(name: string, key: string, n: string, flags: CounterFlags): Promise<void> {
  const digits = wholeDigits('n', n)
  if (flags.bigint !== true && !Number.isSafeInteger(Number(digits))) {
    throw new Failure(
      `${digits} is too large for this counter; nothing was changed. For numbers of any size, use a counter with --bigint.`
    )
  }
  const { once, expire = null } = flags
  await ask<Answer>(flags, path(name, flags), { [key]: flags.bigint === true ? digits : Number(digits), expire, once }, valueIn)
}

async function get(name: string, flags: CounterFlags): Promise<void> {
  if (flags.byIdentity === true) await printByIdentity(path(name, flags), flags)
  else await ask(flags, path(name, flags), null, valueIn)
}

function valueIn({ value }: Answer): string {
  return String(value)
}
