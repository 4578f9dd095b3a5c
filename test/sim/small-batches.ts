/**
 * Makes journals write batches of a few cells, so that short histories also store own writes ahead.
 */
import { plant, replace } from './plant.js'

/** A batch takes one or two cells, so that it may end anywhere among the changes of one call. */
export const smallBatches = replace('which cells a journal batch takes in their order', (real) =>
  function(arrived, end) {
    return real.call(this, arrived, end, 1 + end % 2)
  })

/** Plays a history with small batches. Returns its faults, and the number of cells that were stored ahead. */
export async function inSmallBatches(play: () => string[] | Promise<string[]>): Promise<{ faults: string[]; ahead: number }> {
  let ahead = 0
  const counting = replace('which cells a journal batch stores ahead', (real) =>
    function(...args) {
      const cells = real.apply(this, args)
      ahead += cells.length
      return cells
    })
  const undo = plant([smallBatches, counting])
  try {
    const faults = await play()
    return { faults, ahead }
  } finally {
    undo()
  }
}
