/**
 * Defines the commands `expiring-counter` and `expiring-register`.
 */
import type { Command, Option } from 'commander'
import { exits, Failure } from '../common/exit-codes.js'
import { flag } from '../common/flags.js'
import { jsonArgument, wholeDigits } from '../common/parse-number.js'
import { span } from '../common/parse-time.js'
import { printRegister, textValueFlag } from './register.js'
import { ask, asks, reads, repeats, type AskFlags, type Coherent } from './shared.js'

type WriteFlags = AskFlags & { expireIn: number; once?: string; text?: boolean }
type Counted = Coherent & { value: number }

const ttlFlag = (): Option => (
  flag('--expire-in <span>', 'the time to live, like 10m. A counter takes it only when a period begins')
    .argParser(span).makeOptionMandatory()
)
const example = (text: string): string => `\nExample:\n  $ pull-gossip ${text}`

export function expiringCommands(program: Command): void {
  counterCommand(program)
  registerCommand(program)
}

function counterCommand(program: Command): void {
  const counter = program.command('expiring-counter').summary('a counter that starts again from 0 after a time to live')
    .description('Expiring counters: the first count begins a period. After its end, the value is 0.')
  const send = async (name: string, body: object | null, flags: AskFlags): Promise<void> => {
    await ask<Counted>(flags, `/expiring-counters/${encodeURIComponent(name)}`, body, ({ value }) => String(value))
  }
  for (const [word, key] of [['incr', 'increment'], ['decr', 'decrement']] as const) {
    repeats(asks(counter.command(`${word} <name> [n]`)))
      .description(`${word === 'incr' ? 'Adds' : 'Subtracts'} n (default 1), and prints the value.`)
      .addOption(ttlFlag())
      .addHelpText('after', example(`expiring-counter ${word} logins/ann --expire-in 10m`))
      .action((name: string, n: string | undefined, flags: WriteFlags) => (
        send(name, { [key]: amountOf(n ?? '1'), ttlMs: flags.expireIn, once: flags.once }, flags)
      ))
  }
  asks(counter.command('clear <name>')).description('Ends the period now, at all hosts.')
    .addHelpText('after', example('expiring-counter clear logins/ann'))
    .action((name: string, flags: AskFlags) => send(name, { clear: true }, flags))
  reads(counter.command('get <name>')).description('Prints the value. With --json, `expire` says when the period ends.')
    .addHelpText('after', example('expiring-counter get logins/ann'))
    .action((name: string, flags: AskFlags) => send(name, null, flags))
}

function registerCommand(program: Command): void {
  const register = program.command('expiring-register').summary('a register whose value is removed after a time to live')
    .description('Expiring registers: one JSON value with a time to live; the later write wins.')
  const pathOf = (name: string): string => `/expiring-registers/${encodeURIComponent(name)}`
  const send = async (name: string, body: object, flags: AskFlags): Promise<void> => {
    await ask(flags, pathOf(name), body, () => '')
  }
  asks(register.command('set <name> <value>')).description('Writes a JSON value, and replaces its time to live.')
    .addOption(ttlFlag())
    .addOption(textValueFlag())
    .addHelpText('after', example('expiring-register set banner Maintenance --text --expire-in 1h'))
    .action((name: string, value: string, flags: WriteFlags) => (
      send(name, { value: flags.text === true ? value : jsonArgument(value), ttlMs: flags.expireIn }, flags)
    ))
  asks(register.command('clear <name>')).description('Ends the value now, at all hosts.')
    .addHelpText('after', example('expiring-register clear banner'))
    .action((name: string, flags: AskFlags) => send(name, { clear: true }, flags))
  reads(register.command('get <name>')).description('Prints the value like `register get`. Exit code 1 if there is none.')
    .addHelpText('after', example('expiring-register get banner'))
    .action((name: string, flags: AskFlags) => printRegister(pathOf(name), flags, `expiring register "${name}" has no value.`))
}

function amountOf(text: string): number {
  const n = Number(wholeDigits('n', text, exits.usage))
  if (Number.isSafeInteger(n)) return n
  throw new Failure(`n takes a whole number below 2^53, not ${text}; nothing was changed.`, exits.usage)
}
