/**
 * Gives the options of tests that cannot run on every system.
 */
import { lack } from './lack.js'

/** Skips a test on Windows. `reason` continues the sentence "Windows …". */
export function notOnWindows(reason: string): { skip: string | false } {
  return { skip: lack(process.platform === 'win32' ? `Windows ${reason}` : null) }
}

export const unixSockets = notOnWindows('has no Unix sockets in Node')

/** For a test that binds or dials 127.0.0.2 and the like. On macOS, such a dial gets no answer. */
export const wideLoopback = {
  skip: lack(['linux', 'win32'].includes(process.platform) ? null : 'the loopback has only 127.0.0.1')
}
