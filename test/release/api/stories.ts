/**
 * Defines scripted histories that each show a bug of the released version. They fail with that
 * version, which proves that the model detects the bug.
 */
import { type History, type Setup, type Step } from './history.js'

type Told = Step extends infer S ? (S extends unknown ? Omit<S, 'host' | 'other' | 'ms'> & Partial<Step> : never) : never

const plain: Setup = { journal: 'none', shared: false }
const shared: Setup = { journal: 'none', shared: true }
const journaled: Setup = { journal: 'sync', shared: true }

function story(hosts: Setup[], steps: Told[], more: Partial<History> = {}): History {
  return {
    seed: 1,
    bufferMax: 10,
    latencyMs: 5,
    hosts,
    steps: steps.map((step) => ({ host: 0, other: 0, ms: 0, ...step })),
    ...more
  }
}

/** Each with the words in which its fault is told. */
export const stories: Record<string, { history: History; fault: RegExp }> = {
  'what is written just before close() comes to a peer': {
    history: story([shared, shared], [{ do: 'link', ms: 300 }, { do: 'count', name: 'a', by: 5 }, { do: 'close', ms: 2_000 }]),
    fault: /counter a is 0, and must be 5/
  },
  'a store that a listener closes amid link() is closed': {
    history: story([plain, shared], [{ do: 'listen', event: 'incoherent', deed: { do: 'close' } }, { do: 'link', ms: 300 }], {
      latencyMs: 0
    }),
    fault: /alpha is closed and has 1 peers/
  },
  'events that nobody keeps are told as a gap': {
    history: story(
      [shared, shared],
      [{ do: 'link', ms: 2_000 }, { do: 'cut', ms: 300 }, { do: 'emit', times: 13 }, { do: 'link', ms: 300 }]
    ),
    fault: /3 are lost silently/
  },
  'events that wait for what lies before them are kept until they are told': {
    history: story(
      [shared, shared],
      [
        { do: 'link', ms: 300 },
        { do: 'count', name: 'a', by: 7 },
        { do: 'count', name: 'a', by: -7 },
        { do: 'emit', times: 13, ms: 300 }
      ]
    ),
    fault: /3 are lost silently/
  },
  'events that were lost on their way to a host whose disk is full are told as a gap': {
    history: story(
      [shared, shared, journaled],
      [
        { do: 'link', ms: 100 },
        { do: 'link', host: 1, ms: 100 },
        { do: 'emit', host: 1, times: 8, ms: 20 },
        { do: 'cut', host: 2, other: 1, ms: 300 },
        { do: 'emit', times: 5, ms: 20 },
        { do: 'emit', host: 1, times: 5 },
        { do: 'fill', host: 2, ms: 300 }
      ],
      { bufferMax: 5, latencyMs: 50 }
    ),
    fault: /12 are lost silently/
  },
  'a read that asks for one peer does not wait for a second one that is stalled': {
    history: story(
      [shared, shared, shared],
      [{ do: 'link', ms: 20 }, { do: 'link', other: 1, ms: 2_000 }, { do: 'stall' }, { do: 'read' }]
    ),
    fault: /waits though gamma is in step/
  },
  'an export of a host that was started twice counts once': {
    history: story(
      [journaled, shared],
      [
        { do: 'count', name: 'a', by: 5 },
        { do: 'close', ms: 2_000 },
        { do: 'start' },
        { do: 'count', name: 'a', by: 5 },
        { do: 'copy' },
        { do: 'link', ms: 300 }
      ]
    ),
    fault: /counter a is 15, and must be 10/
  },
  'what was cut off the last batch of a journal comes back from peers': {
    history: story([journaled, shared], [{ do: 'link', ms: 300 }, { do: 'tear' }, { do: 'link', ms: 300 }]),
    fault: /is 1 at alpha and 11 at beta/
  },
  'a clock that is hours ahead for a second takes no counts away': {
    history: story(
      [journaled, shared],
      [{ do: 'link', ms: 300 }, { do: 'count', name: 'hourly', by: 5 }, { do: 'clock', aheadMs: 10_800_000 }]
    ),
    fault: /counter hourly is 1, and must be 6/
  }
}
