/**
 * Collects the warnings of the process.
 */
import type { Test } from 'tape'

/** Returns a list that gets each warning until the test's end. None is printed. */
export function warningsIn(t: Test): string[] {
  const warnings: string[] = []
  const { emitWarning } = process
  process.emitWarning = (warning) => void warnings.push(String(warning))
  t.teardown(() => {
    process.emitWarning = emitWarning
  })
  return warnings
}
