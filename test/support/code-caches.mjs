/**
 * Runs the program once, so that all test files can start with its code cache (built.ts).
 */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'

/** Returns the folder of the cache, which is made in `folder`. */
export function writeCodeCaches(program, folder, env) {
  // If the program is broken, the tests say so.
  spawnSync(process.execPath, [program, '--version'], { env: { ...env, XDG_RUNTIME_DIR: folder }, timeout: 60_000 })
  return join(folder, 'pull-gossip-code')
}
