/**
 * Makes every catch-up begin with its newest changes, as if all hosts had the option `newestFirst`.
 */
import { roundsOf } from '../../lib/protocol/sync/newest-first.js'
import { replace } from './plant.js'

/** The rounds are those of small frames, so that the short logs of random histories get out of order too. */
export const newestEverywhere = replace('which rounds lead a catch-up', () =>
  function() {
    return roundsOf(this['log'], 512)
  })
