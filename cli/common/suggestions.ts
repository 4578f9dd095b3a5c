/**
 * Adds to the errors "unknown command" and "unknown option" what the user probably meant.
 *
 * Commander itself suggests only for a few wrong letters, and gives us nothing but the error's text.
 */
import type { Command } from 'commander'
import { nearest } from '../../lib/base/typos.js'
import { flagByMeaning } from './flag-suggestions.js'

/** The words that the library or other programs use for our commands. Only those that exist at that place are suggested. */
const otherWords: ReadonlyMap<string, readonly string[]> = new Map([
  ['bus', ['emit', 'listen']],
  ['events', ['listen']],
  ['publish', ['emit']],
  ['subscribe', ['listen']],
  ['start', ['host']],
  ['run', ['host']],
  ['serve', ['host']],
  ['list', ['names', 'ls']],
  ['ls', ['list']],
  ['del', ['delete', 'rm', 'clear']],
  ['delete', ['rm', 'clear']],
  ['remove', ['delete', 'rm', 'clear']],
  ['status', ['health', 'stats']],
  ['info', ['stats']],
  ['add', ['incr', 'grant']],
  ['incr', ['add']],
  ['increment', ['incr', 'add']],
  ['subtract', ['decr']],
  ['read', ['get']],
  ['value', ['get']],
  ['get', ['ls']],
  ['write', ['set']],
  ['put', ['set']]
])

/** Returns an error of `command`, with a suggestion if there is a better one than Commander's. */
export function withSuggestion(given: string, command: Command): string {
  // The value of a misspelt flag may be a token, and so may an excess argument.
  const text = given.replace(/^(error: unknown option '[^'=]+)=[^]*'/, "$1'")
    .replace(/^(error: too many arguments.*? but got \d+): [^]*/, '$1.\n')
  const [error, word] = /^error: unknown command '(.*)'/.exec(text) ?? []
  if (text.startsWith("error: too many arguments for 'host'")) return `${text}(To name the host, write --host NAME.)\n`
  if (word === undefined) return withFlagHint(text, command)
  const meant = commandsByMeaning(word, command)
  if (meant.length > 0) return `${error}\n(Did you mean ${meant.length > 1 ? 'one of ' : ''}${meant.join(', ')}?)\n`
  const similar = text.includes('Did you mean') ? undefined : nearest(word, namesIn(command))
  return similar === undefined ? text : `${error}\n(Did you mean ${similar}?)\n`
}

/** Finds `counter get` for `get`, and `host` for `start`. */
function commandsByMeaning(word: string, command: Command): string[] {
  const others = otherWords.get(word) ?? []
  const here = others.filter((other) => namesIn(command).includes(other))
  if (here.length > 0) return here
  const below = (words: readonly string[]): string[] => (
    command.commands.flatMap((owner) =>
      namesIn(owner).filter((name) => words.includes(name)).map((name) => `${owner.name()} ${name}`)
    )
  )
  return below([word]).length > 0 ? below([word]) : below(others)
}

/** The subcommands that the help shows. */
function namesIn(command: Command): string[] {
  return command.createHelp().visibleCommands(command).map((below) => below.name())
}

/** Adds a hint to "unknown option" if the flag has another name, or another command takes it. */
function withFlagHint(text: string, command: Command): string {
  const [error, flag] = /^error: unknown option '([^'=]+)/.exec(text) ?? []
  if (flag === undefined) return text
  const meant = flagByMeaning(flag.slice(2), command)
  if (meant !== undefined) return `${error}'\n(Did you mean ${meant.flags}?)\n`
  if (flag === '--connect' && takes(command, '--url')) {
    return `${error}'\n(This command asks a running \`pull-gossip host\`, which --host, --socket or --url selects. ` +
      'To reach the store of your own program, first start `pull-gossip host --connect tcp://ADDRESS:PORT`.)\n'
  }
  const isBelow = (below: Command): boolean => takes(below, flag) || below.commands.some(isBelow)
  return command.commands.some(isBelow) ? `${text}(Write ${flag} at the end, after the command.)\n` : text
}

function takes({ options }: Command, flag: string): boolean {
  return options.some(({ long }) => long === flag)
}
