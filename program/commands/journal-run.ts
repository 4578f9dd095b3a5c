/**
 * Implements the `journal` commands, which check, export and import a journal without its host.
 */
import { once } from 'node:events'
import {
  closeSync,
  createReadStream,
  createWriteStream,
  existsSync,
  fsyncSync,
  lstatSync,
  openSync,
  readlinkSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  type ReadStream
} from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { isGossipError } from '../../lib/base/errors.js'
import type { Durable, Journal } from '../../lib/protocol/persistence/journal.js'
import { check, openJournal, type Checked } from '../../lib/journal/index.js'
import type { Limits } from '../../lib/base/limits.js'
import { Snapshot } from '../../lib/journal/file/snapshot.js'
import type { Imported } from '../../lib/host/store/import.js'
import { createStore, type Store } from '../../lib/host/store/store.js'
import { signed, type Signed } from '../../lib/signed/index.js'
import { readIdentity } from '../host/identity-file.js'
import { refusedLinesMax } from '../common/limits.js'
import { textOf, type Form } from '../count/unpack.js'
import { interrupted } from './watch.js'
import { exits, Failure, messageOf } from '../common/failure.js'
import { limitsOf } from '../common/flags.js'
import { Terminal } from '../common/terminal.js'
import { bytes, figure, plain, table } from '../common/text.js'

/** The flags that open the journal of a signed host. */
type SignedFlags = { identityFile?: string; net?: string }

/** The options of a store that say whose journal it opens. */
type Owner = ({ host: string; audit: false } | { signed: Signed; net: string }) & { generation: string | undefined }

export type ExportFlags = SignedFlags & { output?: string; limit?: string[] }

export type ImportFlags = SignedFlags & {
  host?: string
  generation?: string
  durable?: Durable
  after?: number
  limit?: string[]
  json?: boolean
}

/** Prints the state of a journal. Sets exit code 1 if it is damaged. */
export async function checkJournal(folder: string, { json = false }: { json?: boolean }): Promise<void> {
  const found = await check(folder)
  if (found.state === 'none') throw noJournalError(folder)
  new Terminal(json).answer({ ...found, kinds: Object.fromEntries(found.kinds) }, () => table(rows(found)))
  if (found.state === 'damaged') process.exitCode = exits.failed
}

function rows(found: Checked): string[][] {
  const { state, bytes: all, wholeBytes, records, entries, host, life, generation, kinds, durable, closed, pid, aside } = found
  const states = {
    none: '',
    whole: 'whole',
    torn: `torn in its last record, which is normal after a crash: the next write removes ${bytes(all - wholeBytes)}`,
    damaged: `damaged at byte ${figure(wholeBytes)}: the data before it is kept`
  }
  const cells = [...kinds].sort().map(([kind, count]) => `${figure(count)} ${plain(kind)}`).join(', ')
  const closing = closed ? ', and closed' : ', and not closed'
  return [
    ['state', states[state]],
    ['host', host === null ? 'unknown' : plain(host.replace('~', ', '))],
    ['life', life === null ? 'unknown' : plain(life)],
    ...(generation === null ? [] : [['generation', generation]]),
    ['size', `${bytes(all)}, ${figure(entries)} entries in ${figure(records)} records`],
    ['cells', cells === '' ? 'none' : cells],
    ['written', `${durable === 'sync' ? 'to the disk (sync)' : 'in batches'}${pid === null ? closing : ''}`],
    ...(pid === null ? [] : [['open in', `process ${pid}`]]),
    ...(aside ? [['beside it', 'journal.damaged, an earlier journal that was damaged']] : [])
  ]
}

/** Writes the changes in a journal as lines of JSON. */
export async function exportJournal(folder: string, flags: ExportFlags): Promise<void> {
  const { output, limit } = flags
  const { state, host, generation, wholeBytes } = await check(folder)
  if (state === 'none') throw noJournalError(folder)
  if (output !== undefined && existsSync(output) && realpathSync(output) === realpathSync(join(folder, 'journal'))) {
    throw new Failure(`${output} is the journal itself; choose another file for --output.`, exits.usage)
  }
  const owner = await ownerOf(host, generation, flags)
  const journal = snapshotOf(folder)
  if (owner === null) throw new Failure(`the journal in ${folder} has no host name; there is nothing to export.`)
  const terminal = new Terminal(false)
  const store = createStore({ ...owner, journal, limits: limitsOf(limit) })
  try {
    const onProgress = ({ changes }: { changes: number }): void => terminal.progress(`${figure(changes)} changes`)
    const { changes } = output === undefined
      ? await store.exportTo(keptOpen(process.stdout), { onProgress })
      : await toFile(store, output, onProgress)
    if (output !== undefined) terminal.note(`${figure(changes)} changes`)
  } finally {
    terminal.clear()
    await store.close()
  }
  if (journal.damaged) {
    throw new Failure(`the journal in ${folder} is damaged at byte ${wholeBytes}: only the data before it was exported.`)
  }
}

