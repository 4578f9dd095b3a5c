/**
 * Runs the work on each room's name in order. Work on one name waits for no other name.
 */

export class PerRoomQueues {
  /** The last work of each name that has some. These promises never reject. */
  readonly #work = new Map<string, Promise<void>>()

  has(name: string): boolean {
    return this.#work.has(name)
  }

  /** Runs `work` after the earlier work on these names. */
  run<Result>(names: string[], work: () => Promise<Result>): Promise<Result> {
    const result = Promise.all(names.flatMap((name) => this.#work.get(name) ?? [])).then(work)
    const forget = (): void => {
      for (const name of names) if (this.#work.get(name) === done) this.#work.delete(name)
    }
    const done = result.then(forget, forget)
    for (const name of names) this.#work.set(name, done)
    return result
  }

  /** Resolves when no work is left. */
  async drained(): Promise<void> {
    while (this.#work.size > 0) await Promise.all(this.#work.values())
  }
}
