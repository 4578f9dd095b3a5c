/**
 * Plays histories of `settled`, `close` and a stream's `pending`, in single stores or in rooms.
 * Clocks step both ways, journals are damaged, and the server refuses some writes for good.
 *
 * 1. A call confirms only what the server holds at that instant.
 * 2. A call that still waits at the end has a named obstacle.
 *
 * Each write has its own name, so no write replaces another. Audits are off, because they would hide faults.
 */
import { createStore, type Duplex, type Store } from '../../index.js'
import type { Journal } from '../../lib/protocol/persistence/journal.js'
import { createRooms } from '../../addons/entries/rooms.js'
import { Chance } from '../../addons/sim/chance.js'
import { Shelf } from '../../addons/sim/journal.js'
import { hour, minute, second, WorldTime } from '../promises/world/time.js'
import { Process } from '../addons/rooms/world/process.js'
import { Wire } from '../addons/rooms/world/wire.js'

export type Sort = 'stores' | 'rooms'

/** One start of a host. `isInSync` asks the latest stream of its rooms. */
type Life = {
  store: Store
  process: Process
  createStream(): Duplex<unknown, unknown>
  isInSync?(): boolean
  close(): Promise<void>
}

const offsets = [0, 0, 0, 5 * minute, -5 * minute, hour, -hour, 48 * hour, -48 * hour]
const bodyBytesMax = 200

/** A machine with a clock and a disk. */
class Machine {
  aheadMs = 0
  life = null as unknown as Life
  wire: Wire | null = null
  /** The lasting names that it has written. */
  readonly written: string[] = []
  /** The journal of its store, or of its room. */
  readonly shelf: Shelf
  /** The index of its rooms. */
  readonly index: Shelf
  #isDamaged = false

  constructor(readonly name: string, private readonly history: History) {
    this.shelf = new Shelf(history.chance, { durable: 'sync' })
    this.index = new Shelf(history.chance, { durable: 'sync' })
  }

  /** Loses some cells at the next start, which notices that. */
  damage(): void {
    this.shelf.lose((key) => key.startsWith('c') && this.history.chance.odds(0.1))
    this.#isDamaged = true
  }

