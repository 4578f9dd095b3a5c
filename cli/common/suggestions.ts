/**
 * Adds to the error "unknown option" what the user probably meant.
 *
 * Commander itself suggests only for a few wrong letters, and gives us nothing but the error's text.
 */
import type { Command } from 'commander'
import { flagByMeaning } from './flag-suggestions.js'

/** Returns an error of `command`, with a hint if an unknown flag has another name, or another command takes it. */
export function withSuggestion(given: string, command: Command): string {
  // The value of a misspelt flag may be a token, and so may an excess argument.
  const text = given.replace(/^(error: unknown option '[^'=]+)=[^]*'/, "$1'")
    .replace(/^(error: too many arguments.*? but got \d+): [^]*/, '$1.\n')
  if (text.startsWith("error: too many arguments for 'host'")) return `${text}(To name the host, write --host NAME.)\n`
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
