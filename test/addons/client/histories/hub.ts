/**
 * Runs one hub of a history: a real node, or real rooms, on simulated journals and lines.
 */
import { createNode, type NodeOptions, type Transport } from '../../../../addons/entries/node.js'
import { createRooms, type Rooms } from '../../../../addons/entries/rooms.js'
import type { Store } from '../../../../lib/host/store/store.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import type { Connection } from '../../../../lib/transport/connection.js'
import { Process } from '../../rooms/world/process.js'
import { connectionOf, wire, type End, type SimConnection } from '../wire.js'
import type { Stage } from './stage.js'

/** A connection to a hub. `near` is the end of whoever has dialled. */
export type Line = { near: End; connection: SimConnection; hub: Hub; process: Process; openedAt: number }

/** What a hub needs from its fleet. */
export type HubContext = { authorize: NonNullable<NodeOptions['authorize']>; dialPeer(from: Hub, host: string): End | null }

const room = 'lunch'

export class Hub {
  state: 'up' | 'closing' | 'down' = 'down'
  process: Process
  /** Null while the hub is down, and for a room that only its clients keep loaded. */
  store: Store | null = null
  /** Whether the hub has started without its data, and may still lack some that its peers have. */
  isBehind = false
  /** Until when its journal fails. */
  fullUntil = -Infinity
  readonly #shelves = new Map<string, Shelf>()
  readonly #chance: Chance
  #server: { close(): Promise<unknown> } | null = null
  #rooms: Rooms<Store> | null = null
  #accept: ((connection: Connection) => void) | null = null
  #ends: End[] = []

  constructor(
    private readonly stage: Stage,
    private readonly context: HubContext,
    readonly host: string,
    readonly hasJournal: boolean
  ) {
    this.process = new Process(stage.world.clock)
    this.#chance = new Chance(stage.script.seed + 1_000 * Number(host.at(-1)))
  }

  async start(peers: readonly string[], restored = false): Promise<void> {
    const { stage, stage: { script }, context: { authorize } } = this
    const time = this.process = new Process(stage.world.clock)
    const own = { host: this.host, restored, time, now: () => stage.hubsDate, random: () => this.#chance.next() }
    const options = { authorize, limits: { clientAmountMax: 2 ** 52, ...script.hasSmallTable && { visitsMax: 1 } } }
    const onError = (error: unknown): void => {
      if (time.isRunning && this.fullUntil === -Infinity) stage.fail('error', `${this.host} emits ${String(error)}`)
    }
    if (script.isRoom) {
      const journal = {
        open: async (name: string) => this.#shelfOf(name).open(time),
        remove: async (name: string) => void this.#shelves.delete(name)
      }
      const rooms = this.#server = this.#rooms = await createRooms({ ...own, journal, options: () => options })
      rooms.on('error', onError)
      this.#accept = (connection) => {
        rooms.accept(room, connection, { create: true })
        // A room imports this module for its first client.
        stage.world.realWork.push(import('../../../../addons/client/server/server.js'))
      }
      if (script.seed % 8 < 4) await this.load()
    } else {
      const journal = this.hasJournal ? this.#shelfOf('').open(time) : undefined
      const links = {
        listen: `sim://${this.host}`,
        connect: peers.map((host) => `sim://${host}`),
        transports: { sim: this.#transport() }
      }
      const node = this.#server = createNode({ ...own, ...options, ...links, journal })
      this.store = node.on('error', onError).store
    }
    this.state = 'up'
  }

  /** Opens the room, and keeps it loaded. */
  async load(): Promise<void> {
    this.store ??= await this.#rooms?.open(room) ?? null
  }

  /** Closes cleanly, and then ends the process. Resolves with the number of timers that were left. */
  async close(): Promise<number> {
    this.state = 'closing'
    // A close rejects if a journal or the peers cannot take the last writes. Pages must not depend on that.
    await this.#server?.close().catch(() => {})
    await this.process.sleep(1)
    this.kill()
    return this.process.timers
  }

  /** Ends the process. After a loss of power, the other ends do not hear of that. */
  kill(isSilent = false): void {
    this.process.kill()
    for (const shelf of this.#shelves.values()) shelf.crash()
    for (const end of this.#ends.splice(0)) {
      if (isSilent) end.other.isHeld = true
      end.close()
    }
    this.store =
      this.#server =
      this.#rooms =
      this.#accept =
        null
    this.state = 'down'
  }

  /** Returns a function that puts the present journals back. */
  backUp(): () => void {
    const copies = new Map([...this.#shelves].map(([name, shelf]) => [name, shelf.copy()]))
    return () => this.#shelves.forEach((shelf, name) => shelf.putBack(copies.get(name) ?? new Map(), true))
  }

  fillDisk(ms: number): void {
    this.fullUntil = Math.max(this.fullUntil, this.stage.now + ms)
    const update = (): void => this.#shelves.forEach((shelf) => shelf.full = this.stage.now < this.fullUntil)
    update()
    this.stage.after(ms, update)
  }

  reauthorize(): void {
    if (this.#rooms === null) this.store?.reauthorize()
    else this.#rooms.review()
  }

  /** Opens a connection to this hub; null if it does not listen. */
  dial(latencyMs: number, more: Partial<Connection> = {}): Line | null {
    if (this.#accept === null) return null
    const [near, far] = wire(this.stage.world.clock, () => latencyMs)
    const connection = connectionOf(far, more)
    this.#ends = [...this.#ends.filter(({ isClosed }) => !isClosed), far]
    this.#accept(connection)
    return { near, connection, hub: this, process: this.process, openedAt: this.stage.now }
  }

  #shelfOf(name: string): Shelf {
    const shelf = this.#shelves.get(name) ?? new Shelf(this.#chance, { durable: 'sync', writeMs: this.stage.script.diskMs })
    this.#shelves.set(name, shelf)
    return shelf
  }

  #transport(): Transport {
    const { process } = this
    return {
      listen: async (uri, accept) => {
        if (process.isRunning) this.#accept = (connection) => accept(connection, null)
        return { uri, close: () => void (this.#accept = null) }
      },
      connect: async (uri) => {
        const end = process.isRunning ? this.context.dialPeer(this, uri.replace('sim://', '')) : null
        if (end === null) throw Object.assign(new Error(`no hub is at ${uri}`), { code: 'ECONNREFUSED' })
        this.#ends.push(end)
        return connectionOf(end)
      }
    }
  }
}
