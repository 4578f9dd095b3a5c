/**
 * Runs `pull-gossip journal copy`: copies rooms and admissions between a folder and PostgreSQL.
 *
 * The admissions go first. The way out can be repeated only until its rooms are complete.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { copyRecords } from '../../addons/admission/admissions.js'
import { StoppedFolder } from '../../addons/postgres/copy/stopped-folder.js'
import { copyFromPostgres, copyToPostgres } from '../../addons/entries/postgres.js'
import { withoutDatabases } from '../common/database-url.js'
import { exits, Failure } from '../common/exit-codes.js'
import { Terminal } from '../common/terminal.js'
import { figure, plain } from '../common/text.js'
import { PubDatabase, PubFolder, storageAt, type PubStorage } from '../groups/storage.js'

export type CopyFlags = { host: string; schema?: string; json?: boolean }

type Progress = (done: number, total: number) => void

/** The pause between two lines of progress in a log. */
const noteMs = 5_000

export async function copyJournal(source: string, target: string, { host, schema, json = false }: CopyFlags): Promise<void> {
  const from = storageAt(source, { schema })
  const to = storageAt(target, { schema })
  const terminal = new Terminal(json)
  const copyRooms = copierOf(from, to, host)
  try {
    const records = await from.withAdmissions(false, (admissions, doubt) => {
      if (doubt !== null) terminal.note(doubt)
      return admissions.read(0)
    })
    const isCopied = await to.withAdmissions(true, (admissions, doubt) => {
      // A target folder is always new.
      if (doubt !== null && to instanceof PubDatabase) terminal.note(doubt)
      return copyRecords(records, admissions, progressOf('admissions', terminal))
    })
    if (!isCopied) {
      throw new Failure(`${to.place} has other tokens or admissions than ${from.place}; no room was copied. Choose a new target.`)
    }
    const rooms = await copyRooms(progressOf('rooms', terminal))
    const what = `${figure(rooms)} ${rooms === 1 ? 'room' : 'rooms'}${records.length > 0 ? ', with tokens and admissions,' : ''}`
    const whose = to instanceof PubFolder ? `, for the host "${host}"` : ''
    terminal.clear()
    terminal.answer({ rooms, admissions: records.length }, () => plain(withoutDatabases(`copied ${what} to ${to.place}${whose}`)))
  } finally {
    terminal.clear()
  }
}

/** Checks both ends before anything is written, and returns the function that copies the rooms. */
function copierOf(from: PubStorage, to: PubStorage, host: string): (onProgress: Progress) => Promise<number> {
  if (from instanceof PubFolder && to instanceof PubDatabase) {
    const folder = new StoppedFolder(from.place)
    return (onProgress) => {
      // The host may have admitted a group since its admissions were read.
      folder.checkStopped()
      return copyToPostgres(from.place, to.journal, { onProgress })
    }
  }
  if (from instanceof PubDatabase && to instanceof PubFolder) {
    if (existsSync(join(to.place, 'journal')))
      throw new Failure(`${to.place} has a journal already; nothing was changed. Choose a new folder.`)
    return (onProgress) => copyFromPostgres(from.journal, to.place, { host, onProgress })
  }
  throw new Failure('`journal copy` takes one folder and one postgres:// URL. `journal backup` copies a folder.', exits.usage)
}

function progressOf(what: string, terminal: Terminal): Progress {
  let notedAt = performance.now()
  return (done, total) => {
    const text = `${figure(done)} of ${figure(total)} ${what}`
    if (process.stderr.isTTY) return terminal.progress(text)
    if (performance.now() - notedAt < noteMs) return
    notedAt = performance.now()
    terminal.note(text)
  }
}
