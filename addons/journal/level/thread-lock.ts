/**
 * Keeps the journals of two threads out of one LevelDB, which its option `multithreading` lets both open.
 */
import { GossipError } from '../../../lib/base/errors.js'
import type { LevelDatabase, LevelJournalOptions } from './level-journal.js'
import { filesOf } from './log-files.js'
import { requestLock, type Release } from './web-locks.js'

/** A room's part of a database has no events. The journal of the rooms' index holds the lock for it. */
type Emitting = {
  prefix?: string
  once?(event: 'closing', listener: () => void): unknown
  off?(event: 'closing', listener: () => void): unknown
}

/** Holds a Web Lock until the journal or its database closes. Node shares those locks among threads. */
export function threadLockOf(db: LevelDatabase & Emitting): Pick<LevelJournalOptions, 'onOpen' | 'onEnd'> {
  let release: Release | null = null
  const onEnd = (): unknown => {
    db.off?.('closing', onEnd)
    return release?.()
  }
  const onOpen = async (): Promise<void> => {
    const files = filesOf(db)
    const hasLocks = (globalThis as { navigator?: { locks?: object } }).navigator?.locks !== undefined
    if (files === null || db.once === undefined || !hasLocks) return
    release = await requestLock(`pull-gossip ${files.fs.realpathSync(files.folder)} ${db.prefix ?? ''}`, { ifAvailable: true })
    if (release !== null) return void db.once('closing', onEnd)
    const problem = `another thread of this process has the journal in ${files.folder} open`
    throw new GossipError('ERR_LOCKED', `${problem}; nothing was changed. Close that journal first.`)
  }
  return { onOpen, onEnd }
}
