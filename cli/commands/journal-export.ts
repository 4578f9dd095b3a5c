/**
 * Implements `journal export`.
 */
import { once } from 'node:events'
import {
  createWriteStream,
  existsSync,
  lstatSync,
  readlinkSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  type WriteStream
} from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { isGossipError } from '../../lib/base/errors.js'
import { accessOf, createCopy, createLike, type Access } from '../../addons/journal/file/permissions.js'
import { check } from '../../addons/entries/journal.js'
import { retryBusy } from '../../addons/journal/file/busy-retry.js'
import { ReadOnlySnapshot } from '../../addons/journal/file/read-only-snapshot.js'
import type { Exported, TextSink } from '../../lib/host/store/export.js'
import { createStore } from '../../lib/host/store/store.js'
import { escapeBeyondAscii } from '../../lib/protocol/wire/ascii-escape.js'
import { exits, Failure, messageOf } from '../common/exit-codes.js'
import { limitsOf } from '../common/flags.js'
import { Terminal } from '../common/terminal.js'
import { figure } from '../common/text.js'
import { type SignedFlags, ownerOf, noJournalError } from './journal-store.js'

export type ExportFlags = SignedFlags & { output?: string; limit?: string[] }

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
    const exportTo: ExportTo = (sink) => store.exportTo(state === 'damaged' ? neverWhole(sink) : sink, { onProgress })
    const { changes } = output === undefined
      ? await exportTo(keptOpen(process.stdout))
      : await toFile(exportTo, output, statSync(join(folder, 'journal')))
    if (output !== undefined) terminal.note(`${figure(changes)} changes`)
  } finally {
    terminal.clear()
    await store.close()
  }
  if (state === 'damaged') {
    throw new Failure(`the journal in ${folder} is damaged at byte ${wholeBytes}: only the data before it was exported.`)
  }
}

function snapshotOf(folder: string): ReadOnlySnapshot {
  try {
    return new ReadOnlySnapshot(folder)
  } catch (error) {
    if (!isGossipError(error) || error.code !== 'ERR_LOCKED') throw error
    throw new Failure(
      `${error.message} Stop its host first. ` +
        'Or run a second host with a journal until it is coherent with this one, then stop it and export its journal.'
    )
  }
}

type Sink = Extract<TextSink, { end: unknown }>
type ExportTo = (sink: Sink) => Promise<Exported>

/** Takes back the export's last mark, so that an import reports the missing part. */
function neverWhole(sink: Sink): Sink {
  return {
    write: (text, cb) => sink.write(text.replace(/,"whole":true\}\n$/, ',"whole":false}\n'), cb),
    end: (cb) => sink.end(cb),
    on: (event, listener) => sink.on?.(event, listener)
  }
}

/**
 * Wraps stdout so that the export does not close it. A write error ends the program (main.ts).
 *
 * Redirected output is ASCII, because PowerShell decodes it in the console's code page before it
 * writes the file, which would garble all other characters.
 */
function keptOpen(out: NodeJS.WriteStream): Sink {
  return {
    write: (text, cb) =>
      out.write(out.isTTY ? text : escapeBeyondAscii(text), (error) => {
        if (error == null) cb()
      }),
    end: (cb) => cb()
  }
}

/**
 * Exports to a path. A regular file is replaced atomically; a device or pipe is written directly.
 */
async function toFile(exportTo: ExportTo, path: string, source: Access): Promise<Exported> {
  try {
    const isFile = statSync(path, { throwIfNoEntry: false })?.isFile() ?? true
    return await (isFile
      ? replace(exportTo, followLinks(path), source)
      : write(exportTo, createWriteStream(path)))
  } catch (error) {
    throw new Failure(`cannot write ${path}: ${messageOf(error)}.`)
  }
}

/** Returns the target of a chain of symbolic links, even if the target does not exist yet. */
function followLinks(path: string): string {
  const isLink = lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true
  return isLink ? followLinks(resolve(realpathSync(dirname(path)), readlinkSync(path))) : path
}

/** Writes a temporary file, flushes it to the disk, and then renames it to `path`, whose owner and mode stay. */
async function replace(exportTo: ExportTo, path: string, source: Access): Promise<Exported> {
  const part = `${path}.part`
  try {
    rmSync(part, { force: true })
    const old = accessOf(path)
    const file = createWriteStream('', { fd: old === undefined ? createCopy(part, source) : createLike(part, old), flush: true })
    const exported = await write(exportTo, file)
    // The stream syncs the file before it closes it.
    if (!file.closed) await once(file, 'close')
    if (file.errored !== null) throw file.errored
    await retryBusy(() => renameSync(part, path))
    return exported
  } catch (error) {
    rmSync(part, { force: true })
    throw error
  }
}

async function write(exportTo: ExportTo, file: WriteStream): Promise<Exported> {
  try {
    if (file.pending) await once(file, 'open')
    return await exportTo(file)
  } catch (error) {
    // Pending writes fail after this; their errors add no information.
    file.on('error', () => {}).destroy()
    throw error
  }
}
