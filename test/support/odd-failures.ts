/**
 * Provides values with which a user's code may fail, although they are no errors.
 */
import test, { type Test, type TestOptions } from 'tape'
import { warningsIn } from './warnings.js'

/** Immer's drafts are such proxies, once their function has returned. */
const revoked = Proxy.revocable({}, {})
revoked.revoke()

/** Returns an error whose getters of these properties throw. */
function errorWithout(...keys: string[]): Error {
  const get = (): never => {
    throw new TypeError('Cannot read the response')
  }
  // V8 reads the message when `stack` is first used.
  return keys.reduce((error, key) => Object.defineProperty(error, key, { get }), Object.assign(new Error('odd'), { stack: '' }))
}

const values: Record<string, unknown> = {
  undefined,
  null: null,
  'a string': 'odd',
  'a symbol': Symbol('odd'),
  'an object without a prototype': Object.create(null),
  'a list that has no text': [Symbol('odd')],
  'an object with odd fields': { message: Symbol('odd'), code: Symbol('odd'), name: Object.create(null) },
  'a revoked proxy': revoked.proxy,
  'an error whose message throws': errorWithout('message'),
  'an error whose other getters throw': errorWithout('code', 'stack', 'cause', 'errors')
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
