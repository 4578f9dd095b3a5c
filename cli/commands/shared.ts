/**
 * Provides the flags and the output shared by all commands that query a running host.
 */
import type { Command } from 'commander'
import type { Doubt } from '../../lib/host/core/coherence.js'
import { HostClient, type Whom } from '../common/host-client.js'
import { switchOf } from '../common/environment.js'
import { exits } from '../common/exit-codes.js'
import { flag } from '../common/flags.js'
import { Terminal } from '../common/terminal.js'
import { plain } from '../common/text.js'

export type AskFlags = Whom & { json?: boolean; requireCoherent?: boolean }

/** The flags that select a host. */
const whom = ['host', 'socket', 'url'] as const

/** Adds the flags of a command that asks a host. */
export function asks(command: Command): Command {
  return command.hook('preAction', (_, asked) => preferSaid(asked))
    .addOption(flag('--host <name>', 'the name of a host on this machine'))
    .addOption(flag('--socket <path>', 'the Unix socket of the host'))
    .addOption(flag('--url <url>', 'the host over HTTP, like http://127.0.0.1:8080'))
    .addOption(flag('--token <token>', 'the bearer token for --url; prefer the environment variable'))
    .addOption(flag('--json', 'print answers as JSON, one per line'))
}

/** Ignores the variables that select a host if a flag selects one. Also ignores empty variables. */
function preferSaid(command: Command): void {
  const isSaid = whom.some((flag) => command.getOptionValueSource(flag) === 'cli')
  for (const flag of whom) {
    // PULL_GOSSIP_SOCKET may be a switch for `host` instead of a path.
    const value = String(command.getOptionValue(flag))
    const isOff = value === '' || (flag === 'socket' && switchOf(value) !== null)
    if (command.getOptionValueSource(flag) === 'env' && (isSaid || isOff)) command.setOptionValue(flag, undefined)
  }
}

/** Adds the flags of a command whose answer may be incomplete. */
export function reads(command: Command): Command {
  return asks(command).addOption(flag('--require-coherent', 'fail with exit code 3 unless every expected host was heard from'))
}

/** Finds the host of a command, and creates its terminal. */
export async function begin(flags: AskFlags): Promise<{ client: HostClient; terminal: Terminal }> {
  return { client: await HostClient.find(flags), terminal: new Terminal(flags.json === true) }
}

/** The part of an answer that says whether it is complete. */
export type Coherent = { coherent: boolean; doubts?: readonly Doubt[]; warning?: string }

/** Formats an answer for people. */
type Format<A> = (answer: A, terminal: Terminal) => string

/** Prints an answer, its warning, and the hosts whose changes it may lack. */
export function printAnswer<A extends Coherent>(terminal: Terminal, flags: AskFlags, answer: A, text: Format<A>): void {
  terminal.answer(answer, () => text(answer, terminal))
  if (answer.warning !== undefined && !terminal.json) terminal.note(plain(answer.warning))
  printDoubts(terminal, flags, answer)
}

/**
 * Reads a path, or posts `body` to it. Prints the answer, and the hosts whose changes it may lack.
 */
export async function ask<A extends Coherent & { repeated?: boolean }>(
  flags: AskFlags,
  path: string,
  body: object | null,
  text: Format<A>
): Promise<A> {
  const { client, terminal } = await begin(flags)
  const answer = (body === null ? await client.get(path) : await client.post(path, body)) as A
  printAnswer(terminal, flags, answer, text)
  printRepeated(terminal, answer)
  return answer
}

/** Names the hosts in doubt on stderr. Sets the exit code for `--require-coherent`. */
export function printDoubts(terminal: Terminal, flags: AskFlags, { coherent, doubts = [] }: Coherent): void {
  if (coherent) return
  const who = doubts.map(({ host, why }) => `${plain(host)} ${why}`).join(', ')
  if (!terminal.json || flags.requireCoherent === true) terminal.note(`not coherent${who === '' ? '' : `: ${who}`}`)
  if (flags.requireCoherent === true) process.exitCode = exits.incoherent
}

/** Adds `--once`, which makes a write safe to repeat after a crash or a timeout. */
export function repeats(command: Command): Command {
  return command.addOption(flag(
    '--once <name>',
    'a unique name for this write, like jobs/17; a repeat with the same name writes nothing'
  ))
}

/** Notes on stderr that the host skipped a repeated write. */
export function printRepeated(terminal: Terminal, { repeated }: { repeated?: boolean }): void {
  if (repeated === true && !terminal.json) terminal.note('this was written before, and was not written again')
}
