/**
 * Checks access over HTTP. Refuses pages of other origins, unknown host names (DNS rebinding), and
 * wrong tokens.
 */
import { createHash, timingSafeEqual } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { isIP } from 'node:net'
import { isProxied } from '../../addons/transports/x-forwarded-for.js'
import { Refusal } from './answer.js'

/** `local` is for a host without any guard, which listens on the loopback. It refuses requests that show signs of a proxy. */
export type Readers = 'everybody' | 'local' | 'nobody'

export type GuardOptions = {
  /** Allowed names in the `Host` header. IP addresses and `localhost` are always allowed. */
  names?: readonly string[] | undefined
  /** Other origins whose pages may open sessions. */
  origins?: readonly string[] | undefined
  token?: string | undefined
  /** Who may use values if there is no token. Default: everybody. */
  readers?: Readers | undefined
  /** Whether a session proves a key or an identity, and so may come from anywhere. */
  checksPeers?: boolean | undefined
}

/** `same-site` is foreign too: another port of this machine is another origin. */
const foreign: ReadonlySet<string> = new Set(['cross-site', 'same-site'])

export class AccessGuard {
  private readonly names: ReadonlySet<string>
  private readonly origins: ReadonlySet<string>
  private readonly token: Buffer | null
  readonly #readers: Readers

  constructor({ names = [], origins = [], token, readers = 'everybody' }: GuardOptions) {
    this.names = new Set(['localhost', ...names.map((name) => name.toLowerCase())])
    this.origins = new Set(origins)
    this.token = token === undefined ? null : digest(token)
    this.#readers = readers
  }

  /**
   * Checks the sender of a request. `open` marks a public file of the page. Pages of `origins` may
   * only open sessions.
   *
   * @throws Refusal
   */
  check({ headers }: Pick<IncomingMessage, 'headers'>, open: boolean, isSession = false): void {
    const { host, origin, authorization = '' } = headers
    // HTTP/1.0 needs no Host, and health checks send none. Browsers always send one, so DNS
    // rebinding stays impossible.
    if (host !== undefined && !this.knows(host)) {
      throw new Refusal(421, `this host is not known as ${JSON.stringify(host)}; use --http-name to add that name.`)
    }
    const isLetIn = isSession && origin !== undefined && this.origins.has(origin)
    if (!isLetIn && isForeign(headers, open)) {
      throw new Refusal(
        403,
        isSession
          ? `pages of ${origin ?? 'other origins'} have no access; --http-origin lets them in.`
          : 'pages of other origins have no access.'
      )
    }
    if (this.token === null || open) return
    const [, given = ''] = /^Bearer (.+)$/i.exec(authorization) ?? []
    if (timingSafeEqual(digest(given), this.token)) return
    throw new Refusal(
      401,
      given === ''
        ? "a bearer token is needed: send the host's --http-token in the header Authorization, or give it to a command as --token."
        : 'the bearer token is not that of this host.',
      'token',
      { 'www-authenticate': 'Bearer' }
    )
  }

  /**
   * Checks that a request which has passed `check` may read and write values.
   *
   * @throws Refusal
   */
  checkReader(request: IncomingMessage): void {
    if (this.token !== null || this.#readers === 'everybody' || (this.#readers === 'local' && !isProxied(request))) return
    throw new Refusal(
      403,
      'this host serves its values only to requests with a token. Start it with --http-token, and send that token. ' +
        'A host without a key can let everybody in with --allow-anyone.'
    )
  }

  /** DNS rebinding needs a name, so every IP address is allowed. A name must be in the list. */
  private knows(host: string): boolean {
    const name = nameIn(host)
    return isIP(name) !== 0 || (!host.startsWith('[') && this.names.has(name.toLowerCase()))
  }
}

/** Returns the header `Host` without its port and brackets. */
function nameIn(host: string): string {
  const [, bracketed, name = ''] = /^(?:\[([^\]]+)\]|([^:]+))(?::\d{1,5})?$/.exec(host) ?? []
  return bracketed ?? name
}

/**
 * Whether a page of another origin sent the request. Browsers mark every request that could do
 * harm. Other clients send no such headers.
 */
function isForeign({ host = '', origin, 'sec-fetch-site': site }: IncomingMessage['headers'], open: boolean): boolean {
  return (origin !== undefined && origin !== `http://${host}` && origin !== `https://${host}`) ||
    (foreign.has(String(site)) && !open)
}

/** Hashes have equal lengths, so they can be compared in constant time. */
function digest(text: string): Buffer {
  return createHash('sha256').update(text).digest()
}
