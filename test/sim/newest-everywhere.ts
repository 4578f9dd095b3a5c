/**
 * Makes every catch-up begin with its newest changes, and lets new changes overtake it, as if all
 * hosts had the option `newestFirst`.
 */
import { roundsOf } from '../../lib/protocol/sync/backlog/newest-first.js'
import { replace, type Patch } from './plant.js'

export const everyPeerWantsNewest = replace('whether the peer wants the newest changes first', () => () => true)

/** The rounds are those of small frames, so that the short logs of random histories get out of order too. */
export const newestEverywhere: readonly Patch[] = [
  everyPeerWantsNewest,
  replace('which rounds lead a catch-up', () =>
    function() {
      return roundsOf(this['log'], 512)
    })
]
