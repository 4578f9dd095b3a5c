/**
 * Reads lists of addresses as they come from the environment: empty, or separated by commas.
 */

/**
 * Matches a comma between addresses: one beside a host or a port, or one that ends a path before
 * another scheme or the end. Other commas belong to a path, a query or a password.
 */
const separated = /^\s*(?:(?:tcp|tls|wss?):\/\/)?[^/?@]*,(?![^/]*@)|^\s*wss?:[^?]*,\s*(?:[a-z]+:\/\/|$)/i

/** Returns the entries of an option, without blank ones. */
export function entriesOf<Entry>(given: string | readonly Entry[]): (string | Entry)[] {
  const all: readonly (string | Entry)[] = typeof given === 'string' ? [given] : given
  return all.flatMap((one): (string | Entry)[] => (typeof one === 'string' && separated.test(one) ? one.split(',') : [one]))
    .filter((one) => !isBlank(one))
}

/** Whether a value is blank text, or an array of nothing else. An empty array is not blank. */
export function isBlank(value: unknown): boolean {
  return Array.isArray(value) ? value.length > 0 && value.every(isBlank) : typeof value === 'string' && value.trim() === ''
}
