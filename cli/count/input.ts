/**
 * Resolves the file argument of `count` to a log, which has a position, or to a stream.
 */
import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { realpath, stat } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import type { Readable } from 'node:stream'
import { exits, Failure, messageOf } from '../common/exit-codes.js'

/** The path of a log. Rotation can put another file at this path. */
export type LogPath = {
  path: string
  isLink: boolean
  /** Equal for all logs with the same `--name` and `--by`. */
  key: string
  /** The position registers at a host: the log's own, then for a link that of its target. */
  registers(host: string): [string, ...string[]]
}

/** The values of `--name` and `--by`. A log has one position for each such pair. */
export type CountKey = { name: string; by: string | null }

/** An input without a position. It can be read only once. */
export type Stream = { stream: Readable }

const standardInput = ['-', '/dev/stdin', '/dev/fd/0', '/proc/self/fd/0']

/**
 * Returns the log or stream that a name refers to, or null if it does not exist yet.
 *
 * @throws Failure for a folder, and for a path that cannot be accessed.
 */
export async function inputOf(name: string | undefined, key: CountKey): Promise<LogPath | Stream | null> {
  if (name === undefined || standardInput.includes(name)) return { stream: process.stdin }
  try {
    const stats = await stat(name)
    if (stats.isDirectory()) {
      throw new Failure(`${name} is a folder; name a file, or use \`cat ${name}/* | pull-gossip count\`.`, exits.usage)
    }
    if (!stats.isFile()) return { stream: createReadStream(name) }
    const target = await realpath(name)
    const path = join(await realpath(dirname(resolve(name))), basename(name))
    const isLink = path !== target
    const ofTarget = (host: string): string[] => (isLink ? [registerOf(host, target, key)] : [])
    return {
      path,
      isLink,
      key: JSON.stringify([key.name, key.by]),
      registers: (host) => [registerOf(host, path, key), ...ofTarget(host)]
    }
  } catch (error) {
    if (error instanceof Failure) throw error
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null
    throw new Failure(`cannot read ${name}: ${messageOf(error)}.`, exits.usage)
  }
}

function registerOf(host: string, path: string, { name, by }: CountKey): string {
  return `position/${host}/${createHash('sha256').update(JSON.stringify([path, name, by])).digest('hex').slice(0, 24)}`
}
