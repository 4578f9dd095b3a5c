/**
 * Makes an address safe for messages. Its user's part and its query may hold a token.
 */

/** Removes the user's part and the query from an address. In a text, all that follows the query goes too. */
export function withoutUserAndQuery(text: string): string {
  return text.replace(/\?.*/s, '').replace(/\/\/[^/]*@/, '//')
}
