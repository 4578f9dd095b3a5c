/**
 * Keeps a process's ledger equal to the stored admissions, and stores changes by compare-and-set.
 */
import { GossipError, reportable } from '../../lib/base/errors.js'
import { encoder } from '../../lib/base/json.js'
import { ignore } from '../../lib/base/pull.js'
import { AsyncQueue } from '../common/async-queue.js'
import { sha256 } from '../../lib/base/sha256.js'
import { realTime, type Time } from '../../lib/base/time.js'
import { changeIn, AdmissionLedger, recordOf, type Change } from './ledger.js'
import { mergeLost } from './merge-after-restore.js'
import { AdmissionRules, type Policy } from './rules.js'
import type { AdmissionStorage } from './storage.js'

/** One of several servers takes members' frames only for this time after the start of its last read. */
const leaseMs = 2_000

/** The time for a write that a server took at the end of its lease to reach the rooms' storage. */
const marginMs = 1_000

const hashDigits = 8

const polledLengthMax = 20_000

/** Gets each change after the first read. Null: lost changes were merged with newer ones, and the ledger was rebuilt. */
export type Watcher = (change: Change | null) => void

export class Admissions {
  /** Why the last read has failed, or null. */
  fault: Error | null = null
  #rules: AdmissionRules
  #records: string[] = []
  readonly #watchers: Watcher[] = []
  readonly #lossWatchers: ((lost: readonly Change[]) => void)[] = []
  #readAt = -Infinity
  /** Reads and changes take turns. */
  readonly #queue = new AsyncQueue()
  #nextRead: Promise<void> | null = null

  constructor(
    private readonly storage: AdmissionStorage,
    private readonly policy: Policy,
    private readonly time: Time = realTime
  ) {
    this.#rules = new AdmissionRules(new AdmissionLedger(), policy)
  }

  /** The rules on the ledger of the last read. */
  get rules(): AdmissionRules {
    return this.#rules
  }

  get isShared(): boolean {
    return this.storage.hasOneServer !== true
  }

  /** The time after a change within which another server may still act on the former state. */
  get spreadMs(): number {
    return this.isShared ? leaseMs + marginMs : 0
  }

  get isStale(): boolean {
    return this.isShared && this.time.now() - this.#readAt > leaseMs
  }

  watch(watcher: Watcher): void {
    this.#watchers.push(watcher)
  }

  /** `watcher` gets the changes that a restore has removed, before they are stored again. */
  watchLosses(watcher: (lost: readonly Change[]) => void): void {
    this.#lossWatchers.push(watcher)
  }

  /** Resolves when the ledger has all that was stored before the call. Waiting callers share one read. */
  refresh(): Promise<void> {
    this.#nextRead ??= this.#queue.run(() => {
      this.#nextRead = null
      return this.#read()
    })
    return this.#nextRead
  }

  /** Stores what `decide` returns. If another process has stored a change first, `decide` is called again. */
  change(decide: (rules: AdmissionRules) => Change | null): Promise<void> {
    return this.#queue.run(async () => {
      await this.#read()
      for (let change = decide(this.#rules); change !== null; change = decide(this.#rules)) {
        const index = this.#records.length
        const record = recordAfter(this.#records.at(-1), change)
        await this.storage.append(index, record)
        await this.#read()
        if (this.#records[index] === record) return this.#endWithSmallRecord()
        if (this.#records.length <= index) throw notKeptError()
      }
    })
  }

  /** Resolves when the calls so far have ended. */
  idle(): Promise<void> {
    return this.#queue.run(() => Promise.resolve())
  }

  /** Each poll reads the last record, and one that changes all groups can be large. */
  async #endWithSmallRecord(): Promise<void> {
    const last = this.#records.at(-1) ?? ''
    if (last.length > polledLengthMax) await this.storage.append(this.#records.length, recordAfter(last, {}))
  }

  /** Reads the last known record too, to notice a restored backup. */
  async #read(): Promise<void> {
    const beganAt = this.time.now()
    const last = this.#records.at(-1)
    try {
      const records = await this.storage.read(Math.max(0, this.#records.length - 1))
      if (last === undefined) this.#learn(records)
      else if (records[0] === last) this.#learn(records.slice(1))
      else await this.#recover()
    } catch (error) {
      this.fault = reportable(error)
      throw error
    }
    this.fault = null
    this.#readAt = beganAt
  }

  #learn(records: string[]): void {
    const changes = records.map(changeIn)
    for (const record of records) this.#records.push(record)
    for (const change of changes) this.#rules.ledger.apply(change)
    for (const change of changes) this.#tell(change)
  }

  /** Stores again what a restore has removed: as it was, or merged with the records that came first. */
  async #recover(): Promise<void> {
    const kept = commonLength(this.#records, await this.storage.read(0))
    const lost = this.#records.slice(kept).map(changeIn)
    for (const watcher of this.#lossWatchers) watcher(lost)
    await copyRecords(this.#records, this.storage)
    let stored = await this.storage.read(0)
    if (beginsWith(stored, this.#records)) return this.#learn(stored.slice(this.#records.length))
    stored = await this.#appendMerge(stored)
    const ledger = new AdmissionLedger()
    for (const record of stored) ledger.apply(changeIn(record))
    this.#records = [...stored]
    this.#rules = new AdmissionRules(ledger, this.policy)
    this.#tell(null)
  }

  /** Resolves with all stored records. A merge is one record, so that no server acts on half of it. */
  async #appendMerge(stored: string[]): Promise<string[]> {
    const kept = commonLength(this.#records, stored)
    const known = this.#records.map(changeIn)
    const merge = mergeLost(known.slice(0, kept), known.slice(kept), stored.slice(kept).map(changeIn))
    const record = recordAfter(stored.at(-1), merge)
    const index = stored.length
    await this.storage.append(index, record)
    const all = await this.storage.read(0)
    if (all.length <= index) throw notKeptError()
    if (all[index] !== record) return this.#appendMerge(all)
    // Each poll reads the last record, and a merge can be large.
    await this.storage.append(index + 1, recordAfter(record, {}))
    return all
  }

  #tell(change: Change | null): void {
    for (const watcher of this.#watchers) watcher(change)
  }
}

/** Appends the records that a storage lacks. Resolves with false if it has others in their place. */
export async function copyRecords(
  records: readonly string[],
  target: AdmissionStorage,
  onProgress: (done: number, total: number) => void = ignore
): Promise<boolean> {
  const stored = await target.read(0)
  if (!beginsWith(records, stored)) return beginsWith(stored, records)
  for (const [index, record] of [...records.entries()].slice(stored.length)) {
    await target.append(index, record)
    if ((await target.read(index))[0] !== record) return false
    onProgress(index + 1, records.length)
  }
  return true
}

/**
 * Returns a record with a hash of the one before it. So a command that is repeated after a restore
 * differs from the lost record at its index, and cannot hide the restore.
 */
function recordAfter(last: string | undefined, change: Change): string {
  const chained = { ...change, after: sha256(encoder.encode(last ?? '')).slice(0, hashDigits) }
  return recordOf(chained)
}

function notKeptError(): GossipError {
  return new GossipError('ERR_DISK', 'the storage of admissions did not keep a record; nothing was changed. Try again.')
}

function commonLength(ours: readonly string[], theirs: readonly string[]): number {
  const index = ours.findIndex((record, i) => theirs[i] !== record)
  return index < 0 ? ours.length : index
}

function beginsWith(all: readonly string[], first: readonly string[]): boolean {
  return first.every((record, index) => all[index] === record)
}
