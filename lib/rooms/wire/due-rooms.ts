/**
 * Orders the rooms that wait for a session. Held rooms come first, and then those in memory, so that
 * neither waits behind a backlog of loads.
 */
import { Deadlines } from '../../base/deadline-heap.js'
import type { RoomCache } from '../room-cache.js'
import type { Task } from './task.js'

export class DueRooms {
  readonly #queues = [new Deadlines<Task>(), new Deadlines<Task>(), new Deadlines<Task>()] as const
  readonly #queueOf = new Map<Task, Deadlines<Task>>()

  constructor(private readonly places: RoomCache) {}

  /** When the next room is due. */
  get nextAt(): number {
    return Math.min(...this.#queues.map(({ first }) => first?.at ?? Infinity))
  }

  /** Makes a room due at `at`, unless it is due earlier. */
  add(task: Task, at: number): void {
    const earliest = this.#queueOf.has(task) ? Math.min(task.at, at) : at
    const queue = this.#fitting(task)
    this.remove(task)
    this.#queueOf.set(task, queue)
    queue.set(task, earliest)
  }

  remove(task: Task): void {
    this.#queueOf.get(task)?.remove(task)
    this.#queueOf.delete(task)
  }

  /** Returns the most urgent room that is due, without removing it. */
  first(now: number): Task | undefined {
    for (const [rank, queue] of this.#queues.entries()) {
      for (let task = queue.first; task !== undefined && task.at <= now; task = queue.first) {
        if (this.#queues.indexOf(this.#fitting(task)) <= rank) return task
        // The room has been released or put away since it was added.
        this.add(task, task.at)
      }
    }
    return undefined
  }

  #fitting({ name }: Task): Deadlines<Task> {
    const room = this.places.find(name)
    return this.#queues[room === undefined ? 2 : room.holds === 0 ? 1 : 0]
  }
}
