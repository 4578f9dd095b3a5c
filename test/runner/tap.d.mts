/** What came of a file of tests. */
export type Result = {
  name: string
  text: string
  ms: number
  passed: number
  failed: number
  skipped: number
  leftOut?: number
  lacks?: string[]
  why: string
}

type End = { err: string; ms: number; code: number | null; late: boolean }

export function begins(chunk: unknown): boolean
export function beginsTest(chunk: unknown): boolean
export function readAlone(names: readonly string[], end: End & { all: string }): Result[]
export function readEnded(output: { out: string; err: string }): Result[]
export function readTogether(names: readonly string[], end: End & { out: string }): (Result | null)[]
export function reason(end: { code: number | null; late: boolean }): string
