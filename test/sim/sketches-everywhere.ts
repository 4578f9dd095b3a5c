/**
 * Lets the small stores of random histories open their sessions as large stores do.
 */
import { replace } from './plant.js'

export const sketchesEverywhere = replace('whether a host offers sketches', () => () => true)
