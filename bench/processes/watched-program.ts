/**
 * Runs the built program in this process, so that the bench can read its turns and its memory.
 */
import { createRequire } from 'node:module'
import { cpuMs, serve } from '../deeds.js'
import { watchTurns } from '../longest-turn.js'

let longest: (() => Promise<number>) | undefined

const deeds = {
  run(program: string, args: string[]): void {
    process.argv = [process.execPath, program, ...args]
    createRequire(import.meta.url)(program)
  },

  /** Resolves with the longest turn since the last call. Watching costs CPU, so call this last. */
  longestTurn(): Promise<number> {
    longest ??= watchTurns()
    return longest()
  },

  usage: () => ({ cpuMs: cpuMs(), residentMb: process.memoryUsage.rss() / 1e6 })
}

export type Deeds = typeof deeds

serve(deeds)
