/**
 * Maps system error codes to advice for a journal that cannot be written.
 */
const remedies: readonly [RegExp, string][] = [
  [/\b(ENOSPC|EDQUOT)\b/, 'Make room on the disk of the journal'],
  [/\bEFBIG\b/, 'Raise the limit on the size of a file (ulimit -f)'],
  [/\b(EACCES|EPERM)\b/, 'Let the user of this process write to that folder and its files'],
  [/\bEROFS\b/, 'Mount the disk of the journal so that it can be written to']
]

/** Returns advice for an error message, with a leading space; or an empty string. */
export function remedyOf(message: string): string {
  const [, remedy] = remedies.find(([pattern]) => pattern.test(message)) ?? []
  return remedy === undefined ? '' : ` ${remedy}.`
}
