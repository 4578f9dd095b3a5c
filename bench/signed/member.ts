/**
 * Defines a host of the row `signed`, and counts the changes that it has got.
 */

/** One author writes, and all other hosts read. */
export type Member = {
  received: Received
  /** Writes the changes with these numbers. */
  write(from: number, count: number): unknown
  /** Resolves with the address that `connect` takes. */
  listen(): Promise<string>
  connect(address: string): Promise<unknown>
}

/** Returns a function that starts hosts. The first host is the author. */
export type Network = () => (folder: string) => Promise<Member>

export class Received {
  #count = 0
  #awaited = { count: Infinity, resolve: (): void => {} }

  readonly add = (): void => {
    this.#count += 1
    if (this.#count === this.#awaited.count) this.#awaited.resolve()
  }

  reach(count: number): Promise<void> {
    return this.#count >= count ? Promise.resolve() : new Promise((resolve) => (this.#awaited = { count, resolve }))
  }
}

export function changesOf(from: number, count: number): { name: string; plus: number }[] {
  return Array.from({ length: count }, (_, i) => ({ name: `name-${from + i}`, plus: 1 }))
}
