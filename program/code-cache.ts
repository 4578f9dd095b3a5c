/**
 * Loads the bundled program with V8's code cache, which nearly halves the time of a start.
 *
 * Node's own `enableCompileCache` needs Node 22.8. The cache is optional: a start that cannot read
 * or write it only takes longer. The cache is executed, so its folder must be private.
 */
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { Script } from 'node:vm'
import { makeFolder, ownFolder } from './common/socket-folders.js'

/** The cache is written after this time, or at the exit, with all functions that have run. */
const writeAfterMs = 1_000

/**
 * Evaluates a script, and returns its value. `name` chooses one of several caches.
 *
 * The script's first line must identify its build: of the source, V8 compares only the length.
 */
export function evaluate(filename: string, name: string): unknown {
  const source = readFileSync(filename, 'utf8')
  const build = Buffer.from(source.slice(0, source.indexOf('\n')))
  const folder = `${ownFolder()}-code`
  const path = join(folder, name)
  // A logout removes the parent folder, which a cache must not bring back.
  const isUsable = process.env.NODE_DISABLE_COMPILE_CACHE === undefined && existsSync(dirname(folder)) &&
    makeFolder(folder) === null
  const cachedData = isUsable ? read(path, build) : undefined
  const script = new Script(source, { filename, cachedData })
  if (isUsable && script.cachedDataRejected !== false) {
    const save = (): void => {
      process.off('exit', save)
      write(path, Buffer.concat([build, script.createCachedData()]))
    }
    process.on('exit', save)
    setTimeout(save, writeAfterMs).unref()
  }
  return script.runInThisContext()
}

function read(path: string, build: Buffer): Buffer | undefined {
  try {
    const bytes = readFileSync(path)
    return build.equals(bytes.subarray(0, build.length)) ? bytes.subarray(build.length) : undefined
  } catch {
    return undefined
  }
}

/** Replaces the file in one step, because V8 does not notice a damaged cache. */
function write(path: string, bytes: Buffer): void {
  const draft = `${path}.${Math.random()}`
  try {
    try {
      writeFileSync(draft, bytes, { flush: true })
      renameSync(draft, path)
    } finally {
      rmSync(draft, { force: true })
    }
  } catch {
    // The disk is full or read-only, or no file descriptor is left.
  }
}
