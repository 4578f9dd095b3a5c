/**
 * Lets the small stores of random histories open their sessions as large stores do.
 */
import { replace, type Patch } from './plant.js'

export const sketchesEverywhere = replace('whether a host offers sketches', () => () => true)

/** Makes signed hosts treat each other as hosts of 0.11.0, which know summaries but no sketches. */
export const summariesEverywhere: readonly Patch[] = [
  replace('whether a host offers sketches', () => () => false),
  replace('whether summaries are used', () => () => true)
]
