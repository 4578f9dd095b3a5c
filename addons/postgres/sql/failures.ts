/**
 * Turns the errors of PostgreSQL and of its driver into coded errors with a remedy.
 */
import { GossipError, isError, isGossipError, messageOf, reportable, type GossipErrorCode } from '../../../lib/base/errors.js'
import { schemaVersion } from './schema.js'

const rights =
  "The first start needs CREATE on the database, or on the schema. Later ones need USAGE of the schema, and its tables' " +
  'SELECT, INSERT, UPDATE and DELETE. An upgrade needs the owner of its functions, with CREATE on the schema.'

const untrusted = "Name its authority's file in the URL, and check that the file is the right one and not empty: " +
  'sslmode=verify-full&sslrootcert=FILE. Without such a file, sslmode=no-verify encrypts, but would accept an impostor too.'

const otherName = 'Connect by a name that its certificate lists. If its authority signs for your databases alone, ' +
  'uselibpqcompat=true&sslmode=verify-ca&sslrootcert=FILE accepts any name.'

/** A database that starts has no address yet, or refuses connections. A proxy or pooler before it closes them. */
const starting =
  /^(57P0[1-3]|53300|E(CONN\w+|NOTFOUND|AI_AGAIN|NOENT|PIPE|TIMEDOUT|\w+UNREACH)) |timeout|terminated|login.* fail/i

/** Each pattern is tried on the error's code (mostly an SQLSTATE), a space, and its message. */
const remedies: readonly (readonly [RegExp, GossipErrorCode, string])[] = [
  [/client password must be/, 'ERR_KEY', 'The password is missing: write it into the URL, or set PGPASSWORD.'],
  [/^28P01|SASL|password authentication failed/, 'ERR_KEY', 'Check the user and the password.'],
  [/^28000.*no encryption|SSL.* required|is insecure/, 'ERR_KEY', 'Set sslmode=verify-full in the URL, or check pg_hba.conf.'],
  [/^28000/, 'ERR_KEY', "Check the user, sslmode, and the database's pg_hba.conf."],
  [/^42501/, 'ERR_RIGHT', rights],
  [/^3D000.*=/, 'ERR_OPTION', "Put a ? before the URL's first parameter."],
  [/^3D000/, 'ERR_OPTION', 'Create that database, or name another.'],
  [/^42(P07|723)/, 'ERR_OPTION', 'Give the rooms a schema of their own.'],
  [/^ERR_TLS_CERT_ALTNAME/, 'ERR_CERTIFICATE', otherName],
  [/^CERT_(HAS_EXPIRED|NOT_YET_VALID)/, 'ERR_CERTIFICATE', "Renew the certificate, or correct this machine's clock."],
  [/^\w*(CERT|UNABLE_TO_VERIFY)/, 'ERR_CERTIFICATE', untrusted],
  [/^ERR_O?SSL/, 'ERR_CERTIFICATE', 'Check the parameters of TLS in the URL: sslcert and sslkey must belong together.'],
  [/does not support SSL/, 'ERR_CERTIFICATE', 'Turn on TLS at the database, or set sslmode=disable in the URL.'],
  [/^25006/, 'ERR_DISK', 'Connect to the primary. A hosting service may also make a full database read-only.'],
  [/^53100/, 'ERR_DISK', "Free space on the database's disk."],
  [/^53300/, 'ERR_DISK', 'Raise max_connections, or use a pooler.'],
  [/^55P03/, 'ERR_DISK', 'Let the restore or transaction end that locks the tables.'],
  [/timeout after/, 'ERR_DISK', "Check the network, and the database's load, disk and synchronous standby."],
  [/^(ECONNREFUSED|ENOTFOUND|EAI_AGAIN)|timeout/i, 'ERR_DISK', 'Check that the database runs, and its address.']
]

/** Returns the SQLSTATE or system code of a driver's error, or an empty text. */
export function stateOf(error: unknown): string {
  const { code } = reportable(error) as { code?: unknown }
  return typeof code === 'string' ? code : ''
}

/** Whether a result of `failureOf` may pass by itself, because the database is starting. */
export function mayBeStarting(error: unknown): boolean {
  if (!isGossipError(error) || error.code !== 'ERR_DISK' || !isError(error.cause)) return false
  return starting.test(`${stateOf(error.cause)} ${error.cause.message}`)
}

/** `label` names the database, without a password. */
export function failureOf(cause: unknown, label: string): GossipError {
  if (isGossipError(cause)) return cause
  const state = stateOf(cause)
  const { message = state || messageOf(cause) } = reportable(cause) as Partial<Error>
  const [, code = 'ERR_DISK', remedy = ''] = remedies.find(([pattern]) => pattern.test(`${state} ${message}`)) ?? []
  // A failed dial of several addresses has no message.
  return new GossipError(code, `PostgreSQL (${label}) cannot be used: ${message || state}. ${remedy}`.trimEnd(), { cause })
}

/** @throws GossipError `ERR_JOURNAL` if a newer version has created or upgraded the tables. */
export function checkVersion(version: unknown, schema: string): void {
  if (Number(version) <= schemaVersion) return
  const problem = `the schema ${schema} in PostgreSQL is of version ${Number(version)}, and this server knows ${schemaVersion}`
  throw new GossipError('ERR_JOURNAL', `${problem}; nothing was changed. Update pull-gossip.`)
}
