/**
 * Decides whether the process has the memory to write an image. Running out of it cannot be caught:
 * V8 aborts at the limit of its heap, and the system kills a container at its own.
 */
import type { Extent } from './schedule.js'

type Use = { readonly bytes: number; readonly bytesMax: number }

/** `container.bytes` is the resident memory of this process. A limit that does not exist is `Infinity`. */
export type Memory = { readonly heap: Use; readonly container: Use }

const mb = 2 ** 20

/** V8 gives up when collections leave its heap over four fifths full. A container needs room for the app's own peaks. */
const [heapShareMax, containerShareMax] = [0.8, 0.9]

/** For each entry: the still's five columns of 8 bytes and a name's two; and the encoder's columns outside the heap. */
const [heapBytesPerEntry, otherBytesPerEntry] = [56, 32]

/** Frames that were written wait for the garbage collector, up to this size. */
const garbageBytesMax = 64 * mb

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
  const { used_heap_size: bytes, heap_size_limit: limit } = process.getBuiltinModule('node:v8').getHeapStatistics()
  // `process.availableMemory` would count the system's cache of the journal as used. Other runtimes may lack either.
  const containerMax = (process as Partial<NodeJS.Process>).constrainedMemory?.() || Infinity
  return {
    heap: { bytes, bytesMax: oldSpaceMax(limit) },
    container: { bytes: process.memoryUsage.rss(), bytesMax: containerMax }
  }
}

/** V8 reports only one limit, which includes up to 192 MB that lasting objects cannot use. */
function oldSpaceMax(heapLimit: number): number {
  const flags = [process.env['NODE_OPTIONS'] ?? '', ...process.execArgv].join(' ')
  const flagMb = Number([...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1])
  const givenMb = flagMb || process.getBuiltinModule('node:worker_threads').resourceLimits.maxOldGenerationSizeMb
  return givenMb ? Math.min(heapLimit, givenMb * mb) : heapLimit - Math.min(192 * mb, heapLimit / 4)
}
