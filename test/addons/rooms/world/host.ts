/**
 * A simulated host of rooms. Its disk and its options outlive its processes.
 */
import type { Store } from '../../../../index.js'
import type { PendingRoom } from '../../../../addons/rooms/events.js'
import { createRooms } from '../../../../addons/entries/rooms.js'
import type { World } from '../world.js'
import { RoomDisk } from './disk.js'
import { Process } from './process.js'
import type { WireEnd } from './wire.js'

export type Rooms = Awaited<ReturnType<typeof createRooms>>
type RoomsOptions = Parameters<typeof createRooms>[0]
export type StreamOptions = Parameters<Rooms['createStream']>[0]

export type HostOptions = Pick<RoomsOptions, 'limits' | 'options'> & {
  host: string
  /** Whether the host of that name may use a room here, when it has dialled. Default: all may. */
  allow?: (name: string, peer: string) => boolean
  /** How far the system's clock is ahead. */
  aheadMs?: number
  /** The duration of one write or sync of the disk. */
  writeMs?: number
  /** How long `options` takes for each load. Default 0. */
  optionsMs?: number
  /** Whether the storage has the method `sizeOf`. Default false. */
  hasSizes?: boolean
  /** The `createRooms` of a released version. */
  create?: typeof createRooms
}

export type StartOptions = { restored?: boolean }

/** The room of calls that name none. */
export const room = 'lunch'

export class Host {
  readonly disk: RoomDisk
  /** What the event `error` has reported, in all processes. */
  readonly errors: unknown[] = []
  /** What the events `forbidden` and `stalled` have reported. */
  readonly obstacles: PendingRoom[] = []
  #process: Process
  #rooms: Rooms | null = null

  constructor(private readonly world: World, readonly options: HostOptions) {
    this.disk = new RoomDisk(world.chance)
    this.disk.writeMs = options.writeMs ?? this.disk.writeMs
    this.disk.hasSizes = options.hasSizes ?? false
    this.#process = new Process(world.clock)
  }

  get name(): string {
    return this.options.host
  }

  /** The current process, or the last one. */
  get process(): Process {
    return this.#process
  }

  /** Whether `createRooms` has resolved in a process that still runs. */
  get isUp(): boolean {
    return this.#rooms !== null
  }

  get rooms(): Rooms {
    if (this.#rooms === null) throw new Error(`${this.name} is not up`)
    return this.#rooms
  }

  /** Kills the process if there is one, and starts another. Advances time until it is up. */
  start(options: StartOptions = {}): Promise<void> {
    return this.world.wait(this.launch(options))
  }

  /** Like `start`, but leaves it to the caller to advance time. */
  async launch({ restored = false }: StartOptions = {}): Promise<void> {
    this.kill()
    const { clock, chance } = this.world
    const { host, options: given, optionsMs = 0 } = this.options
    // Most stories need their rooms closed after a minute.
    const { create = createRooms } = this.options
    const limits = { ...create === createRooms && { warmMs: 1 }, ...this.options.limits }
    const time = this.#process = new Process(clock)
    const now = (): number => clock.date() + (this.options.aheadMs ?? 0)
    const options = optionsMs === 0 ? given : (name: string) => time.sleep(optionsMs).then(() => given?.(name) ?? {})
    const journal = this.disk.journalsOf(time)
    const rooms = await create({ host, limits, options, restored, journal, time, now, random: () => chance.next() })
    rooms.on('error', (error) => void this.errors.push(error))
    // A story sets a wrong clock on purpose.
    rooms.on('clock', () => {})
    for (const event of ['forbidden', 'stalled'] as const) rooms.on(event, (row) => void this.obstacles.push(row))
    if (time.isRunning) this.#rooms = rooms
  }

  /** Closes all rooms in order. The caller advances time. */
  close(): Promise<void> {
    const { rooms } = this
    this.#rooms = null
    return rooms.close()
  }

  /** Ends the process without a warning. Its peers see their connections break. */
  kill(): void {
    const process = this.#process
    process.kill()
    this.#rooms = null
    for (const wire of this.world.wires) if (wire.client.process === process || wire.server.process === process) wire.cut()
  }

  /** Kills the process, and loses a part of what the disk has not synced. */
  losePower(): void {
    this.kill()
    this.disk.losePower()
  }

  createEnd(options: StreamOptions): WireEnd {
    return { name: this.name, process: this.#process, stream: this.rooms.createStream(options) }
  }

  /** Opens a room, and advances time until it is open. The caller holds it until `close`. */
  open(name = room): Promise<Store> {
    return this.world.wait(this.rooms.open(name))
  }

  /** Opens a room for one call. Does not wait for the disk or for peers. */
  async use<T>(act: (store: Store) => T, name = room): Promise<T> {
    const store = await this.open(name)
    try {
      return act(store)
    } finally {
      void store.close()
    }
  }

  /** Increments the room's counter `n`. */
  async add(amount: number, name = room): Promise<void> {
    await this.use((store) => store.counter('n').increment(amount), name)
  }

  /** Starts a host on a copy of the disk, in a world of its own. */
  copy(): Promise<Host> {
    const backup = this.disk.backup()
    return this.world.aside().start(this.options, { backup })
  }

  /** Reads a room from a copy of the disk; null if the room is not there. No time passes here. */
  async stored<T>(read: (store: Store) => T, name = room): Promise<T | null> {
    const copy = await this.copy()
    return copy.rooms.has(name) ? copy.use(read, name) : null
  }

  /** Reads the room's counter `n` from a copy of the disk. */
  storedCount(name = room): Promise<number | null> {
    return this.stored((store) => store.counter('n').value, name)
  }
}