  async start(): Promise<void> {
    const { time, sort } = this.history
    const process = new Process(time.clock)
    const isServer = this.name === 'server'
    const host = {
      host: this.name,
      time: process,
      now: () => time.date() + this.aheadMs,
      random: () => this.history.chance.next()
    }
    const options = { audit: false, ...isServer ? { limits: { bodyBytesMax } } : { expect: ['server'] } }
    if (sort === 'stores') {
      const store = createStore({ ...host, ...options, journal: this.#open(process) }).on('clock', () => {})
      this.life = { store, process, createStream: () => store.createStream(), close: () => store.close() }
      return
    }
    const journal = {
      open: async (name: string) => (name === 'room' ? this.#open(process) : this.index.open(process)),
      remove: async () => {}
    }
    const rooms = await time.wait(createRooms({ ...host, journal, options: () => options }))
    for (const event of ['clock', 'stalled', 'refused', 'error'] as const) rooms.on(event, () => {})
    const createStream = (): Duplex<unknown, unknown> => {
      const stream = rooms.createStream(isServer ? { allow: true } : { want: true })
      this.life.isInSync = () => stream.isSynced && stream.pending().length === 0
      return stream
    }
    this.life = { store: await time.wait(rooms.open('room')), process, createStream, close: () => rooms.close() }
  }

  #open(process: Process): Journal {
    const damage = this.#isDamaged && { damaged: true, doubt: 'a record is damaged' }
    this.#isDamaged = false
    return Object.assign(this.shelf.open(process), damage)
  }
}

class History {
  readonly time = new WorldTime()
  readonly chance: Chance
  readonly faults: string[] = []
  readonly #server: Machine
  readonly #devices: Machine[]
  #count = 0

  constructor(seed: number, readonly sort: Sort) {
    this.chance = new Chance(seed)
    this.#server = new Machine('server', this)
    this.#devices = [new Machine('ann', this), new Machine('bob', this)]
  }

  async play(): Promise<void> {
    // `WorldTime` waits for promises only if it is called from one.
    await Promise.resolve()
    const machines = [this.#server, ...this.#devices]
    for (const machine of machines) await machine.start()
    for (let i = 0; i < 30; i += 1) {
      await this.#step(this.chance.pick(this.#devices))
      await this.time.run(this.chance.pick([0, 15, 40, second, 5 * second]))
      for (const device of this.#devices) if (device.life.isInSync?.() === true) this.#checkOf(device, 'pending')()
    }
    if (this.chance.odds(0.5)) { for (const machine of machines) machine.aheadMs = 0 }
    for (let i = 0; i < 6; i += 1) {
      for (const device of this.#devices) this.#connect(device)
      await this.time.run(20 * second)
    }
    for (const device of this.#devices) await this.#checkEnd(device)
  }

  async #step(device: Machine): Promise<void> {
    const { chance } = this
    const steps: (() => void | Promise<void>)[] = [
      () => this.#write(device, chance.pick([1, 1, 40])),
      () => this.#write(device, 1, chance.odds(0.3)),
      () => this.#writeExpiring(device),
      () => this.#connect(device),
      () => this.#connect(device),
      () => device.wire?.cut(),
      () => void this.#confirm(device, 'settled', device.life.store.settled()),
      () => void (chance.pick([device, device, this.#server]).aheadMs = chance.pick(offsets)),
      () => this.#restart(device),
      () => this.#sleep()
    ]
    await chance.pick(steps)()
  }

  /** Writes each register twice. The first write leaves a gap in the seqs. */
  #write(device: Machine, count: number, isTooLarge = false): void {
    for (let i = 0; i < count; i += 1) {
      const name = `note${this.#count += 1}`
      for (const value of ['draft', isTooLarge ? 'x'.repeat(bodyBytesMax) : 'final'])
        device.life.store.register(name).write(value)
      device.written.push(name)
    }
  }

  #writeExpiring({ life: { store } }: Machine): void {
    store.counter(`brief${this.#count += 1}`).increment(1, { expire: store.now() + minute })
  }

  #connect(device: Machine): void {
    if (device.wire?.isUp === true) return
    const endOf = ({ name, life }: Machine) => ({ name, process: life.process, stream: life.createStream() })
    device.wire?.cut()
    device.wire = new Wire(this.time.clock, endOf(device), endOf(this.#server), {})
  }

  /** Lets enough time pass for a fast clock to drop names. */
  async #sleep(): Promise<void> {
    for (const { wire } of this.#devices) wire?.cut()
    await this.time.run(3 * minute)
  }

  async #restart(device: Machine): Promise<void> {
    const { chance } = this
    if (chance.odds(0.5)) await this.#close(device)
    device.life.process.kill()
    device.wire?.cut()
    for (const shelf of [device.shelf, device.index]) shelf.crash()
    if (chance.odds(0.4)) device.damage()
    if (chance.odds(0.5)) device.aheadMs = chance.pick(offsets)
    await device.start()
  }

  /** A single store confirms by closing without `undelivered`. */
  async #close(device: Machine): Promise<void> {
    const { store } = device.life
    const check = this.#checkOf(device, 'close')
    let isConfirmed = this.sort === 'stores'
    store.on('undelivered', () => isConfirmed = false)
    await this.time.wait(device.life.close(), 2 * minute)
    if (isConfirmed) check()
  }

  /** Returns a check that the server holds the device's writes, as far as the device has them now. */
  #checkOf({ name, written, life: { store } }: Machine, call: string): () => void {
    const names = written.filter((one) => store.register(one).value !== undefined)
    const values = names.map((one) => store.register(one).value)
    return () => {
      const lacking = names.filter((one, i) => this.#server.life.store.register(one).value !== values[i])
      if (lacking.length > 0) this.faults.push(`${call} of ${name} confirms ${lacking[0]}, which the server lacks`)
    }
  }

  #confirm(device: Machine, call: string, promise: Promise<unknown>): Promise<void> {
    return promise.then(this.#checkOf(device, call), () => {})
  }

  async #checkEnd(device: Machine): Promise<void> {
    const { store } = device.life
    this.#connect(device)
    if (await this.time.isSettledIn(30 * second, this.#confirm(device, 'settled', store.settled()))) return
    if (store.peers().some(({ obstacle }) => obstacle !== undefined) || device.wire?.isUp !== true) return
    this.faults.push(`settled of ${device.name} hangs without an obstacle`)
  }
}

/** Returns the faults of one history. */
export async function confirmationHistory(seed: number, sort: Sort): Promise<string[]> {
  const history = new History(seed, sort)
  await history.play()
  return history.faults
}
