/**
 * Measures V8's heap in Node. It imports nothing, so that a bundler for pages meets no module of Node.
 */

type Builtins = {
  'node:os': { totalmem(): number }
  'node:v8': { getHeapStatistics(): { used_heap_size: number; heap_size_limit: number } }
  'node:worker_threads': { resourceLimits: { maxOldGenerationSizeMb?: number } }
}

type Process = {
  env: Record<string, string | undefined>
  execArgv: string[]
  /** Other runtimes may lack it. */
  constrainedMemory?: () => number
  getBuiltinModule<Id extends keyof Builtins>(id: Id): Builtins[Id]
}

const mb = 2 ** 20

const nodeProcess = (): Process => (globalThis as unknown as { process: Process }).process

/** True only in Node. Edge runtimes and Bun report no limit of V8, and Deno needs permissions for it. */
export function canMeasureHeap(): boolean {
  const { process } = globalThis as { process?: { versions?: { v8?: string }; getBuiltinModule?: unknown } }
  return Boolean(process?.getBuiltinModule && process.versions?.v8) && !('Deno' in globalThis || 'Bun' in globalThis)
}

/** The bytes in use, with the garbage. */
export function heapBytes(): number {
  return nodeProcess().getBuiltinModule('node:v8').getHeapStatistics().used_heap_size
}

/**
 * Returns how much of the heap lasting objects may use. V8 reports only the sum of that limit and
 * the young generation's, so this repeats how Node and V8 choose it.
 */
export function heapBytesMax(): number {
  const process = nodeProcess()
  const heapLimit = process.getBuiltinModule('node:v8').getHeapStatistics().heap_size_limit
  const memory = Math.min(process.getBuiltinModule('node:os').totalmem(), process.constrainedMemory?.() || Infinity)
  const given = memory * flagOf('max-old-space-size-percentage') / 100 || mb * flagOf('max-old-space-size') ||
    mb * (process.getBuiltinModule('node:worker_threads').resourceLimits.maxOldGenerationSizeMb ?? 0)
  if (given > 0) return Math.min(heapLimit, given)
  // The young generation is three semi-spaces, which have 64 MB at most by default.
  const youngMax = 3 * mb * (flagOf('max-semi-space-size') || 64)
  const usual = Math.min(Math.max(memory / 2, 256 * mb), (memory < 15_360 * mb ? 2_048 : 4_096) * mb)
  // A heap below the usual size was set in another way, or belongs to a 32-bit system.
  return Math.max(heapLimit - youngMax, usual < heapLimit ? usual : 0.75 * heapLimit)
}

/** Returns the number of one of Node's flags, or NaN. */
function flagOf(name: string): number {
  const { env, execArgv } = nodeProcess()
  const flags = [env['NODE_OPTIONS'] ?? '', ...execArgv].join(' ').replaceAll('_', '-')
  return Number([...flags.matchAll(new RegExp(`--${name}[= ]([\\d.]+)`, 'g'))].at(-1)?.[1])
}
