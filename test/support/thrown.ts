/**
 * Names errors by their codes, so that a test compares what was thrown in one line.
 */
import type { Test } from 'tape'
import { isGossipError, reportable } from '../../lib/base/errors.js'

/** The code of one of our errors, and anything else as text. */
export function codeOf(error: unknown): string {
  return isGossipError(error) ? error.code : String(error && reportable(error))
}

/** The code of what a call throws; null if it throws nothing. */
export function thrown(run: () => unknown): string | null {
  try {
    run()
    return null
  } catch (error) {
    return codeOf(error)
  }
}

/** Asserts that a call throws an error of that code. */
export function refuses(t: Test, run: () => unknown, code: string, what: string): void {
  t.equal(thrown(run), code, what)
}
