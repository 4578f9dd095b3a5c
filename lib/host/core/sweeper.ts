/**
 * Runs a timer that removes expired names. Each run (a "sweep") removes a small batch. The timer
 * does not keep the process alive.
 */
import type { Replica } from '../../protocol/replica/replica.js'
import { alarmOf, type Time } from '../../base/time.js'

/** The pause between two sweeps, so that other work can run. */
export const restMs = 5

/** The longest wait, because the system clock may be changed in the meantime. */
const waitMsMax = 60_000

/** Starts sweeping. Returns a function that stops it. */
export function sweepBy(time: Time, clock: () => number, replica: Replica): () => void {
  const { lifetimes } = replica
  let isStopped = false
  const arm = (): void => {
    if (isStopped || lifetimes.nextAt === Infinity) return
    alarm(time.now() + Math.min(Math.max(restMs, lifetimes.nextAt - clock()), waitMsMax))
  }
  const alarm = alarmOf(time, () => {
    replica.sweep()
    arm()
  }, true)
  lifetimes.onSooner = arm
  return () => {
    isStopped = true
    alarm(Infinity)
  }
}
