/**
 * Creates buses in virtual time that record their events, gaps and drops.
 */
import { createBus, type Bus, type BusOptions, type Gap, type Json } from '../../../../index.js'
import type { Clock } from '../../../support/clock.js'

/** A bus on a virtual clock, with a record of its received events and gaps. */
export function busAt(
  clock: Clock,
  host: string,
  options: BusOptions = {}
): { bus: Bus; heard: Json[][]; gaps: Gap[]; dropped: Json[][] } {
  const bus = createBus({ host, time: clock, now: clock.date, ...options })
  const heard: Json[][] = []
  const gaps: Gap[] = []
  const dropped: Json[][] = []
  bus.onAny((event, ...args) => heard.push([event, ...args]))
  bus.stream.on('gap', (gap) => gaps.push(gap))
  bus.stream.on('drop', (event) => dropped.push(event))
  return { bus, heard, gaps, dropped }
}
