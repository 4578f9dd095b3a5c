/**
 * Decides whether the process has the memory to write an image. Running out of it cannot be caught:
 * V8 aborts at the limit of its heap, and the system kills a container at its own.
 */
import { readFileSync } from 'node:fs'
import { heapBytes, heapBytesMax } from '../../../lib/base/heap-limit.js'
import type { Extent } from './schedule.js'

type Use = { readonly bytes: number; readonly bytesMax: number }

/** `container.bytes` is the resident memory of this process. A limit that does not exist is `Infinity`. */
export type Memory = { readonly heap: Use; readonly container: Use }

const mb = 2 ** 20

/** V8 gives up when collections leave its heap over four fifths full. A container needs room for the app's own peaks. */
const [heapShareMax, containerShareMax] = [0.8, 0.9]

/**
 * For each entry: the state copy's five columns of 8 bytes and a name's two; and the encoder's
 * columns outside the heap.
 */
const [heapBytesPerEntry, otherBytesPerEntry] = [56, 32]

/** Frames that were written wait for the garbage collector, up to this size. */
const garbageBytesMax = 64 * mb

export const memoryAdvice = "Raise that limit (the heap's with --max-old-space-size), or turn the image off"

/**
 * Says which limit is too near for an image, or returns null. Pass the extent of an image that is
 * yet to begin, and null while one is written.
 */
export function whyShort({ heap, container }: Memory, extent: Extent | null): string | null {
  const { entries, bytes } = extent ?? { entries: 0, bytes: 0 }
  const heapNeed = entries * heapBytesPerEntry
  const need = heapNeed + entries * otherBytesPerEntry + Math.min(garbageBytesMax, 2 * bytes)
  return whyOver('heap', heap, heapNeed, heapShareMax) ?? whyOver('container', container, need, containerShareMax)
}

function whyOver(what: string, { bytes, bytesMax }: Use, need: number, shareMax: number): string | null {
  if (bytes + need <= shareMax * bytesMax) return null
  const more = need === 0 ? '' : `, and an image may need ${Math.ceil(need / mb)} MB`
  return `the ${what}'s memory limit is near: ${Math.round(bytes / mb)} of ${Math.round(bytesMax / mb)} MB are in use${more}`
}

export function measureMemory(): Memory {
  // `process.availableMemory` would count the system's cache of the journal as used. Other runtimes may lack either.
  const constrained = (process as Partial<NodeJS.Process>).constrainedMemory?.() || Infinity
  return {
    heap: { bytes: heapBytes(), bytesMax: heapBytesMax() },
    container: { bytes: process.memoryUsage.rss(), bytesMax: hardLimitOf(constrained) }
  }
}

/** Under cgroup v1, Node reports the soft limit if that is lower. A process may exceed it without harm. */
function hardLimitOf(constrained: number): number {
  if (constrained === Infinity) return constrained
  const own = /^\d+:memory:(.*)$/m.exec(textOf('/proc/self/cgroup'))?.[1] ?? ''
  // A container sees its own group at the top.
  for (const group of [own, '']) {
    const limitOf = (name: string): number => Number(textOf(`/sys/fs/cgroup/memory${group}/memory.${name}_in_bytes`))
    if (limitOf('soft_limit') === constrained) return limitOf('limit') || constrained
  }
  return constrained
}

function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}
