/**
 * Starts hosts with rooms on real storage, for the tests of its faults.
 */
import { join } from 'node:path'
import pull from 'pull-stream'
import { createRooms, type RoomsOptions } from '../../../../addons/entries/rooms.js'
import { until } from '../../../support/deadline.js'
import { codeOf } from '../../../support/thrown.js'

type Rooms = Awaited<ReturnType<typeof createRooms>>

/** Each room has one counter. */
export class Host {
  /** The events `error`, as the code and the room's name. */
  readonly errors: string[] = []
  readonly messages: string[] = []

  private constructor(readonly rooms: Rooms) {
    rooms.on('stalled', () => {}).on('error', (error, name) => {
      this.errors.push(`${codeOf(error)} ${name}`)
      this.messages.push((error as Error).message)
    })
  }

  static async start(host: string, journal: RoomsOptions['journal'], more: Partial<RoomsOptions> = {}): Promise<Host> {
    const options = () => ({ limits: { diskRetryMs: 20, haveMs: 1 } })
    return new Host(await createRooms({ host, journal, options, ...more }))
  }

  /** Resolves when the journal has the write. */
  async add(name: string, amount: number): Promise<void> {
    const store = await this.rooms.open(name)
    try {
      store.counter('n').increment(amount)
    } finally {
      await store.close()
    }
  }

  async read(name: string): Promise<number> {
    const store = await this.rooms.open(name)
    const { value } = store.counter('n')
    await store.close().catch(() => {})
    return value
  }

  async values(): Promise<Record<string, number>> {
    const values: Record<string, number> = {}
    for (const name of this.rooms.names().sort()) values[name] = await this.read(name)
    return values
  }

  /** Closes a room's journal. A refused renaming waits for that. */
  async putAway(name: string): Promise<void> {
    await this.rooms.rename(name, name).catch(() => {})
  }

  /** Connects to a peer until no room is pending, except `but` of them. */
  async syncWith({ rooms }: Host, but = 0): Promise<void> {
    const [here, there] = [this.rooms.createStream({ want: true }), rooms.createStream({ allow: true })]
    pull(here, there, here)
    await until('the rooms are in sync', () => (here.isGreeted && here.pending().length <= but) || null)
    here.source(true, () => {})
  }

  close(): Promise<void> {
    return this.rooms.close()
  }
}

/** The file of a room with a name of small letters. */
export function fileOf(path: string, name: string): string {
  return join(path, 'rooms', `room-${name}.journal`)
}
