/**
 * Runs the server of the row `pub`, or all of its users.
 */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { setTimeout } from 'node:timers/promises'
import { cpuMs, serve } from '../deeds.js'
import type { Room, Say } from '../pubs/chat.js'

const systems = {
  'ours': async () => (await import('../pubs/ours.js')).chat,
  'Hocuspocus': async () => (await import('../pubs/hocuspocus.js')).chatWith({}),
  'Hocuspocus storing each message': async () => (await import('../pubs/hocuspocus.js')).chatWith({ debounce: 0 })
}

export type PubSystem = keyof typeof systems

/** So many users connect at once. */
const joiningMax = 50

let [fsyncs, messages] = [0, 0]

// This must precede the import of the system. It does not see the calls of SQLite.
fs.fdatasync = new Proxy(fs.fdatasync, {
  apply(fdatasync, _, args: Parameters<typeof fs.fdatasync>) {
    fsyncs += 1
    fdatasync(...args)
  }
})
syncBuiltinESMExports()

const chat = await systems[process.argv[2] as PubSystem]()

/** The users of one room, who speak in turn. */
class Circle {
  readonly #users: Say[] = []
  readonly #waiting: (() => void)[] = []
  #said = 0
  #heard = 0

  constructor(readonly room: Room) {}

  async addUser(url: string): Promise<void> {
    this.#users.push(await chat.join(url, this.room, crypto.randomUUID().slice(0, 13), () => this.#hear()))
  }

  /** Resolves when all other users have the message. */
  say(): Promise<void> {
    const say = this.#users[this.#said++ % this.#users.length] as Say
    say(`chat/${Date.now()}-${messages++}`, { by: 'someone', text: 'shall we meet at the station at eight?' })
    return new Promise((resolve) => this.#waiting.push(resolve))
  }

  #hear(): void {
    this.#heard += 1
    if (this.#heard % (this.#users.length - 1) === 0) this.#waiting.shift()?.()
  }
}

const circles: Circle[] = []

const deeds = {
  listen: (folder: string, rooms: Room[]): Promise<number> => chat.listen(folder, rooms),
  usage: () => ({ cpuMs: cpuMs(), fsyncs, at: performance.now() }),

  /** Bytes of the heap with its buffers, and of the whole process. */
  memory(): { heap: number; resident: number } {
    // Buffers are counted until the collection after the one that frees them.
    for (let i = 0; i < 2; i += 1) globalThis.gc?.()
    const { heapUsed, external, rss } = process.memoryUsage()
    return { heap: heapUsed + external, resident: rss }
  },

  async createRooms(count: number): Promise<Room[]> {
    while (circles.length < count) circles.push(new Circle(await chat.createRoom()))
    return circles.map(({ room }) => room)
  },

  /** Adds one user to each room. */
  async addUsers(port: number): Promise<void> {
    for (let i = 0; i < circles.length; i += joiningMax) {
      await Promise.all(circles.slice(i, i + joiningMax).map((circle) => circle.addUser(`ws://127.0.0.1:${port}`)))
    }
  },

  /** Says one message in each room, evenly over `spanMs`. Resolves when all have arrived. */
  async talk(spanMs: number): Promise<void> {
    await Promise.all(circles.map((circle, i) => setTimeout(spanMs * i / circles.length).then(() => circle.say())))
  },

  /** Says `count` messages in each room, each as soon as the one before has arrived. */
  async saturate(count: number): Promise<void> {
    await Promise.all(circles.map(async (circle) => {
      for (let i = 0; i < count; i += 1) await circle.say()
    }))
  }
}

export type Deeds = typeof deeds

serve(deeds)
