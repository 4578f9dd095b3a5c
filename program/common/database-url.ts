/**
 * Tells a database's URL from a path, and keeps its password out of errors.
 */
import type { Command } from 'commander'
import { exits, Failure } from './failure.js'
import { isPath } from './paths.js'

/** Also mistyped URLs and other forms, which must not become the name of a folder. */
const databaseLike = /\bpostgres(ql)?(\+\w+)?:[/\\].*|\b\w{2,}:\/\/[^/]*:.*@.*|(?<=^|\s)(password|dbname) *=.*/is

/**
 * Returns the URL of PostgreSQL in the value of a flag, or null for a path.
 *
 * @throws Failure for a database in another form.
 */
export function databaseUrlIn(text: string): string | null {
  if (!databaseLike.test(text)) return null
  const url = text.trim().replace(/^(["'])(.*)\1$/, '$2').replace(/^\w+/, (scheme) => scheme.toLowerCase())
  if (/^postgres(ql)?:\/\/[^\s#]*$/.test(url)) return url
  throw new Failure(
    'a database is given as postgres://USER:PASSWORD@HOST/NAME, with nothing around it; nothing was changed. ' +
      'In a password, write a space as %20, # as %23, and / as %2F.',
    exits.usage
  )
}

/** @throws Failure if a command has got a database in place of a path. Call it after parsing. */
export function refuseDatabases(command: Command): void {
  const isOfPub = command.name() === 'host'
    ? command.getOptionValue('tickets') !== undefined
    : ['token', 'group'].includes(command.parent?.name() ?? '')
  const flags = command.options.filter((option) => isPath(option) && !(isOfPub && option.name() === 'journal'))
  const paths: unknown[] = [
    ...flags.map((option) => command.getOptionValue(option.attributeName()) as unknown),
    ...command.registeredArguments.flatMap((
      one,
      i
    ) => (/^(file|folder)s?$/.test(one.name()) ? command.processedArgs[i] as unknown : []))
  ]
  if (!paths.some((path) => typeof path === 'string' && databaseLike.test(path))) return
  throw new Failure(
    'a path is needed, and this is the URL of a database; nothing was changed. A database keeps only rooms: ' +
      'give it to `journal copy`, or as --journal to `host --tickets`, `token` or `group`.',
    exits.usage
  )
}

/** Removes each database of the command line and the environment from an error's text. */
export function withoutDatabases(text: string): string {
  const given = [...process.argv, ...Object.values(process.env)].flatMap((value = '') => databaseLike.exec(value)?.[0] ?? [])
  return given.filter((url) => /^[^:]*:[^:]*:.*@|password/is.test(url)).reduce((rest, url) => rest.replaceAll(url, '***'), text)
}
