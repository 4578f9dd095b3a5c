/**
 * Tracks stores that are about to be closed, so that `drop` and `rename` can wait for them.
 *
 * `useRoom` closes its store only after the cleanups of child components, and after the room has
 * opened. By then, an effect of the same render may have called `drop`.
 */
export class PendingReleases {
  readonly #names = new Map<Promise<void>, string>()

  /** `released` must not reject. */
  add(name: string, released: Promise<void>): void {
    this.#names.set(released, name)
    void released.then(() => this.#names.delete(released))
  }

  /** Resolves when the announced stores of these rooms are closed. Null if there are none. */
  of(...names: string[]): Promise<unknown> | null {
    const due = [...this.#names].flatMap(([released, name]) => (names.includes(name) ? released : []))
    return due.length === 0 ? null : Promise.all(due)
  }
}
