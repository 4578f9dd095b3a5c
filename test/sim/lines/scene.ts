/**
 * Plays a first sync over a simulated line, and measures it against what the line needs.
 */
import { Chance } from '../../../addons/sim/chance.js'
import { seedCrypto } from '../../addons/groups/world/crypto.js'
import { second, WorldTime } from '../../promises/world/time.js'
import { headerBytes, Line, packetBytes } from './line.js'
import type { Device, End, Setup } from './setups.js'

export type Scene = {
  kbit: number
  /** How many values are written, and their size. Default: 400 of 250 bytes, which makes 110 kB. */
  notes?: number
  size?: number
  /** Whether each value has overwritten another, which leaves a gap in the seqs. Default: false. */
  isEdited?: boolean
  /** How many devices share the line. Default: one. */
  devices?: number
  /** Whether the device has the values. Default: the server has them. */
  isUpload?: boolean
  /** The time between two resets of all connections. Default: no resets. */
  cutMs?: number
  /** The option of all stores. Default: false. */
  newestFirst?: boolean
}

/** Conditions are checked at this interval. */
const stepMs = 250

/** A server and its devices, which have begun to dial. */
export class Play {
  readonly #startedAt: number
  /** For each receiver: up to which note it has all. */
  readonly #counts = new Map<End, number>()
  #cancelCut = (): void => {}

  constructor(
    private readonly setup: Setup,
    private readonly scene: Required<Scene>,
    readonly time: WorldTime,
    readonly line: Line,
    readonly server: End,
    readonly devices: Device[]
  ) {
    this.#startedAt = time.clock.now()
    for (const device of devices) device.dial()
    this.cutEvery(scene.cutMs)
  }

  get elapsedMs(): number {
    return this.time.clock.now() - this.#startedAt
  }

  /** The bytes that the line must carry at least, with the headers of packets. */
  get neededBytes(): number {
    const { notes, size, devices } = this.scene
    return devices * notes * this.setup.bytesOf(size) * (1 + headerBytes / packetBytes)
  }

  get neededMs(): number {
    return 8 * this.neededBytes / this.scene.kbit
  }

  /** The bytes that the line has carried towards the receivers. */
  get bytes(): number {
    return (this.scene.isUpload ? this.line.up : this.line.down).bytes
  }

  /** The notes that the slowest receiver has, counted from the first one. */
  get arrived(): number {
    const { notes, isUpload } = this.scene
    for (const end of isUpload ? [this.server] : this.devices) {
      let count = this.#counts.get(end) ?? 0
      while (count < notes && end.has(`note/${count}`)) count += 1
      this.#counts.set(end, count)
    }
    return Math.min(...this.#counts.values())
  }

  get isDone(): boolean {
    return this.arrived === this.scene.notes
  }

  /** The errors that the devices show now. */
  get errors(): Error[] {
    return this.devices.flatMap((device) => device.error?.() ?? [])
  }

  /** `Infinity` ends the cuts. */
  cutEvery(ms: number): void {
    this.#cancelCut()
    if (ms === Infinity) return
    this.#cancelCut = this.time.clock.after(ms, () => {
      this.line.cut()
      this.cutEvery(ms)
    })
  }

  /** Advances time until a condition holds, but by `msMax` at most. Returns whether it holds. */
  async until(holds: () => boolean, msMax: number): Promise<boolean> {
    for (const endAt = this.elapsedMs + msMax; !holds(); await this.time.run(stepMs)) if (this.elapsedMs >= endAt) return false
    return true
  }
}

/** Puts the timers of WebSockets, the jitter of pages and WebCrypto under the test's control. Returns the undo. */
function replaceGlobals({ clock }: WorldTime, chance: Chance): () => void {
  const [{ setTimeout, clearTimeout }, { random }] = [globalThis, Math]
  const restoreCrypto = seedCrypto(chance)
  Object.assign(globalThis, {
    setTimeout: (run: () => void, ms: number) => clock.after(ms, run),
    clearTimeout: (timer: unknown) => (typeof timer === 'function' ? timer() : clearTimeout(timer as undefined))
  })
  Math.random = () => chance.next()
  return () => {
    Object.assign(globalThis, { setTimeout, clearTimeout })
    Math.random = random
    restoreCrypto()
  }
}

/** Sets a scene up, and resolves with the result of `watch`, which advances the time. */
export async function play<Result>(setup: Setup, given: Scene, watch: (play: Play) => Promise<Result>): Promise<Result> {
  const scene = {
    notes: 400,
    size: 250,
    isEdited: false,
    devices: 1,
    isUpload: false,
    cutMs: Infinity,
    newestFirst: false,
    ...given
  }
  const [time, chance] = [new WorldTime(), new Chance(1)]
  const line = new Line(time.clock, scene.kbit)
  const limits = scene.size > 16_000 ? { bodyBytesMax: scene.size + 100 } : {}
  // `WorldTime` waits for promises only if it is called from one.
  await Promise.resolve()
  const restore = replaceGlobals(time, chance)
  try {
    const { isUpload, newestFirst } = scene
    const ends = await time.wait(
      Promise.resolve(setup.start({ time, line, random: () => chance.next(), limits, isUpload, newestFirst }))
    )
    const devices = await time.wait(Promise.all(Array.from({ length: scene.devices }, async (_, i) => ends.device(`device${i}`))))
    const writer = isUpload ? devices[0] as Device : ends.server
    for (let i = 0; i < scene.notes; i += 1) {
      if (scene.isEdited) writer.write(`note/${i}`, 'draft')
      writer.write(`note/${i}`, 'x'.repeat(scene.size))
    }
    await time.run(2 * second)
    return await watch(new Play(setup, scene, time, line, ends.server, devices))
  } finally {
    restore()
  }
}
