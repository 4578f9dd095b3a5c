/**
 * Formats unexpected request errors for the log, without the values that users sent.
 */
import { messageOf, callersOf } from '../common/exit-codes.js'
import { plain } from '../common/text.js'

/** Formats a request without the values of its query, which may be elements of a set. */
export function askedOf(method: string, url: string): string {
  const at = url.indexOf('?')
  if (at < 0) return `${method} ${plain(url)}`
  const keys = [...new URLSearchParams(url.slice(at + 1)).keys()]
  return `${method} ${plain(url.slice(0, at))}?${plain(keys.map((key) => `${key}=…`).join('&'))}`
}

/** Returns the message of an error. Removes the argument value that Node appends to its errors. */
export function causeOf(error: unknown): string {
  return messageOf(error).replace(/\bReceived [^]*$/, 'Received …')
}

/** Writes an error to stderr. Servers without a log use it. */
export function logFault(error: unknown, during: string): void {
  process.stderr.write(`${during} failed: ${plain(causeOf(error))} (in ${callersOf(error) || 'no function of the program'})\n`)
}
