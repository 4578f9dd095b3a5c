/**
 * Keeps admissions in the file `admissions.log` of a pub's folder. A line is `CHECKSUM INDEX RECORD`.
 *
 * The pub and the operator's commands append without a lock: the first line with an index counts.
 * Each write begins and ends with a line end. So a line that a crash has torn has no empty line
 * after it, and spoils no later one.
 */
import { createHash } from 'node:crypto'
import { open, type FileHandle } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { GossipError, isGossipError } from '../../lib/base/errors.js'
import { ignore } from '../../lib/base/pull.js'
import { adopt } from '../journal/file/permissions.js'
import { Folder, makeFolder } from '../journal/file/folder.js'
import { withHome } from '../journal/expand-home.js'
import { remedyOf } from '../journal/error-remedies.js'
import type { AdmissionStorage } from './storage.js'

/** A line that counts, and where it begins. */
type Line = { index: number; offset: number; record: string }

export const admissionFileName = 'admissions.log'

const lineEnd = 10

/** The start of a line, or the zeros that a loss of power can leave. */
const tornLine = /^([\da-f]{1,16}([ \0][^\r]*)?|\0+)$/

export class AdmissionFile implements AdmissionStorage {
  readonly hasOneServer = true
  readonly #folder: string
  readonly #path: string
  /** The next read goes on from this line, if the file still has it. */
  #last: Line | undefined

  constructor(folder: string) {
    this.#folder = resolve(withHome(folder))
    this.#path = join(this.#folder, admissionFileName)
  }

  async read(from: number): Promise<string[]> {
    try {
      const lines = await this.#withFile('r', (file) => this.#linesFrom(file, from))
      return lines.filter(({ index }) => index >= from).map(({ record }) => record)
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return []
      throw this.#errorOf('read', cause as Error)
    }
  }

  async append(index: number, record: string): Promise<void> {
    const isNext = (await this.read(Math.max(0, index - 1))).length === Math.min(1, index)
    if (!isNext) return
    try {
      makeFolder(this.#folder)
      await this.#withFile('a', (file) => this.#write(file, index, record))
      await new Folder(this.#folder).sync()
    } catch (cause) {
      throw this.#errorOf('written', cause as Error)
    }
  }

  async #withFile<Result>(flags: 'r' | 'a', use: (file: FileHandle) => Promise<Result>): Promise<Result> {
    const file = await open(this.#path, flags, 0o600)
    try {
      return await use(file)
    } finally {
      await file.close()
    }
  }

  async #write(file: FileHandle, index: number, record: string): Promise<void> {
    if (index === 0) adopt(file.fd, this.#path)
    await file.appendFile(`\n${lineOf(index, record)}\n`)
    await file.sync()
  }

  async #linesFrom(file: FileHandle, from: number): Promise<Line[]> {
    const last = this.#last
    const tail = last !== undefined && from >= last.index ? await this.#tail(file, last) : null
    const lines = tail ?? this.#parse(await bytesFrom(file, 0), 0, 0)
    // A writer may have been killed before its sync. Windows syncs no file that is open for reading.
    if (lines.at(-1)?.index !== last?.index) await file.sync().catch(ignore)
    this.#last = lines.at(-1)
    return lines
  }

  /** Returns the lines from a known one on, or null if the file no longer has that one. */
  async #tail(file: FileHandle, { index, offset, record }: Line): Promise<Line[] | null> {
    const bytes = await bytesFrom(file, offset)
    return bytes.indexOf(lineOf(index, record)) === 0 ? this.#parse(bytes, offset, index) : null
  }

  #parse(bytes: Buffer, offset: number, firstIndex: number): Line[] {
    const lines: Line[] = []
    let isAfterBroken = false
    for (const [at, text] of textsIn(bytes)) {
      const next = firstIndex + lines.length
      const [, digits, record = ''] = /^\w+ (\d+) (.*)$/s.exec(text) ?? []
      const index = Number(digits)
      const isWhole = digits !== undefined && text === lineOf(index, record)
      const isTorn = !isWhole && tornLine.test(text)
      const isAfterGap = isWhole && index > next
      // An empty line shows that the broken line before it was written whole.
      const isEdited = text === '' ? isAfterBroken : !isWhole && !isTorn
      if (isAfterGap || isEdited) throw this.#damaged(next)
      if (isWhole && index === next) lines.push({ index, offset: offset + at, record })
      isAfterBroken = isTorn && !text.endsWith('\0')
    }
    return lines
  }

  #damaged(index: number): GossipError {
    return new GossipError(
      'ERR_JOURNAL',
      `${this.#path} is damaged or was edited, at the record with the number ${index}; nothing was changed. ` +
        'Restore that line, or the file, from a backup.'
    )
  }

  #errorOf(what: string, cause: Error): GossipError {
    if (isGossipError(cause)) return cause
    return new GossipError('ERR_DISK', `${this.#path} cannot be ${what}: ${cause.message}.${remedyOf(cause.message)}`, { cause })
  }
}

function lineOf(index: number, record: string): string {
  const text = `${index} ${record}`
  return `${createHash('sha256').update(text).digest('hex').slice(0, 16)} ${text}`
}

async function bytesFrom(file: FileHandle, offset: number): Promise<Buffer> {
  return Buffer.concat(await file.createReadStream({ start: offset, autoClose: false }).toArray() as Buffer[])
}

/** Yields each line with its offset, also the empty one after the last line end. */
function* textsIn(bytes: Buffer): Generator<[number, string]> {
  for (let at = 0; at <= bytes.length;) {
    const found = bytes.indexOf(lineEnd, at)
    const end = found < 0 ? bytes.length : found
    yield [at, bytes.toString('utf8', at, end).trim()]
    at = end + 1
  }
}
