/**
 * Handles the flags and arguments that name a file or a folder: expands `~/`, and finds stray spaces.
 */
import type { Command, Option } from 'commander'
import { withHome } from '../../lib/journal/expand-home.js'
import { databaseUrlIn } from './database-url.js'

export function isPath({ flags }: Option): boolean {
  return /<(path|file|folder)>/.test(flags)
}

/** Call it after parsing, before the action of the command. */
export function expandPaths(command: Command): void {
  for (const name of command.options.filter(isPath).map((option) => option.attributeName())) {
    const value: unknown = command.getOptionValue(name)
    if (typeof value === 'string') command.setOptionValueWithSource(name, withHome(value), command.getOptionValueSource(name))
  }
  for (const [i, argument] of command.registeredArguments.entries()) {
    const value: unknown = command.processedArgs[i]
    if (typeof value === 'string' && ['file', 'folder'].includes(argument.name())) command.processedArgs[i] = withHome(value)
  }
}

/**
 * Returns a warning for each flag or variable whose path begins or ends with an invisible character.
 * The path is not trimmed, because a host may already keep its data there.
 */
export function spaceNotesOn(command: Command): string[] {
  return command.options.filter(isPath).flatMap((option) => {
    const value: unknown = command.getOptionValue(option.attributeName())
    // No note may show the password in a database's URL.
    if (typeof value !== 'string' || databaseUrlIn(value) !== null) return []
    const end = /[\s\p{Cf}]$/u.test(value) ? 'ends' : /^[\s\p{Cf}]/u.test(value) ? 'begins' : null
    if (end === null) return []
    const name = command.getOptionValueSource(option.attributeName()) === 'env' ? option.envVar : option.long
    return [
      `${name} ${end} with a space or another invisible character, so the path is ${JSON.stringify(value)}: ` +
      'remove that character, and move any data that is already there'
    ]
  })
}
