/**
 * Implements `journal import`.
 */
import { createReadStream, fstatSync, openSync, type ReadStream } from 'node:fs'
import { join } from 'node:path'
import { isGossipError } from '../../lib/base/errors.js'
import type { Durable } from '../../lib/protocol/persistence/journal.js'
import { check } from '../../addons/entries/journal.js'
import { followGraph } from '../../addons/entries/signed.js'
import { callsMark, graphMark } from '../../lib/protocol/signed/seal-journal.js'
import { accessOf, createCopy, createLike, type Access } from '../../addons/journal/file/permissions.js'
import type { CreateFile } from '../../addons/journal/file/folder.js'
import { openLocked } from '../../addons/journal/open.js'
import type { Limits } from '../../lib/base/limits.js'
import type { Imported } from '../../lib/host/store/import.js'
import { createStore, type Store } from '../../lib/host/store/store.js'
import { refusedLinesMax } from '../common/limits.js'
import { textOf, type Form } from '../count/unpack.js'
import { interrupted } from './watch.js'
import { exits, Failure, messageOf } from '../common/exit-codes.js'
import { limitsOf } from '../common/flags.js'
import { Terminal } from '../common/terminal.js'
import { figure } from '../common/text.js'
import { type SignedFlags, type Owner, ownerOf } from './journal-store.js'

export type ImportFlags = SignedFlags & {
  host?: string
  generation?: string
  durable?: Durable
  after?: number
  limit?: string[]
  json?: boolean
}

/** Imports the lines of an export into a journal. */
export async function importJournal(folder: string, file: string | undefined, flags: ImportFlags): Promise<void> {
  const { durable, after, limit, json = false } = flags
  const found = await check(folder)
  // A graph's blocks limit an import, but its reach does not.
  const hasGraph = found.host?.endsWith(graphMark) === true && !found.host.includes(callsMark)
  const follow = hasGraph ? followGraph({ onWarning() {} }) : 'all'
  const owner = await ownerOf(flags.host ?? found.host, flags.generation ?? found.generation, flags, follow)
  if (owner === null) throw new Failure(`the journal in ${folder} has no host name; pass --host NAME.`, exits.usage)
  const terminal = new Terminal(json)
  const fd = file === undefined || file === '-' ? null : openInput(file)
  const input = fd === null ? process.stdin : createReadStream('', { fd })
  const source = fstatSync(fd ?? process.stdin.fd)
  // A pipe does not say who may read its data, so the journal is open to its group at most.
  const create: CreateFile = (path) => (source.isFile() ? createCopy(path, source) : createLike(path, undefined, 0o660))
  const store = await openStore(folder, owner, create, { durable, limits: limitsOf(limit) })
  if (source.isFile() && !isPublic(source) && isPublic(accessOf(join(folder, 'journal')))) {
    terminal.note(`everybody may read the journal in ${folder}, but not the export; to keep the data private, run chmod o= on it`)
  }
  const importRun = new ImportRun(terminal, interrupted())
  try {
    const imported = await importRun.from(store, input, after)
    terminal.answer(imported, () => summaryOf(imported))
  } finally {
    terminal.clear()
    input.destroy()
    // A disk error from `close` replaces any earlier error.
    await store.close().catch((error: unknown) => {
      throw isGossipError(error) && error.code === 'ERR_DISK' ? diskError(error.cause) : error
    })
  }
}

function isPublic(access: Access | undefined): boolean {
  return ((access?.mode ?? 0) & 0o004) !== 0
}

function openInput(file: string): number {
  try {
    return openSync(file, 'r')
  } catch (error) {
    throw new Failure(`cannot read ${file}: ${messageOf(error)}.`, exits.usage)
  }
}

async function openStore(
  folder: string,
  owner: Owner,
  create: CreateFile,
  { durable, limits }: { durable: Durable | undefined; limits: Partial<Limits> }
): Promise<Store> {
  const { journal } = await openLocked(folder, { durable, image: false, limits, waitMs: 0 }, create)
  try {
    // The import itself fails with this error.
    return createStore({ ...owner, journal, limits }).on('unwritable', () => {})
  } catch (error) {
    journal.close(() => {})
    throw error
  }
}

/** Runs one import, and shows its progress and the refused lines. */
class ImportRun {
  private lines = 0
  private refused = 0

  constructor(private readonly terminal: Terminal, private readonly signal: AbortSignal) {}

  /** Resolves when all imported changes are written to the journal. */
  async from(store: Store, input: ReadStream | typeof process.stdin, after = 0): Promise<Imported> {
    try {
      const imported = await store.importFrom(this.pieces(input), {
        after,
        onProgress: (now) => this.show(now),
        onRefused: (refused) => this.refuse(refused)
      })
      await store.settled({ disk: true })
      if (this.refused > 0) process.exitCode = exits.failed
      return imported
    } catch (error) {
      if (isGossipError(error) && error.code === 'ERR_IMPORT') throw new Failure(error.message, exits.usage)
      if (isGossipError(error) && error.code === 'ERR_DISK') throw diskError(error.cause)
      if (this.signal.aborted) {
        await store.settled({ disk: true })
        throw new Failure(`stopped; continue with --after ${this.lines}.`, Number(process.exitCode))
      }
      if (isGossipError(error) || error instanceof Failure) throw error
      throw new Failure(`cannot read the input: ${messageOf(error)}.`, exits.usage)
    }
  }

  private async *pieces(input: ReadStream | typeof process.stdin): AsyncGenerator<Uint8Array> {
    // Destroy the input on abort, because a read may be waiting for more data.
    this.signal.addEventListener('abort', () => input.destroy(), { once: true })
    // PowerShell 5 writes UTF-16 when an export is redirected to a file.
    const onForm = (form: Form): void => {
      const how = form.startsWith('utf') ? `in ${form.toUpperCase()}` : `compressed with ${form}`
      if (form !== 'utf-8') this.terminal.note(`the export is ${how}; decoding it`)
    }
    for await (const piece of textOf(input as AsyncIterable<Buffer>, onForm)) {
      this.signal.throwIfAborted()
      yield piece
    }
    this.signal.throwIfAborted()
  }

  private show({ lines, kept }: Imported): void {
    this.lines = lines
    this.terminal.progress(`${figure(lines)} lines, ${figure(kept)} new`)
  }

  private refuse({ line, code }: { line: number; code: string }): void {
    // The host has blocked this author, so the import has not failed. The summary counts the line.
    if (code === 'unfollowed') return
    this.refused += 1
    const reason = code === 'line' ? 'it is not an exported change' : code
    if (this.refused <= refusedLinesMax) this.terminal.note(`line ${line} was refused: ${reason}`)
    if (this.refused === refusedLinesMax) this.terminal.note('further refused lines are only counted')
  }
}

function summaryOf({ lines, kept, duplicates, past, refused }: Imported): string {
  const expired = past === 0 ? '' : `, ${figure(past)} of expired names`
  const refusals = Object.entries(refused).map(([code, count]) => `, ${figure(count)} refused as ${code}`).join('')
  return `${figure(lines)} lines: ${figure(kept)} new, ${figure(duplicates)} known${expired}${refusals}`
}

function diskError(cause: unknown): Failure {
  const detail = cause === undefined ? '' : ` (${messageOf(cause)})`
  return new Failure(`the journal cannot be written${detail}; its content is kept. Free disk space and run the import again.`)
}
