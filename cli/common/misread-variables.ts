/**
 * Refuses variables that still have the syntax of an env file or a shell.
 *
 * `docker run --env-file` passes each line as it is, so `PULL_GOSSIP_JOURNAL="/data"` would be a
 * folder beside the volume.
 */
import type { Command, Option } from 'commander'
import { databaseUrlIn } from './database-url.js'
import { exits, Failure } from './exit-codes.js'
import { isPath } from './paths.js'

/** Call it after parsing. @throws Failure that shows no value, because a value may be a secret. */
export function refuseMisreadVariables(command: Command): void {
  for (const option of command.options) {
    if (command.getOptionValueSource(option.attributeName()) !== 'env') continue
    const fault = faultIn(process.env[option.envVar ?? ''] ?? '', option)
    if (fault === null) continue
    throw new Failure(
      `${option.envVar} has ${fault}, as \`docker run --env-file\` passes it; nothing was changed. Correct the variable` +
        `${
          isPath(option) ? ', and move any data that is at the wrong path' : ''
        }. If the value is right, pass it as ${option.long}.`,
      exits.usage
    )
  }
}

function faultIn(value: string, option: Option): string | null {
  // A database's URL is read correctly with quotation marks too.
  if (isPath(option) && databaseUrlIn(value) !== null) return null
  if (/^\s*(["']).*\1\s*$/s.test(value)) return 'quotation marks around its value'
  if (/\s#/.test(value)) return 'a comment behind its value'
  if (!isPath(option)) return null
  if (/^[\s\p{Cf}]|[\s\p{Cf}]$/u.test(value)) return 'a space or another invisible character around its value'
  return /^(\$\{?\w|%\w+%|~\w)/.test(value) ? 'a reference that no shell has expanded' : null
}
