/**
 * Declares tests of what a program prints: one warning for a failure that nothing listens to, and
 * none for a failure with a listener or for a healthy program.
 */
import test, { type TestOptions } from 'tape'
import type { Emitter } from '../../lib/base/emitter.js'
import { warningsIn } from './warnings.js'

/** How a program learns of its failure, in the run in which it listens. */
export type Ear = {
  /** Replaces the listeners that a simulated world has added to this event. */
  on<E extends { error: [unknown, ...unknown[]] } & { [K in keyof E]: unknown[] }>(
    emitter: Emitter<E>,
    event: keyof E
  ): void
  /** For an option or a subscription; undefined in the run without a listener. */
  callback: (() => void) | undefined
}

type Program = (ear: Ear) => unknown

function earOf(callback: (() => void) | undefined): Ear {
  return {
    callback,
    on(emitter, event) {
      emitter['listeners'].all.delete(event)
      if (callback !== undefined) emitter.on(event, callback)
    }
  }
}

/** Runs the program twice. `says` must match the warning's cause and its remedy. */
export function warnsUnlessHeard(when: string, says: RegExp, program: Program, options: TestOptions = {}): void {
  test(`warns once, unless something listens, when ${when}`, options, async (t) => {
    const warnings = warningsIn(t)
    await program(earOf(undefined))
    t.deepEqual(warnings.splice(0).map((text) => says.test(text) || text), [true])
    let isHeard = false
    await program(earOf(() => void (isHeard = true)))
    t.deepEqual([isHeard, warnings], [true, []])
  })
}

/** For a failure that has no event. */
export function warns(when: string, says: RegExp, program: () => unknown, options: TestOptions = {}): void {
  test(`warns once when ${when}`, options, async (t) => {
    const warnings = warningsIn(t)
    await program()
    t.deepEqual(warnings.map((text) => says.test(text) || text), [true])
  })
}

/** The program gets an ear without listeners. */
export function staysQuiet(when: string, program: Program, options: TestOptions = {}): void {
  test(`prints no warning when ${when}`, options, async (t) => {
    const warnings = warningsIn(t)
    await program(earOf(undefined))
    t.deepEqual(warnings, [])
  })
}
