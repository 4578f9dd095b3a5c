/**
 * Loads the bundled program with V8's code cache, which nearly halves the time of a start.
 *
 * The cache is optional: a start that cannot read or write it only takes longer. The cache is
 * executed, so its folder must be private.
 *
 * V8 crashes on a damaged cache, and on one of another build of Node with the same V8. So the file
 * begins with a line that names the script, the Node executable, and the checksum of the rest. Node's
 * own `enableCompileCache` is no faster, and does not look at the executable.
 */
import { existsSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { Script } from 'node:vm'
import { makeFolder, ownFolder } from './common/socket-folders.js'

/** The cache is written after this time, or at the exit, with all functions that have run. */
const writeAfterMs = 1_000

/**
 * Evaluates an ASCII script, and returns its value. `name` chooses one of several caches.
 *
 * The script's first line must identify its build: of the source, V8 compares only the length.
 */
export function evaluate(filename: string, name: string): unknown {
  const source = readFileSync(filename, 'latin1')
  const build = source.slice(0, source.indexOf('\n'))
  const folder = `${ownFolder()}-code`
  const path = join(folder, name)
  // Under --permission, even a look at the folder may throw.
  const isOff = process.env.NODE_DISABLE_COMPILE_CACHE !== undefined || Object.hasOwn(process, 'permission')
  // A logout removes the parent folder, which a cache must not bring back.
  const isUsable = !isOff && existsSync(dirname(folder)) && makeFolder(folder) === null
  const cachedData = isUsable ? read(path, build) : undefined
  const script = new Script(source, { filename, cachedData })
  if (isUsable && script.cachedDataRejected !== false) {
    const save = (): void => {
      process.off('exit', save)
      write(path, build, script)
    }
    process.on('exit', save)
    setTimeout(save, writeAfterMs).unref()
  }
  return script.runInThisContext()
}

/** Returns the first line of the file that holds `code`. */
function headerOf(build: string, code: Buffer): string {
  const { version, arch, execPath } = process
  const { size, mtimeMs } = statSync(execPath)
  return `${build} ${version} ${arch} ${size} ${mtimeMs} ${process.getBuiltinModule('node:zlib').crc32(code)}\n`
}

function read(path: string, build: string): Buffer | undefined {
  try {
    const bytes = readFileSync(path)
    const at = bytes.indexOf('\n') + 1
    const code = bytes.subarray(at)
    return bytes.toString('latin1', 0, at) === headerOf(build, code) ? code : undefined
  } catch {
    return undefined
  }
}

/** Replaces the file in one step, because other starts may be reading it. */
function write(path: string, build: string, script: Script): void {
  const draft = `${path}.${Math.random()}`
  try {
    try {
      const code = script.createCachedData()
      writeFileSync(draft, Buffer.concat([Buffer.from(headerOf(build, code)), code]))
      renameSync(draft, path)
    } finally {
      rmSync(draft, { force: true })
    }
  } catch {
    // The disk is full or read-only, or no file descriptor is left.
  }
}
