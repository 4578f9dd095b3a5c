/**
 * Turns the errors of PostgreSQL and of its driver into coded errors with a remedy.
 */
import { GossipError, isGossipError, type GossipErrorCode } from '../../base/errors.js'
import { schemaVersion } from './schema.js'

const rights =
  "The first start needs CREATE on the database, or on the schema. Later ones need USAGE of the schema, and its tables' " +
  'SELECT, INSERT, UPDATE and DELETE.'

/** Each pattern is tried on the error's code (mostly an SQLSTATE), a space, and its message. */
const remedies: readonly (readonly [RegExp, GossipErrorCode, string])[] = [
  [/^28P01|SASL|password authentication failed/, 'ERR_KEY', 'Check the user and the password.'],
  [/^28000/, 'ERR_KEY', "Check the user, sslmode, and the database's pg_hba.conf."],
  [/^42501/, 'ERR_RIGHT', rights],
  [/^3D000/, 'ERR_OPTION', 'Create that database, or name another.'],
  [/^42(P07|723)/, 'ERR_OPTION', 'Give the rooms a schema of their own.'],
  [/^ERR_TLS_CERT_ALTNAME/, 'ERR_CERTIFICATE', 'Connect by a name that its certificate lists.'],
  [
    /^\w*(CERT|UNABLE_TO_VERIFY)/,
    'ERR_CERTIFICATE',
    "Name its authority's file in the URL: ?sslmode=verify-full&sslrootcert=FILE."
  ],
  [/does not support SSL/, 'ERR_CERTIFICATE', 'Turn on TLS at the database, or remove sslmode from the URL.'],
  [/^53100/, 'ERR_DISK', "Free space on the database's disk."],
  [/^53300/, 'ERR_DISK', 'Raise max_connections, or use a pooler.'],
  [/^55P03/, 'ERR_DISK', 'Let the restore or transaction end that locks the tables.'],
  [/^(ECONNREFUSED|ENOTFOUND|EAI_AGAIN)|timeout/i, 'ERR_DISK', 'Check that the database runs, and its address.']
]

/** `label` names the database, without a password. */
export function failureOf(cause: unknown, label: string): GossipError {
  if (isGossipError(cause)) return cause
  const { code: state = '', message } = cause as Error & { code?: string }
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
