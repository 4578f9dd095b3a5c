/**
 * Defines scripted histories that each showed a bug of an earlier release.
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

export const stories: Record<string, History> = {
  'what is written just before close() comes to a peer': story(
    [shared, shared],
    [{ do: 'link', ms: 300 }, { do: 'count', name: 'a', by: 5 }, { do: 'close', ms: 2_000 }]
  ),
  'a store that a listener closes amid link() is closed': story(
    [plain, shared],
    [{ do: 'listen', event: 'incoherent', deed: { do: 'close' } }, { do: 'link', ms: 300 }],
    {
      latencyMs: 0
    }
  ),
  'events that nobody keeps are told as a gap': story(
    [shared, shared],
    [{ do: 'link', ms: 2_000 }, { do: 'cut', ms: 300 }, { do: 'emit', times: 13 }, { do: 'link', ms: 300 }]
  ),
  'events that wait for what lies before them are kept until they are told': story(
    [shared, shared],
    [
      { do: 'link', ms: 300 },
      { do: 'count', name: 'a', by: 7 },
      { do: 'count', name: 'a', by: -7 },
      { do: 'emit', times: 13, ms: 300 }
    ]
  ),
  'events that were lost on their way to a host whose disk is full are told as a gap': story(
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
  'a read that asks for one peer does not wait for a second one that is stalled': story(
    [shared, shared, shared],
    [{ do: 'link', ms: 20 }, { do: 'link', other: 1, ms: 2_000 }, { do: 'stall' }, { do: 'read' }]
  ),
  'an export of a host that was started twice counts once': story(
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
  'what was cut off the last batch of a journal comes back from peers': story(
    [journaled, shared],
    [{ do: 'link', ms: 300 }, { do: 'tear' }, { do: 'link', ms: 300 }]
  ),
  'a clock that is hours ahead for a second takes no counts away': story(
    [journaled, shared],
    [{ do: 'link', ms: 300 }, { do: 'count', name: 'hourly', by: 5 }, { do: 'clock', aheadMs: 10_800_000 }]
  )
}
