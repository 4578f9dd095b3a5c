/**
 * Defines the error for a refused request, with the status, message and headers of its answer.
 */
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

/** Creates the 405 refusal, which lists the allowed methods. */
export function wrongMethod(method: string, known: readonly string[], why = ''): Refusal {
  return new Refusal(405, `this takes ${known.join(', ')}, not ${method}${why}.`, 'refused', { allow: known.join(', ') })
}
