/**
 * Runs the built program in this process, so that the bench can read its CPU and its memory.
 */
import { createRequire } from 'node:module'
import { cpuMs, serve } from '../deeds.js'

const deeds = {
  run(program: string, args: string[]): void {
    process.argv = [process.execPath, program, ...args]
    createRequire(import.meta.url)(program)
  },

  usage: () => ({ cpuMs: cpuMs(), residentMb: process.memoryUsage.rss() / 1e6 })
}

export type Deeds = typeof deeds

serve(deeds)
