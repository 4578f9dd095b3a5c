/**
 * Plays the users of example/fleet in this process, and keeps the counts that they have written.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { MemoryLevel } from 'memory-level'
import type { Test } from 'tape'
import { createRooms, journalsInLevel, type RoomsConnection } from '../../../addons/entries/rooms.js'
import { deadlineMs } from '../../support/deadline.js'

export type Counts = Record<string, number>

/** One host that is a member of several teams. */
export class User {
  readonly connections = new Map<string, RoomsConnection>()

  private constructor(readonly rooms: Awaited<ReturnType<typeof createRooms>>) {}

  static async create(t: Test, host: string, teams: string[], addressOf: (team: string) => string): Promise<User> {
    const user = new User(await createRooms({ host, journal: journalsInLevel(new MemoryLevel()), limits: { backoffMsMax: 500 } }))
    t.teardown(() => user.rooms.close())
    for (const team of teams) {
      const connection = user.rooms.connect(addressOf(team), { want: (name) => name.startsWith(`${team}/`) })
      // A connection without a listener warns when its server is away.
      connection.status.subscribe(() => {})
      user.connections.set(team, connection)
    }
    return user
  }

  /** Counts a visit in a room, and in `written`. */
  async visit(room: string, written: Counts): Promise<void> {
    const store = await this.rooms.open(room)
    store.counter('visits').increment()
    written[room] = (written[room] ?? 0) + 1
    await store.close()
  }

  /** Visits rooms in turn. The result stops that, and leaves once the servers have all. */
  keepWriting(names: string[], written: Counts): () => Promise<void> {
    const stop = new AbortController()
    this.rooms.on('close', () => stop.abort())
    const writing = (async () => {
      for (let i = 0; !stop.signal.aborted; i += 1)
        await Promise.all([this.visit(names[i % names.length] ?? '', written), sleep(60)])
    })()
    return async () => {
      stop.abort()
      await writing
      await this.ready()
      await this.rooms.close()
    }
  }

  /** Whether this user's rooms have at least these counts. */
  async holds(counts: Counts): Promise<boolean> {
    for (const [room, count] of Object.entries(counts)) {
      const store = await this.rooms.open(room)
      await store.close()
      if (store.counter('visits').value < count) return false
    }
    return true
  }

  async ready(): Promise<void> {
    await Promise.all([...this.connections.values()].map((one) => one.ready({ timeoutMs: deadlineMs })))
  }

  /** Fetches rooms, resolves with their counts, and leaves. */
  async read(names: string[]): Promise<Counts> {
    const stores = await Promise.all(names.map(async (name) => [name, await this.rooms.open(name)] as const))
    await this.ready()
    const counts = Object.fromEntries(stores.map(([name, store]) => [name, store.counter('visits').value]))
    await this.rooms.close()
    return counts
  }
}
