/**
 * Simulates a disk with one journal, as a list of entries in write order.
 *
 * A crash keeps what the system had received. A power loss keeps the synced entries and a part of
 * the rest. The last batch can be truncated afterwards, as by a snapshot during a write.
 */
import { type Time } from '../../../index.js'
import { type Done, type Durable, type Entry, type Journal } from '../../../addons/entries/journal.js'
import { type Chance } from './chance.js'

const writeMs = 2
const syncMs = 100

export class Disk {
  /** Whether nothing can be written. */
  full = false
  /** Whether its host knows that all it wrote is there: after a failure it tries again within a second. */
  isSound = true
  private log: Entry[] = []
  /** Where the last batch begins. */
  private batchAt = 0
  private synced = 0
  private doubt: string | null = null

  constructor(private readonly durable: Durable, private readonly chance: Chance) {}

  /** The journal for a process that begins now. */
  open(time: Time): Journal {
    const settle = (): void => {
      if (this.durable === 'sync') this.synced = this.log.length
      else time.after(syncMs, () => {
          this.synced = this.log.length
        })
    }
    /** Does something after the time that writing takes, or fails. */
    const later = (run: () => void, done: Done): void => {
      time.after(writeMs, () => {
        if (this.full) return done(Object.assign(new Error('no space is left on the disk'), { code: 'ERR_DISK' }))
        run()
        done(null)
      })
    }
    const journal: Journal = {
      durable: this.durable,
      doubt: this.doubt,
      damaged: false,
      source: null,
      onFault: null,
      load: (each) => {
        for (const [key, value] of this.log) each(key, value)
      },
      write: (entries, done) =>
        later(() => {
          if (entries.length > 0) this.batchAt = this.log.length
          this.log.push(...entries)
          this.doubt = null
          settle()
        }, done),
      syncNow: (done) => {
        this.synced = this.log.length
        done(null)
      },
      rewrite: (done) =>
        later(() => {
          this.log = [...journal.source?.entries() ?? []]
          this.batchAt = 0
          settle()
        }, done),
      close: (done) =>
        later(() => {
          this.synced = this.log.length
        }, done)
    }
    return journal
  }

  /** The power is gone. */
  blackout(): void {
    this.log.length = this.chance.whole(Math.min(this.synced, this.log.length), this.log.length)
    if (this.durable === 'batch') this.doubt = 'the system went down'
  }

  /** A part of the last batch is lost. */
  tear(): void {
    this.log.length = this.chance.whole(Math.min(this.batchAt + 1, this.log.length), this.log.length)
    this.synced = this.log.length
  }
}
