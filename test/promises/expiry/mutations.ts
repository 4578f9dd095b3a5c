/**
 * Lists the planted bugs of expiry. Each is a plausible but wrong rule.
 */
import { Coherence } from '../../../lib/host/core/coherence.js'
import { Absence } from '../../../lib/protocol/replica/absence.js'
import { Lifetimes } from '../../../lib/protocol/replica/lifetime.js'
import { Resends } from '../../../lib/protocol/sync/backlog/resends.js'
import { replacerOf, type Patch } from '../../sim/plant.js'
import { method } from '../../sim/spot.js'
import type { sorts } from './hosts.js'

/** `seed` is that of a history which fails with the bug. */
export type Mutation = { name: string; sort: keyof typeof sorts; seed: number; patch: Patch }

const replace = replacerOf({
  'what a write does with expired cells': method(Absence, (it) => it.planWrite),
  'when an absent host begins a new life': method(Absence, (it) => it.checkAuthor),
  'which values a catch-up sends whole': method(Resends, (it) => it.addIfDropped),
  'which changes are of an earlier use': method(Lifetimes, (it) => it.isOlder),
  'whether a host is cut off': method(Coherence, (it) => it.isCutOff),
  'what a new stream makes doubtful': method(Coherence, (it) => it.began)
})

const nothing = (): void => {}

export const mutations: readonly Mutation[] = [
  {
    name: 'a write brings an expired value back',
    sort: 'stores',
    seed: 1,
    patch: replace('what a write does with expired cells', () => () => 'continue')
  },
  {
    name: 'a host that is cut off resets what has expired',
    sort: 'stores',
    seed: 2,
    patch: replace('what a write does with expired cells', (real) =>
      function(name) {
        return this['replica'].lifetimes.phase(name) === 'new' ? real.call(this, name) : 'reset'
      })
  },
  {
    name: 'a host that has dropped its counts goes on as the same author',
    sort: 'mesh',
    seed: 5,
    patch: replace('when an absent host begins a new life', () => nothing)
  },
  {
    name: 'a catch-up sends only the news of a value that the peer has dropped',
    sort: 'rooms',
    seed: 2,
    patch: replace('which values a catch-up sends whole', () => nothing)
  },
  {
    name: 'expired changes join the next use of their name',
    sort: 'stores',
    seed: 62,
    patch: replace('which changes are of an earlier use', () => () => false)
  },
  {
    name: 'a host trusts its old connection after a sleep',
    sort: 'stores',
    seed: 5,
    patch: replace('whether a host is cut off', (real) =>
      function() {
        return real.call(this, 0)
      })
  },
  {
    name: 'a page that starts offline is coherent',
    sort: 'pages',
    seed: 2,
    patch: replace('what a new stream makes doubtful', () => nothing)
  }
]
