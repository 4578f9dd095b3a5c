/**
 * Tells a database's URL from a path, and keeps its password out of errors.
 */
import { existsSync } from 'node:fs'
import type { Command, Option } from 'commander'
import { warn } from '../../lib/base/warn.js'
import { exits, Failure } from './exit-codes.js'
import { textFlag } from './flags.js'
import { isPath } from './paths.js'

/** Also mistyped URLs and other forms, which must not become the name of a folder. */
const databaseLike = /\bpostgres(ql)?(\+\w+)?:[/\\].*|\b\w{2,}:\/\/[^/]*:.*@.*|(?<=^|\s)(password|dbname) *=.*/is

/** Other ways to name a database: settings as for .NET or libpq, JSON, and a URL without its scheme. */
const settingsLike = [
  /^[^/\\]*\b(host|server|database|user( ?id|name)?) *=.*[; ] *\w+ *=/i,
  /(^|[;,{?&])[\s"']*(password|pwd)["']? *[=:]/i,
  /^["']?[\w.-]{2,}:.+@[\w.-]+/
]

/** What stands for a secret until a shell or platform replaces it, as `${URL}`, `%URL%`, `{{ url }}` or `op://…`. */
const referenceLike = /^[\s"']*(\$[{(\w]|%\w+%|\{\{|<.+>|arn:|@[\w.]+\(|[\w+]{2,}:\/\/|[A-Z_]+_UR[LI]$|(undefined|null)$)/

const form = 'postgres://USER:PASSWORD@HOST/NAME'

export function schemaFlag(): Option {
  return textFlag('--schema <name>', 'the schema of the tables in PostgreSQL; by default gossip')
}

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
    `a database is given as ${form}, with nothing around it; nothing was changed. ` +
      'In a password, write a space as %20, # as %23, @ as %40, and / as %2F.',
    exits.usage
  )
}

/** @throws Failure if a command has got a database in place of a path, or the reverse. Call it after parsing. */
export function refuseDatabases(command: Command): void {
  const storages = storagesOf(command)
  const paths = pathsOf(command, storages.length > 0)
  if (paths.some((path) => databaseLike.test(path))) {
    throw new Failure(
      'a path is needed, and this is the URL of a database; nothing was changed. A database keeps only rooms: ' +
        'give it to `journal copy`, or as --journal to `host --tickets`, `token` or `group`.',
      exits.usage
    )
  }
  const folders = storages.filter((text) => !databaseLike.test(text))
  for (const path of [...folders, ...paths]) {
    if (isSettings(path)) refuseIfNew(path, "a database's settings in another form")
    else if (folders.includes(path) && referenceLike.test(path)) refuseIfNew(path, `${path}, a reference that was not expanded`)
  }
  if (command.getOptionValue('schema') !== undefined && folders.length === storages.length)
    throw new Failure('--schema (PULL_GOSSIP_SCHEMA) needs a postgres:// URL as the journal of a pub.', exits.usage)
}

/** Removes each database of the command line and the environment from a text. */
export function withoutDatabases(text: string): string {
  const values = [...process.argv.map((word) => word.replace(/^--[\w-]+=/, '')), ...Object.values(process.env)]
  const given = values.flatMap((value = '') => databaseLike.exec(value)?.[0] ?? (isSettings(value) ? value : []))
  const secret = given.filter((one) => /:(?!\/\/).*@|password|pwd/is.test(one))
  return secret.reduce((rest, one) => rest.replaceAll(one, '***'), text)
}

function isSettings(text: string): boolean {
  return settingsLike.some((pattern) => pattern.test(text))
}

/** An earlier version may have made a folder of that name, and its data must be found. */
function refuseIfNew(path: string, what: string): void {
  if (!existsSync(path)) throw new Failure(`a path or ${form} is needed, and this is ${what}; nothing was changed.`, exits.usage)
  warn(`the data is in a folder, and in no database. The folder's name is ${what}: rename it, or run \`journal copy\``)
}

/** Returns the values that may name a folder or a database. */
function storagesOf(command: Command): string[] {
  const parent = command.parent?.name() ?? ''
  if (parent === 'journal' && ['copy', 'upgrade'].includes(command.name())) return command.args
  const isOfPub = command.name() === 'host'
    ? command.getOptionValue('tickets') !== undefined
    : ['token', 'group'].includes(parent)
  return isOfPub ? textsIn([command.getOptionValue('journal')]) : []
}

/** Returns the values that must name a file or a folder. */
function pathsOf(command: Command, isOfPub: boolean): string[] {
  const flags = command.options.filter((option) => isPath(option) && !(isOfPub && option.name() === 'journal'))
  const isPathAt = (i: number): boolean => /^(file|folder)s?$/.test(command.registeredArguments[i]?.name() ?? '')
  return [
    ...textsIn(flags.map((option) => command.getOptionValue(option.attributeName()) as unknown)),
    ...textsIn(command.processedArgs.filter((_, i) => isPathAt(i)).flat())
  ]
}

function textsIn(values: unknown[]): string[] {
  return values.filter((value) => typeof value === 'string')
}
