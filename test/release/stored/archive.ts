/**
 * Packs a sample's folder into one file, and unpacks it: as a copy, or as if it had never moved.
 */
import fs, { mkdirSync, readdirSync, readFileSync, statSync, utimesSync, writeFileSync, type BigIntStats } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { gunzipSync } from 'node:zlib'
import { scratchFolder } from '../../support/scratch.js'

/** `bytes` has one character for each byte. A journal tells its own file from a copy by the `identity`. */
type File = { identity: string; bytes: string }
/** A folder is null. */
type Archive = { facts: unknown; files: Record<string, File | null> }

export const samplesFolder = fileURLToPath(new URL('../samples', import.meta.url))

/** Reserved space, and what LevelDB logs for people. */
const needless = ['lock.reserve', 'LOG', 'LOG.old']

const identityOf = ({ ino, birthtimeNs }: BigIntStats): string => `${ino}:${birthtimeNs}`

export function archiveOf(version: string, name: string): string {
  return join(samplesFolder, version, `${name}.json.gz`)
}

export function pack(folder: string, facts: unknown): Archive {
  const files: Archive['files'] = {}
  for (const path of readdirSync(folder, { recursive: true, encoding: 'utf8' }).sort()) {
    if (needless.includes(basename(path))) continue
    const stats = statSync(join(folder, path), { bigint: true })
    files[path] = stats.isFile() ? { identity: identityOf(stats), bytes: readFileSync(join(folder, path), 'latin1') } : null
  }
  return { facts, files }
}

/** Unpacks into a temporary folder. With `isInPlace`, this process takes the files for the originals. */
export function unpack(archive: string, isInPlace: boolean): { folder: string; facts: unknown } {
  const { facts, files } = JSON.parse(String(gunzipSync(readFileSync(archive)))) as Archive
  const folder = scratchFolder()
  for (const [name, file] of Object.entries(files)) {
    const path = join(folder, name)
    if (file === null) mkdirSync(path)
    else writeFileSync(path, file.bytes, 'latin1')
    // Nobody has renewed the lock of a killed writer since.
    if (basename(name) === 'lock') utimesSync(path, 1, 1)
    if (file !== null && isInPlace) pretend(path, file.identity)
  }
  return { folder, facts }
}

/** The identities that files pretend to have, by their real ones. */
const pretended = new Map<string, string>()

/** No system lets a program choose a file's inode and birth time, so this changes what Node reports. */
function pretend(path: string, identity: string): void {
  if (pretended.size === 0) {
    for (const name of ['statSync', 'fstatSync'] as const) {
      const real = fs[name] as (...args: unknown[]) => BigIntStats | undefined
      const stat: typeof real = (...args) => {
        const stats = real(...args)
        const [ino, birthtimeNs] = (stats && pretended.get(identityOf(stats)))?.split(':').map(BigInt) ?? []
        return stats && ino !== undefined ? Object.assign(stats, { ino, birthtimeNs }) : stats
      }
      Object.assign(fs, { [name]: stat })
    }
    syncBuiltinESMExports()
  }
  pretended.set(identityOf(statSync(path, { bigint: true })), identity)
}
