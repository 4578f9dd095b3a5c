/**
 * Defines a *crowd*: so many sessions that their pings and acknowledgements are much of a host's work.
 */
import type { Sessions } from '../sessions.js'

/** In a hello, it asks the peer for fewer acknowledgements. The first peers of a crowd are not asked. */
export const crowdFeature = 'crowd'

/** The interval of those acknowledgements. It must stay well below `lateMs` in send-pacer.ts. */
export const crowdHaveMs = 250

export function isCrowd({ size }: Sessions): boolean {
  return size > 100
}
