/**
 * Keeps groups in a folder of Node. One process has the folder, so there are no other tabs.
 *
 * The folder is that of `createRooms`. The catalog is a journal of one entry, in its folder `groups`.
 * Each receipt is a file in `groups/receipts`.
 */
import { chmod, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { GossipError } from '../../lib/base/errors.js'
import { ignore } from '../../lib/base/pull.js'
import { AsyncQueue } from '../common/async-queue.js'
import { promiseOf } from '../../lib/host/core/journal-closer.js'
import { hexOf } from '../../lib/host/core/random-ids.js'
import { openLocked } from '../journal/open.js'
import { createRooms } from '../rooms/create.js'
import { journalsInFolder } from '../rooms/storage/folder.js'
import { damagedError } from './catalog.js'
import type { Device, Versioned } from './device.js'

const key = 'groups'

/** Rejects as `openJournal` does, or with `ERR_JOURNAL` if the catalog is damaged. */
export async function openFolder(path: string): Promise<Device> {
  const { journal, folder } = await openLocked(`${path}/groups`, { durable: 'sync' })
  const close = (): Promise<void> => promiseOf((done) => journal.close(done))
  let stored: Versioned = { version: 0, text: null }
  try {
    journal.load((_, text) => {
      stored = { version: 1, text }
    })
    if (journal.damaged || (stored.text === null && await isCut(folder))) throw damagedError()
  } catch (error) {
    await close().catch(ignore)
    throw error
  }
  // Some file systems have no modes.
  await chmod(folder, 0o700).catch(ignore)
  const receipts = join(folder, 'receipts')
  const queue = new AsyncQueue()
  return {
    read: async () => stored,
    // A rewrite is atomic, and leaves no former secret in the file.
    async write(version, text) {
      journal.source = { size: 1, entries: () => [[key, text]] }
      await promiseOf((done) => journal.rewrite(done))
      stored = { version, text }
      return true
    },
    readReceipts: () => queue.run(() => readFiles(receipts)),
    writeReceipts: (texts) => queue.run(() => writeFiles(receipts, texts)),
    // The catalog must never be ahead of the rooms, also after a loss of power.
    take: (_slot, _from, { host = `device-${hexOf(16)}`, ...options }) =>
      createRooms({ ...options, host, journal: journalsInFolder(dirname(folder), { durable: 'sync' }) }),
    channel: () => ({ post: ignore, close: ignore }),
    isVisible: () => true,
    watch: ignore,
    hide: ignore,
    close: () => queue.run(close)
  }
}

/** A journal takes a cut entry for an unfinished write. The catalog is only rewritten, so there it is damage. */
function isCut(folder: string): Promise<boolean> {
  return readFile(join(folder, 'journal')).then((bytes) => bytes.includes(`${key}\n`), () => false)
}

/** A receipt that cannot be read only confirms nothing. */
async function readFiles(folder: string): Promise<Map<string, string>> {
  const texts = new Map<string, string>()
  const names = await readdir(folder).catch(() => [])
  for (const name of names.filter((one) => /^[0-9a-f]+$/.test(one))) {
    const text = await readFile(join(folder, name), 'utf8').catch(() => '')
    texts.set(Buffer.from(name, 'hex').toString(), text)
  }
  return texts
}

/** The files are named in hexadecimal, because some file systems ignore case. */
async function writeFiles(folder: string, texts: ReadonlyMap<string, string | null>): Promise<void> {
  try {
    await mkdir(folder, { recursive: true })
    for (const [name, text] of texts) {
      const path = join(folder, Buffer.from(name).toString('hex'))
      if (text === null) await rm(path, { force: true })
      else await writeFile(path, text)
    }
  } catch (cause) {
    const problem = `the pub's confirmation cannot be stored (${(cause as Error).message})`
    throw new GossipError('ERR_DISK', `${problem}; all writes are kept. Free space on the disk, or repair it.`, { cause })
  }
}
