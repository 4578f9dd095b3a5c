/**
 * Creates the replicas of a renewal. They have all kinds, no peers and no timers.
 */
import type { GivenLimits } from '../../../lib/base/limits.js'
import { realTime, type Time } from '../../../lib/base/time.js'
import { createCore } from '../../../lib/host/core/create.js'
import type { CoreOptions } from '../../../lib/host/core/options.js'
import { budget } from '../../kinds/budget/budget.js'
import { distinct } from '../../kinds/distinct/distinct.js'
import { expiringCounter, expiringRegister } from '../../kinds/expiring/expiring.js'
import { slidingWindow } from '../../kinds/window/window.js'
import type { Replica } from '../../../lib/protocol/replica/replica.js'

const kinds = [budget, distinct, expiringCounter, expiringRegister, slidingWindow]

/** Without timers, no sweep changes a replica while it is read, and nothing needs to be closed. */
const time: Time = { ...realTime, after: () => () => {} }

/** More than any host can hold, and small enough to compute with. */
export const vast = 2 ** 45

/** Limits under which every journal fits, whatever limits its host had. */
export const lifted: GivenLimits = {
  authorsMax: vast,
  cellsMax: vast,
  bytesMax: vast,
  authorBytesMax: vast,
  unknownBytesMax: vast,
  elementsMax: vast,
  nameBytesMax: vast,
  partBytesMax: vast,
  bodyBytesMax: vast,
  removedBytesMax: vast,
  digitsMax: vast,
  depthMax: vast
}

export type OfflineOptions = Pick<CoreOptions, 'host' | 'net' | 'generation' | 'numbers' | 'limits' | 'journal' | 'now'>

/** There is no store around the replica, so nothing writes by itself, as budgets would. */
export function offlineReplica(options: OfflineOptions): Replica {
  return createCore({ ...options, kinds, time, audit: false }).replica
}
