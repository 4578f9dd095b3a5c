/**
 * Decides from a URL's parameters whether a connection has TLS, and what it checks.
 *
 * The rules are those of `pg` 8, which checks more than libpq: `require` means `verify-full`.
 * They stand here, so that no other version of `pg` weakens a check.
 */
import { misuse } from '../../../lib/base/errors.js'

/** A URL's parameters. The last of one name counts. */
export type Query = ReadonlyMap<string, string>

/** `unset` has no TLS, unless the application has changed `pg.defaults`. `verify-ca` takes a certificate for any name. */
export type TlsMode = 'unset' | 'disable' | 'no-verify' | 'verify-ca' | 'verify-full'

const files = ['sslrootcert', 'sslcert', 'sslkey']

/** `pg` must not find these in a URL. It would replace its option `ssl` with its own reading of them. */
export const tlsParameters: ReadonlySet<string> = new Set([
  'ssl',
  'sslmode',
  'sslnegotiation',
  'sslpassword',
  'uselibpqcompat',
  ...files
])

/** The values of `sslmode` and `PGSSLMODE`. */
export const modesByWord: ReadonlyMap<string, TlsMode> = new Map([
  ['disable', 'disable'],
  ['no-verify', 'no-verify'],
  ['prefer', 'verify-full'],
  ['require', 'verify-full'],
  ['verify-ca', 'verify-full'],
  ['verify-full', 'verify-full']
])

/** @throws GossipError `ERR_OPTION` */
export function tlsModeOf(query: Query, env: NodeJS.ProcessEnv): TlsMode {
  return statedModeOf(query) ?? modesByWord.get(env['PGSSLMODE'] ?? '') ?? 'unset'
}

function statedModeOf(query: Query): TlsMode | null {
  const word = query.get('sslmode')
  if (word) return modeOfWord(word, query)
  if (files.some((name) => query.get(name))) return 'verify-full'
  const ssl = query.get('ssl')
  if (ssl !== undefined) return modeOfSwitch(ssl)
  return query.get('sslnegotiation') === 'direct' || query.get('channel_binding') === 'require' ? 'verify-full' : null
}

function modeOfWord(word: string, query: Query): TlsMode {
  const authority = query.get('sslrootcert')
  if (word === 'disable') return 'disable'
  // A public authority signs for anyone, so only the name tells the database from others.
  if (authority === 'system') return 'verify-full'
  if (query.get('uselibpqcompat') !== 'true') return modesByWord.get(word) ?? 'verify-full'
  if (word === 'verify-ca' && !authority) throw misuse('sslmode=verify-ca in the URL of PostgreSQL needs sslrootcert=FILE')
  if (word === 'require' || word === 'verify-ca') return authority ? 'verify-ca' : 'no-verify'
  return word === 'prefer' ? 'no-verify' : 'verify-full'
}

function modeOfSwitch(ssl: string): TlsMode {
  if (/^(|0|false|off|no)$/i.test(ssl)) return 'disable'
  const mode = /^(1|true|on|yes)$/i.test(ssl) ? 'verify-full' : modesByWord.get(ssl)
  if (mode === undefined) throw misuse('ssl in the URL of PostgreSQL must be true or false; join parameters with &')
  return mode
}
