/**
 * Remembers which of the latest changes only repeat their cell's earlier one, as a second `add` of a
 * set's element does. Users do not hear of them, because a listener that adds would never come to rest.
 */
import { BoundedMap } from '../../base/bounded-map.js'
import type { Change } from '../log/change.js'

/** A repeat that is forgotten counts as a new change. */
export const repeatsMax = 10_000

export class Repeats {
  /** By the arrival of a repeat, the arrival of the change that it first repeated. */
  private origins: BoundedMap<number, number> | null = null

  /** Call it before the change that gets `arrival` overwrites `cell`. A cell's first change is its own origin. */
  note(cell: Change | undefined, arrival: number): void {
    const origin = cell === undefined ? arrival : this.originOf(cell) ?? cell.arrival
    this.origins ??= new BoundedMap(repeatsMax)
    if (cell !== undefined) this.origins.delete(cell.arrival)
    this.origins.set(arrival, origin)
  }

  /** The arrival of the change that this one repeats; undefined if it says something new. */
  originOf(change: Change): number | undefined {
    return this.origins?.get(change.arrival)
  }
}
