/**
 * Defines the exit codes of the program, and the error that carries one.
 */

/** Exit codes, as `pull-gossip --help` lists them. ONLY APPEND TO THIS LIST. */
export const exits = {
  /** An error, a refusal by the host, the answer "no", or a write without an answer. */
  failed: 1,
  /** The command line or stdin is invalid. */
  usage: 2,
  /** `--require-coherent` is set, and the host has not heard from all expected hosts. */
  incoherent: 3,
  /** No running host answers. */
  unreachable: 4
} as const

/** Ends the program with a sentence on stderr and an exit code. */
export class Failure extends Error {
  constructor(
    message: string,
    readonly exitCode: number = exits.failed,
    /**
     * The host's error code, or empty for a local error. `written`: the write was applied, but is
     * not in the journal. `unanswered`: the write may have been applied.
     */
    readonly code = ''
  ) {
    super(message)
  }
}

/** Whether an error means that the host is missing, silent or stopping. */
export function isAway(error: unknown): boolean {
  return error instanceof Failure &&
    (error.exitCode === exits.unreachable || error.code === 'unanswered' || error.code === 'ERR_CLOSED')
}

/** Returns the message of any thrown value. System errors and `AggregateError` may have none. */
export function messageOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  if (error instanceof AggregateError && error.message === '') return [...new Set(error.errors.map(messageOf))].join(', ')
  return error.message || (error as NodeJS.ErrnoException).code || error.name
}

/** An id of ssb-keys, its short form and its URI; a key in base64 or hex; a whole secret; PEM. */
const keyForms = [
  /^@[A-Za-z\d+/]{30}/,
  /^@[A-Za-z\d+/]+…/,
  /^ssb:/,
  /^([\w+/-]{43}=|[\w+/-]{86}==)(\.ed25519)?["'\s]*$/,
  /^[\da-f]{64,}$/i,
  /^\{\s*"/,
  /^BEGIN [A-Z ]+-----/
]

/** Whether a text is an identity or a key, perhaps cut off or with more after it, and so no path. */
export function isKeyLike(text: string): boolean {
  const bare = text.replace(/^[\s"'-]+/, '')
  return keyForms.some((form) => form.test(bare))
}

/** Does not quote the text, which may be a secret. */
export const noPath = 'the path of a file is needed, and this looks like an identity or a key itself. Put ./ before such a path.'

/** Explains why a file cannot be read. The system's EISDIR message lacks the path. */
export function unreadable(path: string, error: unknown): string {
  const { code } = error as NodeJS.ErrnoException
  if ((code === 'ENOENT' || code === 'ENAMETOOLONG') && isKeyLike(path)) return noPath
  return code === 'EISDIR'
    ? `${path} is a folder, and a file is needed. Docker makes a folder where the file of a mount is missing.`
    : `${messageOf(error)}.`
}

/** Function names shown for an unexpected error. */
const namesMax = 8

/**
 * Returns the function names of a stack, innermost first. The full stack of the minified program is
 * too long to show.
 */
export function callersOf(error: unknown): string {
  const stack = error instanceof Error ? error.stack ?? '' : ''
  const names = [...stack.matchAll(/^ +at (?:async )?(?:new )?([\w$.<>#]+) \(/gm)].map(([, name = '']) => name)
  return names.slice(0, namesMax).join(' < ')
}
