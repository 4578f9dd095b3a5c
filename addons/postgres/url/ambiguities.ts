/**
 * Finds the parts of a database's URL that would be ignored or misread.
 *
 * No sentence shows a parameter's value, which may hold a password.
 */
import { modesByWord, tlsParameters, type Query } from './tls-mode.js'

/** What `pg` reads besides TLS. */
const used: ReadonlySet<string> = new Set([
  ...['host', 'port', 'user', 'password', 'options', 'application_name', 'fallback_application_name', 'client_encoding'],
  ...['statement_timeout', 'lock_timeout', 'idle_in_transaction_session_timeout', 'query_timeout']
])

/** Parameters that are met with these values, or only label a connection. */
const met =
  /^(pgbouncer=true|channel_binding=(disable|prefer|require)|gssencmode=disable|sslsni=1|target_session_attrs=(read-write|primary)|supa=[\w.-]*)$/

const ofSchema = 'remove it. Only the option schema, or the flag --schema, names the schema, and rooms do not move to another one'

const advice: readonly (readonly [name: RegExp, text: string])[] = [
  [/^(schema|currentSchema|search_path)$/i, ofSchema],
  [/^(dbname|database|db)$/i, "the URL's path names the database"],
  [/^(hostaddr|service|socket)$/i, 'write the address as the host'],
  [/^channel_binding$/, 'write require, prefer or disable'],
  [/^sslcrl/, 'revoked certificates are accepted'],
  [/ssl|tls|encrypt/i, 'TLS is set by sslmode, sslrootcert, sslcert and sslkey, joined by &']
]

/** Returns a sentence for each such part, with its remedy. */
export function faultsIn(text: string, query: Query, env: NodeJS.ProcessEnv): string[] {
  return [...formFaults(text, query), ...tlsFaults(query, env), ...unknownNames(query)]
}

function* formFaults(text: string, query: Query): Generator<string> {
  if (text.includes('#')) yield 'everything after the # would be ignored: join parameters with &, and write a # as %23'
  if (/^\w+:\/\/[^/?]*\/[^?]*=/.test(text)) yield "the database's name has a =: begin the parameters with a ?"
  if (/\?.*[?;]\w+=/.test(text)) yield 'a second ? or a ; separates no parameters: join them with &'
  if (query.get('options')?.includes('search_path')) yield `search_path has no effect: ${ofSchema}`
}

function* tlsFaults(query: Query, env: NodeJS.ProcessEnv): Generator<string> {
  const source = query.has('sslmode') ? 'sslmode' : 'PGSSLMODE'
  const word = query.get('sslmode') ?? (env['PGSSLMODE'] || undefined)
  if (word !== undefined && !modesByWord.has(word))
    yield `${source} has an unknown value: write verify-full, no-verify or disable`
  if (query.get('sslcert') && !query.get('sslkey'))
    yield "sslcert needs sslkey: the database's certificate authority goes in sslrootcert"
  for (const name of ['sslrootcert', 'sslcert', 'sslkey']) {
    const variable = `PG${name.toUpperCase()}`
    const path = query.get(name)
    if (path === '') yield `${name} is empty: give it a file, or remove it`
    if (path === undefined && env[variable]) yield `${variable} is not read: add ${name} to the URL, or unset the variable`
  }
}

function* unknownNames(query: Query): Generator<string> {
  // An unescaped & makes the rest of a password look like a name.
  let isBehindPassword = false
  for (const [name, value] of query) {
    const isKnown = used.has(name) || tlsParameters.has(name) || met.test(`${name}=${value}`)
    const [, remedy = 'remove it'] = advice.find(([pattern]) => pattern.test(name)) ?? []
    if (!isKnown) yield `${isBehindPassword ? 'a parameter behind the password' : name} is not supported: ${remedy}`
    isBehindPassword ||= /password|pwd/i.test(name)
  }
}
