/**
 * Defines the error for a refused request, with the status, message and headers of its answer.
 */
import { shownWrong } from '../../lib/base/errors.js'

export class Refusal extends Error {
  constructor(
    readonly status: number,
    message: string,
    readonly code = 'refused',
    readonly headers: Record<string, string> = {}
  ) {
    super(message)
  }
}

/** Creates the refusal of a field that is missing, or has a wrong value. */
export function wrongField(name: string, must: string, given: unknown, code?: string): Refusal {
  const problem = given === undefined ? `this write needs ${name}, ${must}` : `${name} must be ${must}, not ${shownWrong(given)}`
  return new Refusal(400, `${problem}; nothing was changed.`, code)
}

/** Creates the 405 refusal, which lists the allowed methods. */
export function wrongMethod(method: string, known: readonly string[], why = ''): Refusal {
  return new Refusal(405, `this takes ${known.join(', ')}, not ${method}${why}.`, 'refused', { allow: known.join(', ') })
}
