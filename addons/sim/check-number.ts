/**
 * Validates the simulator's numeric options. A wrong value could otherwise produce a run that looks
 * correct.
 */
import { GossipError, shownWrong } from '../../lib/base/errors.js'

/** @throws GossipError `ERR_OPTION` unless `value` is a number from `low` to `high`. */
export function checkNumber(name: string, value: unknown, low: number, high: number, whole = false): number {
  if (typeof value === 'number' && value >= low && value <= high && (!whole || Number.isInteger(value))) return value
  const type = whole ? 'whole number' : 'number'
  throw new GossipError('ERR_OPTION', `${name} must be a ${type} from ${low} to ${high}, not ${shownWrong(value)}.`)
}
