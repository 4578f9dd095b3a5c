/**
 * Lists the planted bugs of expiry. Each is a plausible but wrong rule.
 */
import { Uses } from '../../../lib/protocol/log/uses.js'
import { Lifetimes } from '../../../lib/protocol/replica/lifetime.js'
import { Resends } from '../../../lib/protocol/sync/backlog/resends.js'
import { Sessions } from '../../../lib/protocol/sync/sessions.js'
import { replacerOf, type Patch } from '../../sim/plant.js'
import { method } from '../../sim/spot.js'
import { minute } from '../world/time.js'
import type { sorts } from './hosts.js'

/** `seed` is that of a history which fails with the bug. */
export type Mutation = { name: string; sort: keyof typeof sorts; seed: number; patch: Patch }

const replace = replacerOf({
  'where the span of a write starts': method(Lifetimes, (it) => it.startFor),
  'when an expired value is over': method(Lifetimes, (it) => it.overAt),
  'which uses a name shows': method(Uses, (it) => it.shownFrom),
  'which values a catch-up sends whole': method(Resends, (it) => it.addIfDropped),
  'what is sent again when uses are joined': method(Sessions, (it) => it.resendValue)
})

const nothing = (): void => {}

export const mutations: readonly Mutation[] = [
  {
    name: 'a write brings an expired value back',
    sort: 'stores',
    seed: 1,
    patch: replace('where the span of a write starts', (real) =>
      function(kind, name, until) {
        return real.call(this, kind, name, until, true)
      })
  },
  {
    name: 'ended uses count until they are dropped',
    sort: 'pages',
    seed: 1,
    patch: replace('which uses a name shows', () => () => 0)
  },
  {
    name: 'a host forgets an expired value after 16 minutes',
    sort: 'stores',
    seed: 11,
    patch: replace('when an expired value is over', (real) =>
      function(kind, end) {
        return real.call(this, kind, end) - 15 * minute
      })
  },
  {
    name: 'a catch-up sends only the news of a value that the peer has dropped',
    sort: 'rooms',
    seed: 2,
    patch: replace('which values a catch-up sends whole', () => nothing)
  },
  {
    name: 'a host keeps to itself the counts that a late write has brought back',
    sort: 'stores',
    seed: 6,
    patch: replace('what is sent again when uses are joined', () => nothing)
  }
]
