/**
 * Checks the URL of a database, and turns it into the settings of `pg`.
 */
import { misuse } from '../../../lib/base/errors.js'
import { faultsIn } from './ambiguities.js'
import { readTlsOptions, type TlsOptions } from './tls-files.js'
import { tlsModeOf, tlsParameters, type Query, type TlsMode } from './tls-mode.js'

export type ConnectionConfig = {
  connectionString: string
  ssl: TlsOptions | false | undefined
  sslnegotiation: 'postgres' | 'direct' | undefined
  enableChannelBinding: boolean
}

/** Only its private fields hold the password, so no printed object shows that. */
export class DatabaseUrl {
  /** Names the database for messages. */
  readonly label: string
  /** Whether the user or the password has an unescaped @, which `pg` reads correctly, but libpq does not. */
  readonly hasBareAt: boolean
  readonly tls: TlsMode
  readonly #query: Query
  /** The URL without its parameters of TLS, whose meanings differ between versions of `pg`. */
  readonly #plainText: string

  /** @throws GossipError `ERR_OPTION` */
  constructor(given: string, env: NodeJS.ProcessEnv = process.env) {
    const text = escaped(given)
    const url = parse(text)
    const query = new Map(url.searchParams)
    const others = new URLSearchParams([...query].filter(([name]) => !tlsParameters.has(name)))
    checkOneHost(hostOf(url, query, env))
    this.label = labelOf(url, query, env)
    const faults = faultsIn(text, query, env)
    if (faults.length > 0) throw misuse(`the URL of PostgreSQL cannot be used: ${faults.join('; ')}`)
    this.tls = tlsModeOf(query, env)
    this.hasBareAt = /^\w+:\/\/[^/?]*@[^/?]*@/.test(text)
    this.#query = query
    this.#plainText = `${text.replace(/\?.*/s, '')}?${others}`
  }

  /**
   * Returns a function that gives the settings of a new connection, and never throws.
   *
   * @throws GossipError `ERR_CERTIFICATE` if a file of the URL cannot be used.
   */
  openConfig(): () => ConnectionConfig {
    // `pg` refuses any other value.
    const sslnegotiation = this.#query.get('sslnegotiation') as ConnectionConfig['sslnegotiation']
    const enableChannelBinding = this.#query.get('channel_binding') === 'require'
    let ssl = readTlsOptions(this.tls, this.#query)
    return () => {
      try {
        ssl = readTlsOptions(this.tls, this.#query)
      } catch {
        // A file is being replaced. Its last content serves meanwhile.
      }
      return { connectionString: this.#plainText, ssl, sslnegotiation, enableChannelBinding }
    }
  }
}

/** Escapes spaces, and each % that begins no escape. If `pg` finds one, it escapes the other escapes again. */
function escaped(url: string): string {
  return url.trim().replace(/ |%(?![\da-f]{2})/gi, encodeURIComponent)
}

function parse(text: string): URL {
  // The URL of a Unix socket may have a user without a host.
  const valid = [text, text.replace('@/', '@localhost/')].find((one) => URL.canParse(one))
  const url = valid === undefined ? null : new URL(valid)
  if (url === null || !/^postgres(ql)?:\/\//i.test(text) || !canDecode(text) || hasStrayPassword(url) || url.host.includes(',')) {
    throw misuse(
      'the URL of PostgreSQL must be like postgres://USER:PASSWORD@HOST:5432/DATABASE?NAME=VALUE&NAME=VALUE, with one host. ' +
        'In a password, write / ? # % @ as %2F %3F %23 %25 %40'
    )
  }
  return url
}

/** Whether a part of the password would be shown as a host or path, as after an unescaped sign. */
function hasStrayPassword({ host, pathname, hash, searchParams }: URL): boolean {
  return [pathname, hash, ...searchParams.keys()].join().includes('@') || /(password|pwd)=/i.test(host + pathname)
}

function canDecode(text: string): boolean {
  try {
    decodeURIComponent(text)
    return true
  } catch {
    return false
  }
}

/** `pg` would look up a list of hosts as one name, and the database would seem to be away. A path may have a comma. */
function checkOneHost(host: string): void {
  if (/^[^/?;]*,/.test(host)) throw misuse('the parameter host of the URL of PostgreSQL, or PGHOST, must name one host')
}

/** Looks where `pg` does: in the query, in the rest of the URL, and in the environment. */
function hostOf(url: URL, query: Query, env: NodeJS.ProcessEnv): string {
  return query.get('host') || url.hostname || env['PGHOST'] || 'localhost'
}

function labelOf(url: URL, query: Query, env: NodeJS.ProcessEnv): string {
  const host = hostOf(url, query, env)
  const port = query.get('port') || url.port || env['PGPORT']
  const database = url.pathname.slice(1) || env['PGDATABASE']
  const address = port ? `${host}:${port}` : host
  return database ? `${address}/${database}` : address
}
