/**
 * Orders the rooms that wait for a session. Held rooms come first, and then those in memory, so that
 * neither waits behind a backlog of loads. But rooms that have waited for `turnMs` get a share of the turns.
 */
import { DeadlineHeap } from '../../../lib/base/deadline-heap.js'
import type { RoomCache } from '../room-cache.js'
import type { SyncTask } from './sync-task.js'

/** A queue whose first room has waited long lets so many turns pass. */
const passedMax = 3

export class DueRooms {
  readonly #queues = [new DeadlineHeap<SyncTask>(), new DeadlineHeap<SyncTask>(), new DeadlineHeap<SyncTask>()] as const
  readonly #queueOf = new Map<SyncTask, DeadlineHeap<SyncTask>>()
  /** For each queue, the turns that others have had since its last one. */
  #passed = [0, 0, 0]

  constructor(private readonly cache: RoomCache, private readonly turnMs: number) {}

  /** When the next room is due. */
  get nextAt(): number {
    return Math.min(...this.#queues.map(({ first }) => first?.at ?? Infinity))
  }

  /** Makes a room due at `at`, unless it is due earlier. */
  add(task: SyncTask, at: number): void {
    const earliest = this.#queueOf.has(task) ? Math.min(task.at, at) : at
    const queue = this.#fitting(task)
    this.remove(task)
    this.#queueOf.set(task, queue)
    queue.set(task, earliest)
  }

  remove(task: SyncTask): void {
    this.#queueOf.get(task)?.remove(task)
    this.#queueOf.delete(task)
  }

  /** Removes a room that gets its turn. */
  serve(task: SyncTask): void {
    this.#passed = this.#passed.map((count, rank) => (this.#queues[rank] === this.#queueOf.get(task) ? 0 : count + 1))
    this.remove(task)
  }

  /** Returns the first due room of each queue, the most urgent first. */
  candidates(now: number): SyncTask[] {
    const firsts = this.#queues.map((queue) => this.#firstOf(queue, now))
    const overdue = firsts.filter((task, rank) => task !== undefined && this.isOverdue(now - task.at, rank))
    return [...new Set([...overdue, ...firsts])].filter((task) => task !== undefined)
  }

  private isOverdue(waitedMs: number, rank: number): boolean {
    return waitedMs >= this.turnMs && (this.#passed[rank] ?? 0) >= passedMax
  }

  #firstOf(queue: DeadlineHeap<SyncTask>, now: number): SyncTask | undefined {
    for (let task = queue.first; task !== undefined && task.at <= now; task = queue.first) {
      if (this.#queues.indexOf(this.#fitting(task)) <= this.#queues.indexOf(queue)) return task
      // The room has been released or put away since it was added.
      this.add(task, task.at)
    }
    return undefined
  }

  #fitting({ name }: SyncTask): DeadlineHeap<SyncTask> {
    const room = this.cache.find(name)
    return this.#queues[room === undefined ? 2 : room.holds === 0 ? 1 : 0]
  }
}
