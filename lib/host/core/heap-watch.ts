/**
 * Tells all hosts of a process when its heap is nearly full, because V8 ends a process that runs out of it.
 *
 * The heap is measured, since the estimates behind `bytesMax` are several times too high for small
 * values, and know nothing of other stores or of the app. But a measurement includes garbage. So
 * `usedBytes` falls with each lower measurement, and rises only as the hosts' data grows.
 * Hosts that do not grow are never refused, however much garbage the app makes.
 */
import { canMeasureHeap, heapBytes, heapBytesMax } from '../../base/heap-limit.js'
import { realTime } from '../../base/time.js'
import type { Core } from './core.js'

/** The heap counts as full at this share of its limit. V8 gives up when collections leave it over four fifths full. */
const fullShare = 0.7

/** `usedBytes` moves by this many bytes for each byte of the hosts' estimates, so it soon includes the app's own memory. */
const followFactor = 8

/** The heap is measured whenever the hosts' estimates have changed by this much. */
const stepBytes = 1 << 18

/** A host that has found the heap full looks again at this interval, to ask its peers for what it has refused. */
const retryMs = 1_000

let fullBytes = Infinity
let usedBytes = 0
let wasFull = false
/** How much the hosts have grown since the last measurement. */
let grownBytes = 0

/** Returns how full the heap is. At 1, the hosts refuse to grow. */
export function heapFill(): number {
  if (wasFull) measure()
  return usedBytes / fullBytes
}

function mayBeFull(): boolean {
  return wasFull
}

function count(bytes: number): void {
  grownBytes += bytes
  if (Math.abs(grownBytes) >= stepBytes) measure()
}

function measure(): void {
  if (fullBytes === Infinity) fullBytes = fullShare * heapBytesMax()
  usedBytes = Math.max(0, Math.min(heapBytes(), usedBytes + followFactor * grownBytes))
  grownBytes = 0
  wasFull = usedBytes >= fullBytes
}

/** Makes a host's quota depend on the heap. A host in virtual time must repeat its history, and so is left alone. */
export function watchHeap(core: Core): void {
  const { replica, replica: { quota }, streams, time } = core
  if (time !== realTime || !canMeasureHeap()) return
  let cancelRetry: (() => void) | null = null
  const fill = (): number => {
    const now = heapFill()
    if (now >= 1) cancelRetry ??= time.after(retryMs, retry, true)
    return now
  }
  const retry = (): void => {
    cancelRetry = null
    // Without a peer, the timer would only keep a dropped host in memory.
    if (replica.sessions.size > 0 && fill() < 1) replica.askAgain()
  }
  quota.heap = { count, mayBeFull, fill }
  count(quota.bytes)
  void streams.idle.then(() => {
    cancelRetry?.()
    quota.heap = null
    count(-quota.bytes)
  })
}
