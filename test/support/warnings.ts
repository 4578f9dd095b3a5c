/**
 * Collects the warnings of the process.
 */
import type { Test } from 'tape'

/** Taken once, because teardowns run in the order of their calls, and a test may collect twice. */
const { emitWarning } = process

/** Returns a list that gets each warning until the test's end. None is printed. */
export function warningsIn(t: Test): string[] {
  const warnings: string[] = []
  process.emitWarning = (warning) => void warnings.push(String(warning))
  t.teardown(() => {
    process.emitWarning = emitWarning
  })
  return warnings
}
