/**
 * Provides values with which a user's code may fail, although they are no errors.
 */
import test, { type Test, type TestOptions } from 'tape'
import { warningsIn } from './warnings.js'

const values: Record<string, unknown> = {
  undefined,
  null: null,
  'a string': 'odd',
  'a symbol': Symbol('odd'),
  'an object without a prototype': Object.create(null),
  'a list that has no text': [Symbol('odd')],
  'an object with odd fields': { message: Symbol('odd'), code: Symbol('odd'), name: Object.create(null) }
}

export type OddFailure = {
  /** Has the type of an error, as in a program that cheats. */
  value: Error
  throws: () => never
  rejects: () => Promise<never>
  warnings: string[]
}

/** Declares one test for each value. No warning may show a `TypeError`, because that would be the package's own. */
export function withOddFailures(name: string, run: (t: Test, odd: OddFailure) => Promise<void>, options: TestOptions = {}): void {
  for (const [title, value] of Object.entries(values)) {
    test(`${name} with ${title}`, options, async (t) => {
      const warnings = warningsIn(t)
      const throws = (): never => {
        throw value
      }
      await run(t, { value: value as Error, throws, rejects: async () => throws(), warnings })
      t.deepEqual(warnings.filter((text) => /TypeError|Cannot (read|convert|destructure)/.test(text)), [])
    })
  }
}