/** Returns null if neither the journal nor a flag names an owner. */
async function ownerOf(
  host: string | null,
  generation: string | null,
  { identityFile, net }: SignedFlags
): Promise<Owner | null> {
  // Only a signed journal has a `~` in the place of the host.
  if (identityFile === undefined && host?.includes('~') !== true) {
    return host === null ? null : { host, generation: generation ?? undefined, audit: false }
  }
  if (identityFile === undefined || net === undefined) {
    throw new Failure('a signed journal needs the --identity-file and the --net of its host.', exits.usage)
  }
  return {
    signed: await signed({ keys: (await readIdentity(identityFile)).keys, follow: 'all' }),
    net,
    generation: generation ?? undefined
  }
}

function snapshotOf(folder: string): Snapshot {
  try {
    return new Snapshot(folder)
  } catch (error) {
    if (!isGossipError(error) || error.code !== 'ERR_LOCKED') throw error
    throw new Failure(
      `${error.message} Stop its host first. ` +
        'Or run a second host with a journal until it is coherent with this one, then stop it and export its journal.'
    )
  }
}

type Sink = { write(text: string, cb: (error?: Error | null) => void): unknown; end(cb: () => void): unknown }

/** Wraps stdout so that the export does not close it. A write error ends the program (main.ts). */
function keptOpen(out: NodeJS.WriteStream): Sink {
  return {
    write: (text, cb) =>
      out.write(text, (error) => {
        if (error == null) cb()
      }),
    end: (cb) => cb()
  }
}

type OnProgress = (exported: { changes: number }) => void

/**
 * Exports to a path. A regular file is replaced atomically; a device or pipe is written directly.
 */
async function toFile(store: Store, path: string, onProgress: OnProgress): Promise<{ changes: number }> {
  try {
    const isFile = statSync(path, { throwIfNoEntry: false })?.isFile() ?? true
    return await (isFile ? replace(store, followLinks(path), onProgress) : write(store, path, onProgress))
  } catch (error) {
    throw new Failure(`cannot write ${path}: ${messageOf(error)}.`)
  }
}

/** Returns the target of a chain of symbolic links, even if the target does not exist yet. */
function followLinks(path: string): string {
  const isLink = lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true
  return isLink ? followLinks(resolve(realpathSync(dirname(path)), readlinkSync(path))) : path
}

/** Writes a temporary file, flushes it to the disk, and then renames it to `path`. */
async function replace(store: Store, path: string, onProgress: OnProgress): Promise<{ changes: number }> {
  const part = `${path}.part`
  try {
    const exported = await write(store, part, onProgress)
    const fd = openSync(part, 'r')
    fsyncSync(fd)
    closeSync(fd)
    renameSync(part, path)
    return exported
  } catch (error) {
    rmSync(part, { force: true })
    throw error
  }
}

async function write(store: Store, path: string, onProgress: OnProgress): Promise<{ changes: number }> {
  const file = createWriteStream(path)
  try {
    await once(file, 'open')
    return await store.exportTo(file, { onProgress })
  } catch (error) {
    // Pending writes fail after this; their errors add no information.
    file.on('error', () => {}).destroy()
    throw error
  }
}

/** Imports the lines of an export into a journal. */
export async function importJournal(folder: string, file: string | undefined, flags: ImportFlags): Promise<void> {
  const { durable, after, limit, json = false } = flags
  const found = await check(folder)
  const owner = await ownerOf(flags.host ?? found.host, flags.generation ?? found.generation, flags)
  if (owner === null) throw new Failure(`the journal in ${folder} has no host name; pass --host NAME.`, exits.usage)
  const terminal = new Terminal(json)
  const input = file === undefined || file === '-' ? process.stdin : openInput(file)
  const store = await openStore(folder, owner, durable, limitsOf(limit))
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

function openInput(file: string): ReadStream {
  try {
    return createReadStream('', { fd: openSync(file, 'r') })
  } catch (error) {
    throw new Failure(`cannot read ${file}: ${messageOf(error)}.`, exits.usage)
  }
}

async function openStore(folder: string, owner: Owner, durable: Durable | undefined, limits: Partial<Limits>): Promise<Store> {
  const journal: Journal = await openJournal(folder, { durable, limits, waitMs: 0 })
  try {
    return createStore({ ...owner, journal, limits })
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
      if (imported.lines === 0) throw new Failure('the input is empty; an export has at least a header line.', exits.usage)
      if (this.refused > 0) process.exitCode = exits.failed
      return imported
    } catch (error) {
      if (isGossipError(error) && error.code === 'ERR_IMPORT') throw new Failure(error.message, exits.usage)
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
      this.terminal.note(`the export is ${form === 'gzip' ? 'compressed with gzip' : `in ${form.toUpperCase()}`}; decoding it`)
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
    if (code === 'disk') throw diskError()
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

function diskError(cause?: unknown): Failure {
  const detail = cause === undefined ? '' : ` (${messageOf(cause)})`
  return new Failure(`the journal cannot be written${detail}; its content is kept. Free disk space and run the import again.`)
}

function noJournalError(folder: string): Failure {
  return new Failure(`there is no journal in ${folder}.`)
}
