/**
 * Decides in which order the file operations of many rooms run.
 *
 * Node runs writes and syncs on the same few threads, and a slow disk keeps a thread for the whole
 * sync. So syncs have a queue of their own:
 *
 * 1. Syncs leave one thread free. A write to a synced room thus waits for no sync.
 * 2. A room's write waits for that room's due sync, which keeps the bound of `syncMs`. That sync is
 *    then urgent, and overtakes the others.
 * 3. Every second turn goes to the oldest sync, so busy rooms cannot starve a quiet one.
 *
 * With `durable: 'sync'`, syncs have no queue of their own, so a write in one room can have to wait
 * until other rooms' writes are on disk.
 */
import type { Durable } from '../../../lib/protocol/persistence/journal.js'

type Work = () => Promise<void>

/** Operations of one host that run at once. Each needs a descriptor. */
const runningMax = 16

/** The size of Node's thread pool, unless `UV_THREADPOOL_SIZE` sets it. */
const usualThreads = 4

/** Runs a limited number of operations at once. An operation is known by its function. */
class LimitedTurns {
  #running = 0
  /** Oldest first, each with the function that starts it. */
  readonly #waiting = new Map<Work, () => void>()
  readonly #urgent = new Set<Work>()
  #wasUrgent = false

  constructor(private readonly max: number) {}

  async run(work: Work): Promise<void> {
    if (this.#running < this.max) this.#running += 1
    else await new Promise<void>((start) => this.#waiting.set(work, start))
    try {
      await work()
    } finally {
      this.#passOn()
    }
  }

  /** Does nothing if the operation has started. */
  hurry(work: Work): void {
    if (this.#waiting.has(work)) this.#urgent.add(work)
  }

  #passOn(): void {
    this.#wasUrgent = !this.#wasUrgent && this.#urgent.size > 0
    const [next] = this.#wasUrgent ? this.#urgent : this.#waiting.keys()
    if (next === undefined) {
      this.#running -= 1
      return
    }
    this.#waiting.get(next)?.()
    this.#waiting.delete(next)
    this.#urgent.delete(next)
  }
}

/** All hosts of a process share the threads, and so this queue. */
let sharedSyncs: LimitedTurns | undefined

function syncsMax(): number {
  // Deno has no such pool, and would ask for the right to read the environment.
  const given = 'Deno' in globalThis ? undefined : process.env['UV_THREADPOOL_SIZE']
  const threads = Number.parseInt(given ?? '') || usualThreads
  return Math.max(1, Math.min(threads, runningMax) - 1)
}

/** The queues of one host. */
export class FolderTurns {
  readonly all = new LimitedTurns(runningMax)
  /** Null if each write waits for a sync of its own. A free thread would then be wasted. */
  readonly syncs: LimitedTurns | null

  constructor(durable: Durable) {
    sharedSyncs ??= new LimitedTurns(syncsMax())
    this.syncs = durable === 'sync' ? null : sharedSyncs
  }
}

/** One room's access to the queues of its host. */
export class RoomTurns {
  readonly #syncs = new Set<Work>()
  #pendingWrites = 0

  constructor(private readonly folder: FolderTurns) {}

  write(work: Work): Promise<void> {
    return this.folder.all.run(work)
  }

  async sync(work: Work): Promise<void> {
    const { all, syncs } = this.folder
    if (syncs === null) return all.run(work)
    const turn = (): Promise<void> => all.run(work)
    const ended = syncs.run(turn)
    this.#syncs.add(turn)
    if (this.#pendingWrites > 0) syncs.hurry(turn)
    try {
      await ended
    } finally {
      this.#syncs.delete(turn)
    }
  }

  /** Makes this room's syncs urgent, until the returned function is called. */
  hurry(): () => void {
    this.#pendingWrites += 1
    for (const turn of this.#syncs) this.folder.syncs?.hurry(turn)
    return () => {
      this.#pendingWrites -= 1
    }
  }
}
