/**
 * Reads the certificates and the key that a database's URL names.
 */
import { existsSync, readFileSync } from 'node:fs'
import { GossipError } from '../../../lib/base/errors.js'
import { withHome } from '../../journal/expand-home.js'
import { crypto } from '../../transports/lazy-builtins.js'
import { adviceOn, pemOf } from '../../transports/pem.js'
import type { Query, TlsMode } from './tls-mode.js'

export type TlsOptions = import('node:tls').ConnectionOptions

/**
 * Returns the option `ssl` of `pg`.
 *
 * @throws GossipError `ERR_CERTIFICATE`
 */
export function readTlsOptions(mode: TlsMode, query: Query): TlsOptions | false | undefined {
  if (mode === 'unset') return undefined
  if (mode === 'disable') return false
  const own = { cert: readCertificate('sslcert', query), key: readKey(query), passphrase: query.get('sslpassword') }
  if (mode === 'no-verify') return { ...own, rejectUnauthorized: false }
  const isOfSystem = query.get('sslrootcert') === 'system' && !existsSync('system')
  const ca = isOfSystem ? undefined : readCertificate('sslrootcert', query)
  if (mode === 'verify-ca' && ca !== undefined) return { ...own, ca, checkServerIdentity: () => undefined }
  return { ...own, ca }
}

function readCertificate(name: string, query: Query): Buffer | undefined {
  const pem = readPem(name, query)
  if (pem === undefined) return undefined
  try {
    void new (crypto().X509Certificate)(pem)
    return pem
  } catch {
    throw unusable(name, query, `holds no whole certificate in PEM or DER${adviceOn(pem)}`)
  }
}

function readKey(query: Query): Buffer | undefined {
  const key = readPem('sslkey', query)
  if (key === undefined) return undefined
  try {
    crypto().createPrivateKey({ key, passphrase: query.get('sslpassword') ?? '' })
    return key
  } catch {
    throw unusable('sslkey', query, `holds no private key, or needs another sslpassword${adviceOn(key)}`)
  }
}

function readPem(name: string, query: Query): Buffer | undefined {
  const path = query.get(name)
  if (!path) return undefined
  try {
    return pemOf(readFileSync(withHome(path)))
  } catch (error) {
    throw unusable(name, query, `cannot be read (${(error as NodeJS.ErrnoException).code})`)
  }
}

function unusable(name: string, query: Query, problem: string): GossipError {
  // The value may be the key itself, or hold a password behind a wrong separator.
  const path = name === 'sslkey' ? '' : ` ${query.get(name)?.replace(/([?;]|-----).*/s, '…')}`
  const what = `the file${path} that ${name} names in the URL of PostgreSQL ${problem}`
  return new GossipError('ERR_CERTIFICATE', `${what}; nothing was opened. Give the full path of the right file.`)
}
