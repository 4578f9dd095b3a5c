/**
 * Loads the program (main.ts), or explains that Node is too old.
 */
import { existsSync, statSync } from 'node:fs'
import { createRequire, enableCompileCache, flushCompileCache } from 'node:module'
import { dirname, join } from 'node:path'
import { makeFolder, ownFolder } from './common/socket-folders.js'

// A host that is still loading has nothing to close. `runHost` replaces these listeners. They come
// first, because PID 1 of a container ignores signals that it has no listener for.
if (process.argv[2] === 'host') {
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(0))
}

// npm only warns of a Node that `engines` in package.json does not allow. Deno reports an imitated version.
const { node } = process.versions
const [major = 0, minor = 0] = node.split('.').map(Number)
if ((major < 26 || (major === 26 && minor < 10)) && !('Deno' in globalThis)) {
  process.stderr.write(`pull-gossip: this is Node ${node}, but the program needs Node 26.10 or later. Install a newer Node.\n`)
  process.exitCode = 1
} else {
  cacheCode()
  createRequire(__filename)('./main.js')
}

/** Turns on Node's compile cache. The cache is executed, so its folder must be private. */
function cacheCode(): void {
  // Deno lacks this cache. Under --permission, even a look at the folder may throw.
  if ('Deno' in globalThis || Object.hasOwn(process, 'permission') || process.env.NODE_DISABLE_COMPILE_CACHE !== undefined) return
  const folder = `${ownFolder()}-code`
  // A logout removes the parent folder, which a cache must not bring back.
  if (!existsSync(dirname(folder)) || makeFolder(folder) !== null) return
  // V8 crashes on the cache of another build of Node, and Node compares only versions.
  const { size, mtimeMs } = statSync(process.execPath)
  enableCompileCache(join(folder, `${size}-${mtimeMs}`))
  // Node writes the cache only at the exit, which a killed host never reaches.
  setImmediate(flushCompileCache)
}
