/**
 * Scripts of faults that random histories have found, or rarely find.
 */
import { hour } from '../../rooms/world.js'
import type { Script, Step } from './script.js'

const route = { from: 'ann', to: 'east' } as const

function story(sort: Script['sort'], ...steps: Step[]): Script {
  return { seed: 1, sort, starts: {}, steps }
}

/** A stream whose line dies just after the hellos. */
const dialInVain: Step[] = [{ type: 'dial', ...route, latencyMs: 1, thenMs: 1.5 }, { type: 'cut', ...route, notice: 'none' }]

export const stories = {
  'two older streams lead to the same host': story(
    'stores',
    { type: 'dial', ...route },
    { type: 'dial', ...route, thenMs: 500 },
    { type: 'write', at: 'east', what: 'count' },
    { type: 'dial', ...route },
    { type: 'ready', at: 'ann' }
  ),
  'an older stream answers a question from before the newest stream': story(
    'stores',
    { type: 'dial', ...route, latencyMs: 60, thenMs: 500 },
    ...dialInVain,
    { type: 'ready', at: 'ann', thenMs: 80 },
    { type: 'write', at: 'east', what: 'count' },
    ...dialInVain,
    { type: 'ready', at: 'ann' }
  ),
  'a peer with a fast clock drops one write as expired, and takes the next': {
    ...story(
      'stores',
      { type: 'dial', ...route, thenMs: 500 },
      { type: 'write', at: 'ann', what: 'offer' },
      { type: 'write', at: 'ann', what: 'count' },
      { type: 'settled', at: 'ann' }
    ),
    starts: { east: { aheadMs: 2 * hour } }
  }
} satisfies Record<string, Script>
