/**
 * Keeps the former name of `StreamIds` for the simulator.
 */
export { StreamIds as StreamLabels } from './stream-ids.js'
