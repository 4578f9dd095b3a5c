/**
 * Lists the planted bugs of expiry. Each is a plausible but wrong rule.
 */
import { Resends } from '../../../lib/protocol/sync/backlog/resends.js'
import { replacerOf, type Patch } from '../../sim/plant.js'
import { method } from '../../sim/spot.js'
import type { sorts } from './hosts.js'

/** `seed` is that of a history which fails with the bug. */
export type Mutation = { name: string; sort: keyof typeof sorts; seed: number; patch: Patch }

const replace = replacerOf({
  'which values a catch-up sends whole': method(Resends, (it) => it.addIfDropped)
})

export const mutations: readonly Mutation[] = [
  {
    name: 'a catch-up sends only the news of a value that the peer has dropped',
    sort: 'rooms',
    seed: 2,
    patch: replace('which values a catch-up sends whole', () => () => {})
  }
]
