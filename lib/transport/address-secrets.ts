/**
 * Finds tokens and passwords in addresses.
 */

/** Secret values in a query. `password` matches the one before the host name. */
const secret = /((?:^|[?&])[^=&]*(?:token|key|secret|pass|auth|sig)[^=&]*=)[^&#]+/gi
const password = /^(\w+:\/\/[^/?#@:]*:)[^/?#]+(?=@)/

/** Returns an address that is safe to show. */
export function withoutSecrets(address: string): string {
  const [base = '', ...query] = address.split(/(?=\?)/)
  return base.replace(password, '$1***') + query.join('').replace(secret, '$1***')
}
