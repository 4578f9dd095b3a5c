/**
 * Finds stray spaces in the flags that name a file or a folder.
 */
import type { Command } from 'commander'
import { databaseUrlIn } from './database-url.js'
import { isPath } from './paths.js'

/**
 * Returns a warning for each flag whose path begins or ends with an invisible character.
 * The path is not trimmed, because a host may already keep its data there.
 */
export function spaceNotesOn(command: Command): string[] {
  return command.options.filter(isPath).flatMap((option) => {
    const value: unknown = command.getOptionValue(option.attributeName())
    // No note may show the password in a database's URL.
    if (typeof value !== 'string' || databaseUrlIn(value) !== null) return []
    const end = /[\s\p{Cf}]$/u.test(value) ? 'ends' : /^[\s\p{Cf}]/u.test(value) ? 'begins' : null
    if (end === null) return []
    return [
      `${option.long} ${end} with a space or another invisible character, so the path is ${JSON.stringify(value)}: ` +
      'remove that character, and move any data that is already there'
    ]
  })
}
