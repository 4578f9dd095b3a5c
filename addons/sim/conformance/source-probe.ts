/**
 * Reads the source under test, and records the rules that it breaks.
 */
import type { Abort, Source } from '../../../lib/base/pull.js'

export type End = Exclude<Abort, null | false>

export type Answer = { end: Abort; count: number }

/**
 * Thrown when the source ends by itself, so that a test that needs a pending read cannot continue.
 */
export class SourceEnded extends Error {}

/** Calls a source, and records its answers in order. */
export class SourceProbe {
  readonly answers: Answer[] = []
  /** The label of each call, in the order of their first answers. */
  readonly log: string[] = []
  readonly broken = new Set<string>()

  constructor(
    private readonly source: Source<unknown>,
    readonly settle: () => Promise<void>
  ) {}

  must(holds: boolean, rule: string): void {
    if (!holds) this.broken.add(rule)
  }

  async ask(what: string, abort: Abort = null): Promise<Answer> {
    const answer: Answer = { end: null, count: 0 }
    this.answers.push(answer)
    this.source(abort, (end) => {
      answer.count += 1
      if (answer.count > 1) return
      answer.end = end
      this.log.push(what)
    })
    await this.settle()
    return answer
  }

  /**
   * Reads until a read stays pending, and returns that read. Clears `log` at that point.
   *
   * @throws SourceEnded if the source ends first.
   */
  async quiet(): Promise<Answer> {
    for (;;) {
      const answer = await this.ask('read')
      if (answer.count === 0) {
        this.log.length = 0
        return answer
      }
      if (isEnd(answer.end)) throw new SourceEnded()
    }
  }

  /** Reads in a loop until the feeder is done. */
  async drain(feeder: { readonly done: boolean }): Promise<void> {
    for (let open = false; !open && !feeder.done;) {
      open = true
      this.source(null, (end) => {
        open = isEnd(end)
      })
      if (open) await this.settle()
    }
  }
}

export function isEnd(end: Abort): end is End {
  return end !== null && end !== false
}
