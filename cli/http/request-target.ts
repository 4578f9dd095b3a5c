/**
 * Parses the target of a request into decoded path segments and a query.
 */
import { Refusal } from './refusal.js'

export type Target = { path: string[]; query: URLSearchParams }

/** Begins the parameters that are not meant for the host: a cache buster, or the signature that a proxy checks. */
export const foreignPrefix = '_'

/**
 * Parses a request target, and leaves out the foreign parameters.
 *
 * @throws Refusal if it is not UTF-8, because it would then refer to another name.
 */
export function targetOf(url: string): Target {
  // A client that talks to a proxy sends the whole URL.
  const target = url.replace(/^https?:\/\/[^/?]*/i, '')
  const at = target.indexOf('?')
  const [path, query] = at < 0 ? [target, ''] : [target.slice(0, at), target.slice(at + 1)]
  // In a query, a percent sign without two hex digits is literal.
  decoded('query', () => decodeURIComponent(query.replace(/%(?![\da-f]{2})/gi, '%25')))
  const own = [...new URLSearchParams(query)].filter(([key]) => !key.startsWith(foreignPrefix))
  return { path: decoded('path', () => path.split('/').slice(1).map(decodeURIComponent)), query: new URLSearchParams(own) }
}

function decoded<T>(what: string, decode: () => T): T {
  try {
    return decode()
  } catch {
    throw new Refusal(400, `the ${what} is not encoded properly: it takes UTF-8, and a percent sign as %25.`)
  }
}
