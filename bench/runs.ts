/**
 * Reads runs.json, so that the docs can give the range of a figure over several machines.
 */
import { readFileSync } from 'node:fs'

/** One run on one machine: the medians of its verdicts, by row and by `what`. */
export type Run = { machine: string; day: string; medians: Record<string, Record<string, number>> }

export const runsFile = new URL('runs.json', import.meta.url)

export function readRuns(): Run[] {
  return JSON.parse(readFileSync(runsFile, 'utf8')) as Run[]
}

/** The median of one verdict in each run that has it. */
export function mediansOf(runs: readonly Run[], row: string, what: string): number[] {
  return runs.flatMap(({ medians }) => medians[row]?.[what] ?? [])
}
