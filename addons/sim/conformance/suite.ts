/**
 * Runs the tests for one type of stream, each with a new stream.
 */
import { reportable } from '../../../lib/base/errors.js'
import type { Source } from '../../../lib/base/pull.js'
import { SourceProbe, SourceEnded } from './source-probe.js'

/** Optional callbacks of a stream under test. */
export type Trying = {
  /** Waits until the stream has done all pending work. Default: one microtask turn. */
  settle?: (() => void | Promise<void>) | undefined
  /** Called after the test. */
  close?: (() => void | Promise<void>) | undefined
}

/** Creates the stream under test. */
export type Make<Subject> = () => Subject | Promise<Subject>

/** Runs tests, and collects the broken rules. */
export class Suite<Subject extends Trying> {
  readonly faults: string[] = []

  constructor(
    private readonly make: Make<Subject>,
    private readonly sourceOf: (subject: Subject) => Source<unknown>
  ) {}

  async run(when: string, trial: (probe: SourceProbe, subject: Subject) => Promise<void>): Promise<void> {
    const subject = await this.make()
    const probe = new SourceProbe(this.sourceOf(subject), async () => {
      await subject.settle?.()
    })
    try {
      await trial(probe, subject)
    } catch (error) {
      const problem = error instanceof SourceEnded
        ? 'could not be tried, as the source had ended by itself'
        : `threw ${String(reportable(error))}`
      this.faults.push(`${when}: ${problem}`)
    } finally {
      await subject.close?.()
    }
    probe.must(probe.answers.every(({ count }) => count <= 1), 'lets no question be answered twice')
    this.faults.push(...[...probe.broken].map((rule) => `${when}: broke the rule that it ${rule}`))
  }
}
