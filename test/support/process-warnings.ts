/**
 * Collects the process warnings of a test, and keeps them from its output.
 */
import type { Test } from 'tape'

/** Returns the warnings of this test, as a list that keeps growing. */
export function warningsOf(t: Test): string[] {
  const warnings: string[] = []
  const { emitWarning } = process as { emitWarning: unknown }
  Object.assign(process, { emitWarning: (text: string) => void warnings.push(text) })
  t.teardown(() => void Object.assign(process, { emitWarning }))
  return warnings
}
