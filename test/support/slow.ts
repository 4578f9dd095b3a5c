/**
 * Marks a test that `npm test` leaves to `npm run test:all`: `test(name, slow, run)`.
 *
 * Mark a test that takes over a quarter of a second, or that needs a process for itself. A test that
 * catches lost or falsely confirmed data stays quick up to a second.
 */
import type { TestOptions } from 'tape'

export const slow: TestOptions & { isSlow: true } = { isSlow: true }

/** Marks some stories of a table. Returns the options of each story's test, by its name. */
export function slowAmong<Stories>(_stories: Stories, names: readonly (keyof Stories)[]): (name: string) => TestOptions {
  return (name) => names.some((one) => one === name) ? slow : {}
}
