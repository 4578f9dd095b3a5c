/**
 * Restores the order in which the cells of a set arrived. A journal cannot be relied on for that: a
 * database returns its entries by key, and a rewrite goes by name. So these cells store their arrival.
 */
import { forEachInSteps, type Work } from '../../base/slices.js'
import type { Change } from '../log/change.js'
import type { Log } from '../log/log.js'
import type { Name } from '../log/names.js'

export class SetArrivalOrder {
  /** The stored arrival of each loaded cell, by row. */
  private readonly arrivals: number[] = []
  /** The stored arrival of the cell that was loaded last, by the id of its name. */
  private readonly lastArrivals = new Map<number, number>()
  private readonly shuffled = new Map<number, Name>()
  private highest = 0

  constructor(private readonly log: Log) {}

  /** Call for each cell that is loaded. Versions up to 0.8.0 stored no arrival, so their cells come first. */
  note({ name, name: { id }, row }: Change, stored: unknown): void {
    const arrival = typeof stored === 'number' ? stored : 0
    if (arrival < (this.lastArrivals.get(id) ?? 0)) this.shuffled.set(id, name)
    this.arrivals[row] = arrival
    this.lastArrivals.set(id, arrival)
    this.highest = Math.max(this.highest, arrival)
  }

  /** Call after the last cell. Changes that arrive from now on get higher arrivals than all stored ones. */
  *restore(): Work {
    const { log } = this
    const storedOf = ({ row }: Change): number => this.arrivals[row] ?? 0
    for (const name of this.shuffled.values()) {
      const cells = name.cells().sort((a, b) => storedOf(a) - storedOf(b) || a.arrival - b.arrival)
      yield* forEachInSteps(cells, 2, (cell) => log.put(cell.author, cell.seq, name, cell.part, cell.expire, cell.body, 0, cell))
    }
    log.raiseEnd(this.highest)
  }
}
