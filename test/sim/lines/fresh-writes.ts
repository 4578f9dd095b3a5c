/**
 * Measures how long new writes take to reach a device that is in its first sync.
 */
import { second } from '../../promises/world/time.js'
import { play, type Scene } from './scene.js'
import type { Setup } from './setups.js'

/** 2 MB, which take a minute. */
const longSync: Scene = { kbit: 256, notes: 500, size: 4_000, newestFirst: true }

/** No multiple of the time that a frame takes. */
const writeEveryMs = 3.25 * second

/** Returns the sorted waits of the writes, and how many times the line's own time the sync took. */
export function freshWrites(setup: Setup): Promise<{ waitsMs: number[]; factor: number }> {
  return play(setup, longSync, async (played) => {
    const { server, devices: [device], neededMs } = played
    const waiting = new Map<string, number>()
    const waitsMs: number[] = []
    let writeAt = writeEveryMs
    await played.until(() => {
      const now = played.elapsedMs
      for (const [name, writtenAt] of waiting) {
        if (device?.has(name) !== true) continue
        waiting.delete(name)
        waitsMs.push(now - writtenAt)
      }
      if (now >= writeAt && now < 0.8 * neededMs) {
        server.write(`fresh/${now}`, 'Soup at noon?')
        waiting.set(`fresh/${now}`, now)
        writeAt += writeEveryMs
      }
      return played.isDone && waiting.size === 0
    }, 2 * neededMs)
    waitsMs.push(...[...waiting].map(() => Infinity))
    return { waitsMs: waitsMs.sort((a, b) => a - b), factor: played.elapsedMs / neededMs }
  })
}
