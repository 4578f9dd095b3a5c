/**
 * Detects a shortage of file descriptors.
 */
import { closeSync, openSync, readFileSync } from 'node:fs'
import { devNull } from 'node:os'

/**
 * Returns the error if no descriptor is left, otherwise null. During a shortage Node closes new
 * connections without an error.
 */
export function shortage(): Error | null {
  try {
    closeSync(openSync(devNull, 'r'))
    return null
  } catch (error) {
    return ['EMFILE', 'ENFILE'].includes((error as NodeJS.ErrnoException).code ?? '') ? error as Error : null
  }
}

/** Returns how many descriptors this process may open. Infinity where the system does not tell. */
export function descriptorsMax(): number {
  try {
    return Number(/^Max open files +(\d+)/m.exec(readFileSync('/proc/self/limits', 'latin1'))?.[1] ?? Infinity)
  } catch {
    return Infinity
  }
}

/** Returns a message with advice if an error was caused by too few descriptors, otherwise null. */
export function tooFewFiles(error: unknown): string | null {
  // An error of the journal quotes that of the system.
  if (!(error instanceof Error) || !error.message.includes('EMFILE: too many open files')) return null
  return `too few file descriptors: ${error.message.replace(/\.$/, '')}; the program ended. Raise the limit (ulimit -n, ` +
    `LimitNOFILE= of systemd), and start it again.`
}
