/**
 * Simulates journals in virtual time. They guarantee only what every real journal guarantees.
 *
 * A write takes time. After a crash, only the first entries of the pending write may exist. The
 * same holds after a failed write, until the next write succeeds. After a power loss, only synced
 * data is guaranteed.
 */
import { GossipError } from '../../lib/base/errors.js'
import type { Done, Durable, Entry, Journal, Source } from '../../lib/protocol/persistence/journal.js'
import type { Time } from '../../lib/base/time.js'
import type { Chance } from './chance.js'

/** Options of a simulated journal. */
export type ShelfOptions = {
  durable?: Durable
  /** The mean duration of a write. Default 2 ms. */
  writeMs?: number
  /** The delay until written data is synced, if `durable` is 'batch'. Default 100 ms. */
  syncMs?: number
}

/** The storage of a simulated journal, which survives restarts of its host. */
export class Shelf {
  /** Whether writes fail. */
  full = false
  private kept = new Map<string, string>()
  /** The entries that survive a power loss if `durable` is 'batch'. */
  private synced = new Map<string, string>()
  /** The pending write. Only a part of it may survive a crash. */
  private tail: readonly Entry[] = []
  /** The last written batch, and the previous values of its keys. */
  private last: { entries: readonly Entry[]; before: readonly Entry[] } = { entries: [], before: [] }
  private isCleanlyClosed = false
  private doubt: string | null = 'there was no journal'
  private generation = 0

  constructor(
    private readonly chance: Chance,
    private readonly options: ShelfOptions = {}
  ) {}

  /** Opens the journal for a process that uses the timers of `time`. */
  open(time: Time): Journal {
    const { durable = 'batch', writeMs = 2, syncMs = 100 } = this.options
    const { chance, generation, doubt } = this
    const turn: (() => void)[] = []
    let closed = false
    const next = (): void => {
      const run = turn[0]
      if (run !== undefined)
        time.after(chance.span(writeMs), () => {
          if (this.generation !== generation) return
          run()
          turn.shift()
          next()
        })
    }
    const later = (run: () => void): void => {
      if (turn.push(run) === 1) next()
    }
    const journal: Journal = {
      durable,
      doubt,
      damaged: false,
      source: null,
      onFault: null,
      load: (each) => {
        for (const [key, value] of chance.shuffled([...this.kept])) each(key, value)
      },
      write: (entries, done) => {
        later(() => {
          if (closed) return done(new GossipError('ERR_CLOSED', 'the simulated journal is closed; nothing was written.'))
          this.applyBatch(entries, done)
          if (durable === 'batch')
            time.after(syncMs, () => {
              if (this.generation === generation) this.synced = new Map(this.kept)
            })
        })
        // A part of an earlier failed batch may exist too. This batch starts with all its entries.
        if (this.generation === generation) this.tail = entries
      },
      syncNow: (done) => {
        if (this.generation !== generation) return
        this.synced = new Map(this.kept)
        done(null)
      },
      rewrite: (done) => later(() => this.rewrite(journal.source, done)),
      close: (done) => later(() => {
        closed = true
        this.isCleanlyClosed = !this.full
        this.synced = new Map(this.kept)
        done(null)
      })
    }
    this.isCleanlyClosed = false
    return journal
  }

  /** Simulates a process crash. */
  crash(): void {
    this.generation += 1
    // An empty journal has confirmed nothing, so no confirmed data can be missing.
    if (this.kept.size === 0 && this.tail.length > 0) this.doubt = null
    put(this.kept, this.tail.slice(0, this.chance.whole(0, this.tail.length)))
    this.tail = []
  }

  /** Simulates a power loss. */
  blackout(): void {
    this.crash()
    if (this.options.durable === 'sync' || this.isCleanlyClosed) return
    this.kept = new Map(this.synced)
    this.doubt = 'the system went down before the journal was closed'
  }

  /** Returns a backup of the current entries. */
  copy(): ReadonlyMap<string, string> {
    return new Map(this.kept)
  }

  /** Deletes the selected keys undetectably: no checksum or batch marker shows the loss. */
  lose(isLost: (key: string) => boolean): void {
    for (const map of [this.kept, this.synced]) for (const key of map.keys()) if (isLost(key)) map.delete(key)
  }

  /** Keeps only a random prefix of the last batch, like a disk snapshot taken during that write. */
  cut(): void {
    const { entries, before } = this.last
    for (const map of [this.kept, this.synced]) {
      put(map, before)
      put(map, entries.slice(0, this.chance.whole(0, entries.length)))
    }
    this.last = { entries: [], before: [] }
  }

  /** Restores a backup. If `known` is true, the journal does not notice that it is a copy. */
  putBack(backup: ReadonlyMap<string, string>, known: boolean): void {
    this.generation += 1
    this.kept = new Map(backup)
    this.synced = new Map(backup)
    this.tail = []
    this.doubt = known ? null : 'the journal is a copy, or was put back from one'
  }

  private applyBatch(entries: readonly Entry[], done: Done): void {
    if (this.full) return done(new GossipError('ERR_DISK', 'the simulated disk is full; nothing was written.'))
    this.tail = []
    this.doubt = null
    if (entries.length > 0) this.last = { entries, before: entries.map(([key]) => [key, this.kept.get(key) ?? null]) }
    put(this.kept, entries)
    done(null)
  }

  private rewrite(source: Source | null, done: Done): void {
    if (this.full) return done(new GossipError('ERR_DISK', 'the simulated disk is full; nothing was written.'))
    this.doubt = null
    this.kept = new Map(source?.entries() ?? [])
    this.synced = new Map(this.kept)
    this.last = { entries: [], before: [] }
    this.tail = []
    done(null)
  }
}

function put(map: Map<string, string>, entries: readonly Entry[]): void {
  for (const [key, value] of entries)
    if (value === null) map.delete(key)
    else map.set(key, value)
}
