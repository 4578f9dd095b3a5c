/**
 * Marks a test that `npm test` leaves to `npm run test:all`: `test(name, slow, run)`.
 *
 * Mark a test that takes over a second, or that needs a process for itself.
 */
import type { TestOptions } from 'tape'

export const slow: TestOptions & { isSlow: true } = { isSlow: true }
