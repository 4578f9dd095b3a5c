/**
 * Reads the write-ahead logs of a LevelDB, to learn how much of them its next start would recover.
 *
 * The format is that of LevelDB's doc/log_format.md. A log consists of blocks of 32 KiB. A record has
 * a checksum (4 bytes), a length (2) and a type (1), and never crosses the end of a block.
 */
import { nodeFs, nodeProcess } from '../node-process.js'
import { rootOf, type LevelDatabase } from './level-journal.js'

const [blockBytes, headBytes] = [32_768, 7]

export type Files = { fs: NonNullable<ReturnType<typeof nodeFs>>; folder: string }

/** Returns null unless the database is a LevelDB in a folder. The `location` of browser-level is a name. */
export function filesOf(db: LevelDatabase): Files | null {
  const root = rootOf(db)
  if (root?.compactRange === undefined || typeof root.location !== 'string') return null
  const fs = nodeFs()
  return fs === undefined ? null : { fs, folder: root.location }
}

/** LevelDB deletes a log once a table has its data, which can happen during any of these calls. */
export class LogFiles {
  /** For each log, the end of the records that were found intact. */
  readonly #wholeBytes = new Map<string, number>()
  readonly #block = new Uint8Array(blockBytes)

  constructor(private readonly files: Files) {}

  /** Resolves with the paths of the logs, the oldest first. */
  async list(): Promise<string[]> {
    const { fs, folder } = this.files
    const names = (await fs.promises.readdir(folder).catch(ifMissing) ?? []).filter((name) => /^\d+\.log$/.test(name))
    const paths = names.sort((a, b) => parseInt(a) - parseInt(b)).map((name) => `${folder}/${name}`)
    for (const path of this.#wholeBytes.keys()) if (!paths.includes(path)) this.#wholeBytes.delete(path)
    return paths
  }

  /** Returns the size of a log, and where its intact records end. */
  read(path: string): { bytes: number; wholeBytes: number } {
    const { fs } = this.files
    let fd: number
    try {
      fd = fs.openSync(path, 'r')
    } catch (error) {
      return ifMissing(error) ?? { bytes: 0, wholeBytes: 0 }
    }
    try {
      const bytes = fs.fstatSync(fd).size
      const known = this.#wholeBytes.get(path) ?? 0
      // A database that was destroyed and created again has the same names.
      let at = known <= bytes ? known : 0
      for (;;) {
        const leftBytes = blockBytes - at % blockBytes
        const count = fs.readSync(fd, this.#block, 0, leftBytes, at)
        const intactBytes = intactBytesOf(this.#block, count)
        const isBlockWhole = count === leftBytes && leftBytes - intactBytes < headBytes
        at += isBlockWhole ? leftBytes : intactBytes
        if (!isBlockWhole) break
      }
      this.#wholeBytes.set(path, at)
      return { bytes, wholeBytes: at }
    } finally {
      fs.closeSync(fd)
    }
  }

  async sync(path: string): Promise<void> {
    // Windows syncs only a file that is open for writing.
    const file = await this.files.fs.promises.open(path, 'r+').catch(ifMissing)
    try {
      await file?.datasync()
    } finally {
      await file?.close()
    }
  }
}

/** Windows denies access to a file whose deletion is pending. */
function ifMissing(error: unknown): undefined {
  const { code } = error as { code?: string }
  if (code !== 'ENOENT' && !(code === 'EPERM' && nodeProcess()?.platform === 'win32')) throw error
  return undefined
}

/** Returns the length of the intact records at the start of the first `count` bytes. */
function intactBytesOf(block: Uint8Array, count: number): number {
  const view = new DataView(block.buffer)
  let at = 0
  while (at + headBytes <= count) {
    const end = at + headBytes + view.getUint16(at + 4, true)
    if (end > count || view.getUint32(at, true) !== checksumOf(block, at + headBytes - 1, end)) break
    at = end
  }
  return at
}

const crcTable = /* @__PURE__ */ Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte
  for (let bit = 0; bit < 8; bit += 1) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0)
  return crc
})

/** CRC-32C, masked as LevelDB stores it. */
function checksumOf(bytes: Uint8Array, from: number, to: number): number {
  let crc = -1
  for (let at = from; at < to; at += 1) crc = (crcTable[(crc ^ (bytes[at] as number)) & 255] as number) ^ (crc >>> 8)
  return (((~crc >>> 15) | (~crc << 17)) + 0xa282ead8) >>> 0
}
