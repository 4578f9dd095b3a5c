/**
 * Reads from an author's id when that author started.
 *
 * An author is `host~life`, and the life is a string that marks one start of the host. Each life
 * that this version creates begins with the time of that start.
 */
import type { Author } from './author.js'

/**
 * A life is 9 base-36 digits of time, then 9 random digits (46 bits). The time is in milliseconds,
 * and fits until the year 5188.
 */
export const timeDigits = 9
export const chanceDigits = 9

/**
 * The start time in milliseconds since 1970, by the author's own clock; 0 if the life has another
 * format.
 */
export function startOf({ life }: Author): number {
  return life.length === timeDigits + chanceDigits ? parseInt(life.slice(0, timeDigits), 36) : 0
}
