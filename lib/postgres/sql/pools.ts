/**
 * Provides connections to PostgreSQL: from the application's pool, or from a URL with the package `pg`.
 */
import { GossipError, misuse } from '../../base/errors.js'
import { hasCalls } from '../../base/option-rules.js'
import { ignore } from '../../base/pull.js'
import { realTime } from '../../base/time.js'

/** What the rooms need of a `Pool` of the package `pg`. */
export type PostgresPool = { query(text: string, values?: unknown[]): Promise<{ rows: unknown[] }> }

export type OpenPool = PostgresPool & { end(): Promise<void> }

/**
 * Returns a name of the database for messages. Neither it nor an error shows the password.
 *
 * @throws GossipError `ERR_OPTION`
 */
export function labelOf(source: string | PostgresPool): string {
  if (typeof source === 'string') return labelOfUrl(escaped(source))
  if (!hasCalls(source, ['query'])) throw misuse('roomsInPostgres needs a URL as a string, or a Pool of the package pg')
  // A write inside the application's transaction would be confirmed before its commit.
  if ('connectionParameters' in source) throw misuse('roomsInPostgres needs a Pool of pg, not a single Client')
  return "the application's pool"
}

/** Escapes spaces, and each % that begins no escape. If `pg` finds one, it escapes the other escapes again. */
function escaped(url: string): string {
  return url.trim().replace(/ |%(?![\da-f]{2})/gi, encodeURIComponent)
}

function canDecode(text: string): boolean {
  try {
    decodeURIComponent(text)
    return true
  } catch {
    return false
  }
}

function labelOfUrl(text: string): string {
  // The URL of a Unix socket may have a user without a host.
  const url = [text, text.replace('@/', '@localhost/')].filter((one) => URL.canParse(one)).map((one) => new URL(one))[0]
  // An unescaped sign ends the password early, and the rest would be shown as a host or path.
  if (
    !/^postgres(ql)?:\/\//i.test(text) || url === undefined || !canDecode(text) ||
    /@/.test([url.pathname, url.hash, ...url.searchParams.keys()].join())
  ) {
    throw misuse(
      'the URL of PostgreSQL must be like postgres://USER:PASSWORD@HOST/DATABASE. In a password, write / ? # % as %2F %3F %23 %25'
    )
  }
  return (url.searchParams.get('host') ?? url.host) + url.pathname
}

/**
 * Returns a pool whose statements fail after `timeoutMs`. It connects on demand. `end` leaves the
 * application's pool open.
 */
export async function openPool(source: string | PostgresPool, max: number, timeoutMs: number): Promise<OpenPool> {
  if (typeof source !== 'string') {
    return { query: (text, values) => within(timeoutMs, source.query(text, values)), end: () => Promise.resolve() }
  }
  const { Pool } = await loadPg()
  const pool = new Pool({
    connectionString: escaped(source),
    fallback_application_name: 'pull-gossip',
    max,
    connectionTimeoutMillis: timeoutMs,
    query_timeout: timeoutMs,
    allowExitOnIdle: true
  })
  // The pool replaces an idle connection that breaks. A lasting failure fails the next statement.
  pool.on('error', ignore)
  // Idle connections do not keep the process alive, so the timer must do that until they have ended.
  return { query: (text, values) => pool.query(text, values), end: () => within(timeoutMs, pool.end()).catch(ignore) }
}

async function loadPg(): Promise<Pick<typeof import('pg'), 'Pool'>> {
  try {
    return (await import('pg')).default
  } catch (cause) {
    const [problem = ''] = (cause as Error).message.split('\n')
    const remedy = /^Cannot find (module|package) 'pg'/.test(problem)
      ? 'npm install pg, with --global if pull-gossip is global'
      : `it failed to load: ${problem}`
    throw new GossipError('ERR_OPTION', `PostgreSQL needs the package pg: ${remedy}; nothing was opened.`, { cause })
  }
}

function within<Result>(ms: number, work: Promise<Result>): Promise<Result> {
  return new Promise((resolve, reject) => {
    const cancel = realTime.after(ms, () => reject(new Error(`timeout after ${ms} ms`)))
    work.then(resolve, reject).finally(cancel)
  })
}
