/**
 * Scripts of faults that random histories have found, or rarely find.
 */
import { hour } from '../../addons/rooms/world.js'
import type { Script, Step } from './script.js'

const route = { from: 'ann', to: 'east' } as const

function story(sort: Script['sort'], ...steps: Step[]): Script {
  return { seed: 1, sort, starts: {}, steps }
}

/** A stream whose line dies just after the hellos. */
const dialInVain: Step[] = [{ type: 'dial', ...route, latencyMs: 1, thenMs: 1.5 }, { type: 'cut', ...route, notice: 'none' }]

/** A line that was in sync dies unnoticed, and the client dials again. */
const quickReconnect: Step[] = [
  { type: 'write', at: 'east', what: 'count' },
  { type: 'dial', ...route, thenMs: 1_000 },
  { type: 'cut', ...route, notice: 'none' },
  { type: 'write', at: 'east', what: 'count' },
  { type: 'dial', ...route }
]

const failedWait: Step[] = [{ type: 'ready', at: 'ann' }, { type: 'cut', ...route, notice: 'both', thenMs: 1_000 }]

export const stories = {
  'a job closes while a slow line carries its only copy': story(
    'stores',
    { type: 'dial', ...route, isSlow: true, thenMs: 1_000 },
    ...Array.from({ length: 10 }, (): Step => ({ type: 'write', at: 'ann', what: 'bulk' })),
    { type: 'restart', at: 'ann', how: 'close' }
  ),
  'several rooms wait after a quick reconnect': story('piped-rooms', ...quickReconnect, { type: 'ready', at: 'ann' }),
  'the new stream of several rooms fails before its greeting': story('piped-rooms', ...quickReconnect, ...failedWait),
  'the new stream of several rooms fails just after its greeting': story(
    'piped-rooms',
    ...quickReconnect,
    { type: 'write', at: 'bob', what: 'count', thenMs: 15 },
    ...failedWait
  ),
  'a room that is in sync gets a stream to a second peer': story(
    'piped-rooms',
    { type: 'write', at: 'east', what: 'count' },
    { type: 'write', at: 'bob', what: 'count' },
    { type: 'dial', ...route, thenMs: 1_000 },
    { type: 'dial', from: 'ann', to: 'bob', latencyMs: 60 },
    { type: 'ready', at: 'ann' }
  ),
  "a friend's list brings a peer into reach whose stream has caught up": story(
    'graphs',
    ...(['ann', 'bob', 'east'] as const).map((at): Step => ({ type: 'write', at, what: 'bulk' })),
    { type: 'follow', at: 'ann', whom: 'bob' },
    { type: 'follow', at: 'bob', whom: 'east' },
    { type: 'dial', ...route, isSlow: true, thenMs: 3_000 },
    { type: 'dial', from: 'ann', to: 'bob' },
    { type: 'ready', at: 'ann' }
  ),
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
