/**
 * Test helpers for journals on simulated disks.
 */
import type { Durable, Entry, Journal } from '../../../lib/protocol/persistence/journal.js'
import { all, close, write } from '../../../addons/journal/conformance.js'
import { FileJournal } from '../../../addons/journal/file/file.js'
import { withLimits, type Limits } from '../../../lib/base/limits.js'
import { Chance } from '../../../addons/sim/chance.js'
import { FaultyDisk } from '../../sim/disk.js'

export { all, close, write }

export type PlaceOptions = { durable?: Durable; boot?: string | null; limits?: Partial<Limits>; seed?: number }

/** A simulated disk with a journal. Timers fire when the test calls `later`. */
export class Place {
  readonly disk: FaultyDisk
  boot: string | null
  private due: (() => void)[] = []

  constructor(private readonly options: PlaceOptions = {}) {
    this.disk = new FaultyDisk(new Chance(options.seed ?? 1))
    this.boot = options.boot === undefined ? 'first boot' : options.boot
  }

  open(durable: Durable = this.options.durable ?? 'batch'): FileJournal {
    return new FileJournal(this.disk, {
      durable,
      boot: this.boot,
      limits: withLimits(this.options.limits),
      after: (_, run) => {
        this.due.push(run)
        return () => {
          this.due = this.due.filter((other) => other !== run)
        }
      }
    })
  }

  later(): void {
    for (const run of this.due.splice(0)) run()
  }

  /** Writes batches to a new journal, then simulates a crash. */
  async filled(...batches: Entry[][]): Promise<this> {
    const journal = this.open()
    all(journal)
    for (const batch of batches) await write(journal, batch)
    this.disk.crash()
    return this
  }
}

/** Returns a journal's live entries as an object. */
export function held(journal: Journal): Record<string, string> {
  return Object.fromEntries([...all(journal)].sort())
}

/** Returns the code of the error with which a promise rejects; null if it resolves. */
export async function rejected(promise: Promise<unknown>): Promise<string | null> {
  try {
    await promise
    return null
  } catch (error) {
    return String((error as { code?: unknown }).code ?? error)
  }
}
