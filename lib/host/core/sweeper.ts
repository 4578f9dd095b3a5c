/**
 * Runs a timer that removes expired names. Each run (a "sweep") removes a small batch. The timer
 * does not keep the process alive.
 */
import type { Replica } from '../../protocol/replica/replica.js'
import { alarmOf, clockCheckAt, type Time } from '../../base/time.js'

/** The pause between two sweeps, so that other work can run. */
export const restMs = 5

/** Starts sweeping. Returns a function that stops it. */
export function sweepBy(time: Time, clock: () => number, replica: Replica): () => void {
  const { lifetimes } = replica
  let isStopped = false
  const arm = (): void => {
    if (isStopped || lifetimes.nextAt === Infinity) return
    alarm(clockCheckAt(time, Math.max(restMs, lifetimes.nextAt - clock())))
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
