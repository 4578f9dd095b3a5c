/**
 * Passes the steps of rooms and groups to the option `debug`.
 */
import { reportable } from '../../lib/base/errors.js'
import { warn } from '../../lib/base/warn.js'

type Traced = {
  readonly host?: string | undefined
  readonly debug?: (((format: string, ...args: unknown[]) => void) & { readonly enabled?: boolean }) | undefined
}

/** Logs a step. Never pass a secret, a ticket, a token or a stored value. A peer's text belongs in `details`, which are escaped. */
export function trace({ host = 'device', debug }: Traced, step: string, ...details: unknown[]): void {
  if (debug === undefined || debug.enabled === false) return
  try {
    debug('%s %s %j', host, step, details)
  } catch (error) {
    warn(`the function in the option debug threw an error, which is ignored: ${String(reportable(error))}`)
  }
}
