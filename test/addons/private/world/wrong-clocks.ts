/**
 * Plays random writes and deletions of registers, by devices whose clocks are wrong, jump, and are corrected.
 */
import type { Store } from '../../../../index.js'
import { hour, minute, second, type Host, type World } from '../../rooms/world.js'

const year = 365 * 24 * hour
const errors = [2 * minute, hour, year, 50 * year]
export const slowClocks = [0, 0, ...errors.map((ms) => -ms)]
export const allClocks = [0, 0, ...slowClocks, ...errors, 500 * year]

export type Setting = {
  world: World
  room: string
  server: Host
  devices: Host[]
  /** How far a clock may be ahead. */
  offsets: readonly number[]
  /** Begins each name. */
  prefix?: string
}

/** Plays one history for each seed, and returns the first faults. */
export async function clockFaults(seeds: readonly number[], settingOf: (seed: number) => Promise<Setting>): Promise<string[]> {
  const faults: string[] = []
  for (const seed of seeds) {
    const history = new ClockHistory(await settingOf(seed))
    await history.play()
    await history.check()
    faults.push(...history.faults.map((fault) => `seed ${seed}: ${fault}`))
  }
  return faults.slice(0, 10)
}

class ClockHistory {
  readonly faults: string[] = []
  readonly #names: string[]
  /** The values that a device has read, and then replaced. */
  readonly #replaced = new Set<unknown>()
  /** Only right clocks write this name, so the last write must win. */
  readonly #timedName: string
  #lastTimed: number | undefined

  constructor(private readonly setting: Setting) {
    const { prefix = '' } = setting
    this.#names = [`${prefix}a`, `${prefix}b`]
    this.#timedName = `${prefix}timed`
  }

  async play(): Promise<void> {
    const { world, world: { chance }, room, server, devices, offsets } = this.setting
    for (const { options } of devices) options.aheadMs = chance.pick(offsets)
    for (let step = 0; step < 60; step += 1) {
      const device = chance.pick(devices)
      if (chance.odds(0.1)) device.options.aheadMs = chance.pick(offsets)
      if (chance.odds(0.05)) await device.start()
      await device.use((store) => this.#write(store, step, device.options.aheadMs === 0), room)
      const wire = world.wires.find(({ client }) => client.name === device.name)
      if (wire === undefined && chance.odds(0.6)) world.connect(device, server)
      else if (chance.odds(0.2)) wire?.cut()
      await world.run(chance.pick([100, 300, 1_500]))
    }
    world.cut()
    if (chance.odds(0.5)) { for (const { options } of devices) options.aheadMs = 0 }
  }

  async check(): Promise<void> {
    const { world, room, server, devices } = this.setting
    const stores = await world.wait(Promise.all(devices.map(({ rooms }) => rooms.open(room))))
    for (const device of devices) world.connect(device, server)
    await world.run(20 * second)
    const valuesOf = (name: string): unknown[] => [...new Set(stores.map((store) => store.register(name).value))]
    if (valuesOf(this.#timedName).some((value) => value !== this.#lastTimed)) this.faults.push('a far-future stamp has spread')
    for (const { name, rooms } of devices) if (rooms.pending().length > 0) this.faults.push(`${name} is not in sync`)
    for (const name of this.#names) {
      if (valuesOf(name).length > 1) this.faults.push(`devices differ in ${name}`)
      if (valuesOf(name).some((value) => this.#replaced.has(value))) this.faults.push(`a replaced value of ${name} is back`)
      for (const store of stores) {
        store.register(name).write(store.host)
        await world.run(second)
        if (valuesOf(name).some((value) => value !== store.host)) this.faults.push(`${store.host} cannot overwrite ${name}`)
      }
    }
    this.faults.push(...[server, ...devices].flatMap(({ errors }) => errors.map(String)))
  }

  #write(store: Store, step: number, isClockRight: boolean): void {
    const { chance } = this.setting.world
    const name = chance.pick(this.#names)
    const register = store.register(name)
    const value = chance.odds(0.7) ? step : undefined
    if (register.value !== undefined) this.#replaced.add(register.value)
    if (value === undefined) store.delete({ kind: 'register', name })
    else register.write(value)
    if (register.value !== value) this.faults.push(`${store.host} does not read its write ${step}`)
    if (!isClockRight) return
    store.register(this.#timedName).write(step)
    this.#lastTimed = step
  }
}
