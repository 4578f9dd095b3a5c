/**
 * Reads lists of addresses as they come from the environment: empty, or separated by commas.
 */

/**
 * Matches a comma between addresses: one beside a host or a port, or one that ends a path before
 * another scheme or the end. Other commas may belong to a path, a query or a password.
 */
const separated = /^\s*(?:(?:tcp|tls|wss?):\/\/)?[^/?@]*,(?![^/]*@)|^\s*wss?:[^?]*,\s*(?:[a-z]+:\/\/|$)/i

/** Matches an address that another follows, unless its query has an address too, as in `?to=ws://b,ws://c`. */
const followed = /^\s*[a-z]+:\/\/(?:(?!:\/\/).)*,\s*(?:tcp|tls|wss?|unix):\/\//i

function split(text: string): string[] {
  if (separated.test(text)) return text.split(',')
  return followed.test(text) ? text.split(/,\s*(?=(?:tcp|tls|wss?|unix):\/\/|$)/i) : [text]
}

/** Returns the entries of an option, without blank ones. */
export function entriesOf<Entry>(given: string | readonly Entry[]): (string | Entry)[] {
  const all: readonly (string | Entry)[] = typeof given === 'string' ? [given] : given
  return all.flatMap((one): (string | Entry)[] => (typeof one === 'string' ? split(one) : [one])).filter((one) => !isBlank(one))
}

/** Whether a value is blank text, or an array of nothing else. An empty array is not blank. */
export function isBlank(value: unknown): boolean {
  return Array.isArray(value) ? value.length > 0 && value.every(isBlank) : typeof value === 'string' && value.trim() === ''
}
