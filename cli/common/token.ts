/**
 * Validates a bearer token from a flag or an environment variable.
 */
import { exits, Failure } from './exit-codes.js'

/**
 * Returns a token without trailing white space, which HTTP strips from headers.
 *
 * @throws Failure for a token that a header cannot carry. The message does not show the token.
 */
export function tokenOf(given: string | undefined, flag: '--token' | '--http-token'): string | undefined {
  const token = given?.replace(/[\t\r\n ]+$/, '')
  const at = token?.search(/[^\t\u0020-\u007e\u0080-\u00ff]/) ?? -1
  if (at < 0) return token
  throw new Failure(
    `${flag} has a character at position ${at + 1} that no HTTP header can carry; use printable ASCII characters.`,
    exits.usage
  )
}
