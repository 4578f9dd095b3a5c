/**
 * Why a test is skipped: what this machine lacks. `npm test` lists these reasons at its end.
 */

/** What `skip` of a test takes: the reason, or false where nothing is lacking. */
export function lack(reason: string | null): string | false {
  return reason === null ? false : `not tried: ${reason}`
}
