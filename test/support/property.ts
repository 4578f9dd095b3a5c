/**
 * Properties inside tape: one assertion each, with the seed that replays it (`SEED=… node --import tsx test/x.test.ts`).
 */
import fc from 'fast-check'
import type { Test } from 'tape'
import { seed } from './seed.js'

/** Characters but for halves of one, by place: fast-check's own unit `binary` writes down all of its million before the first. */
export const character = fc.nat(0x10ffff - 0x800).map(
  (place) => String.fromCodePoint(place < 0xd800 ? place : place + 0x800),
  (text) => {
    const point = typeof text === 'string' && [...text].length === 1 ? text.codePointAt(0) ?? -1 : -1
    if (point < 0 || (point >= 0xd800 && point < 0xe000)) throw new Error('this is no character')
    return point < 0xd800 ? point : point - 0x800
  }
)

/** The quick tests play a tenth of a property's runs. All other runs of the file play all (test/runner/plan.mjs). */
export function runsOf(all: number): number {
  return process.env['PART'] === 'quick' ? Math.ceil(all / 10) : all
}

/** Asserts that a property holds for random inputs. */
export function holds<Inputs>(t: Test, sentence: string, property: fc.IProperty<Inputs>, runs = 200): void {
  const result = fc.check(property, { seed, numRuns: runsOf(runs) })
  t.notOk(result.failed, `${sentence} (${result.numRuns} runs, SEED=${seed})`)
  if (result.failed) t.comment(fc.defaultReportMessage(result) ?? 'no report')
}
