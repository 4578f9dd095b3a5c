/**
 * Keeps the pairs that have a running probe or a dialled link.
 *
 * A hub's many inbound links have neither, so an event about one of them need not visit the others.
 */
import type { Pair } from './duplicate-links.js'

export class ActivePairs {
  readonly #pairs = new Set<Pair>()

  /** When the next probe times out. */
  get deadlineAt(): number {
    let at = Infinity
    for (const pair of this.#pairs) at = Math.min(at, pair.deadlineAt)
    return at
  }

  /** Returns the pairs whose chosen link this node has dialled. */
  dialled(): Pair[] {
    return [...this.#pairs].filter(isDialled)
  }

  /** Call after a pair may have chosen a link, lost one, or begun a probe. */
  update(pair: Pair): void {
    if (pair.deadlineAt < Infinity || isDialled(pair)) this.#pairs.add(pair)
    else this.#pairs.delete(pair)
  }
}

function isDialled({ chosen }: Pair): boolean {
  return chosen !== null && chosen.uri !== null
}
