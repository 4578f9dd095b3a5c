/**
 * Writes the lines that the log of every host has: its endpoints, faults and certificates.
 */
import { BoundedMap } from '../../lib/base/bounded-map.js'
import { isGossipError } from '../../lib/base/errors.js'
import { callersOf } from '../common/exit-codes.js'
import { expiryMs, reasonsMax } from '../common/limits.js'
import type { Terminal } from '../common/terminal.js'
import { moment, plain } from '../common/text.js'
import { causeOf } from '../http/format-fault.js'
import type { Expiry } from './certificates.js'

export class BaseLog {
  /** The last logged reason, by host or address. */
  protected readonly reasons = new BoundedMap<string, string>(reasonsMax)
  protected ending = false

  #hasAnnounced = false

  /** `title` says whose log this is, such as `the host "alpha"`. */
  constructor(private readonly terminal: Terminal, private readonly title: string) {}

  /** Writes one line: as JSON with its fields, or as text. */
  say(event: string, more: object, text: string): void {
    const at = Date.now()
    this.terminal.answer({ at, event, ...more }, () => `${this.terminal.paint('gray', moment(at))}  ${plain(text)}`)
  }

  /** Logs the location of an endpoint or of the journal. People first get a line that says whose they are. */
  announce(event: 'socket' | 'http' | 'journal', at: string, text: string): void {
    if (!this.#hasAnnounced && !this.terminal.json) this.terminal.answer({}, () => plain(`this is ${this.title}`))
    this.#hasAnnounced = true
    this.terminal.answer({ event, at }, () => plain(text))
  }

  /** Logs a non-fatal error once per reason. An unexpected one gets its stack's function names. */
  fault(what: string, error: unknown): void {
    const isForeseen = isGossipError(error) || (error instanceof Error && 'syscall' in error)
    const callers = isForeseen ? '' : ` (in ${callersOf(error) || 'no function of the program'})`
    const why = causeOf(error)
    this.once(what, why, 'error', { what, why }, `${what}: ${why}${callers}`)
  }

  /** Logs once that the process has no file descriptor left. Does nothing for null. */
  noteShortage(error: Error | null): void {
    if (error === null) return
    const [what, why] = ['new connections are closed', causeOf(error).replace(/,.*/, '')]
    this.once(
      what,
      'shortage',
      'error',
      { what, why },
      `${what}: ${why}. Raise the limit (ulimit -n, LimitNOFILE= of systemd), and start the host again`
    )
  }

  /** Logs once a day that a certificate expires soon or has expired. */
  noteExpiry(expiry: Expiry | null): void {
    const leftMs = (expiry?.at ?? Infinity) - Date.now()
    if (expiry === null || leftMs > expiryMs) return
    const { file, at } = expiry
    const what = `the certificate in ${file} ${leftMs > 0 ? 'expires' : 'has expired'} at ${moment(at)}`
    this.once(
      file,
      String(Math.ceil(leftMs / 86_400_000)),
      'certificate',
      { file, expires: at },
      `${what}: put a new one in its place`
    )
  }

  /** Logs that the host has no socket, unless the user has turned it off. */
  noteSockets(paths: readonly string[] | null): void {
    if (paths?.length === 0) {
      this.say(
        'socket',
        { at: null },
        'no folder for a socket can be made: only requests over HTTP reach this host (--http, --url)'
      )
    }
  }

  /** Logs that certificates or the key were replaced. `fault` is why the new ones are not used. */
  noteRenewal(fault: string | null, what: 'certificate' | 'key' = 'certificate'): void {
    const isKey = what === 'key'
    const subject = isKey ? 'the new key' : 'the new certificates'
    if (fault !== null) {
      return this.once(subject, fault, what, { why: fault }, `${subject} ${isKey ? 'is' : 'are'} not used: ${fault}`)
    }
    this.reasons.delete(subject)
    const outcome = isKey
      ? 'the key was replaced: peers need a key from the new file'
      : 'the certificates were replaced: new connections use them'
    this.say(what, { why: null }, outcome)
  }

  /** Logs a failure, unless the last one logged for this host or address was of the same kind. */
  protected once(target: string, kind: string, event: string, more: object, text: string): void {
    const reason = `${event} ${kind}`
    if (this.ending || this.reasons.get(target) === reason) return
    this.reasons.set(target, reason)
    this.say(event, more, text)
  }
}
