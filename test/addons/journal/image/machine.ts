/**
 * Runs a host with a file journal and its image on a simulated disk, in virtual time.
 */
import { format } from 'node:util'
import { limits } from '../../../../lib/base/limits.js'
import type { Time } from '../../../../lib/base/time.js'
import type { Disk } from '../../../../addons/journal/file/disk.js'
import { FileJournal } from '../../../../addons/journal/file/file.js'
import { ImageKeeper, type ImageKeeperOptions } from '../../../../addons/journal/image/keeper.js'
import type { Schedule } from '../../../../addons/journal/image/schedule.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { FaultyDisk } from '../../../sim/disk.js'
import { Clock } from '../../../support/clock.js'

export const [imageName, partName] = ['journal.image', 'journal.image.part']

/** Brings an image of any size when a test asks for it, and at no other time. */
export class AskedSchedule implements Schedule {
  onWake = (): void => {}
  #isAsked = false

  ask(): void {
    this.#isAsked = true
    this.onWake()
  }

  isDue = (): boolean => this.#isAsked
  isDueAtClose = (): boolean => this.#isAsked
  canCloseWait = (): boolean => true
  stop = (): void => {}

  rest(): void {
    this.#isAsked = false
  }
}

export function journalOn(disk: Disk, time: Time, images: ImageKeeper, boot = 'boot'): FileJournal {
  return new FileJournal(disk, { durable: 'batch', boot, limits, after: (ms, run) => time.after(ms, run), images })
}

export class Machine {
  readonly disk: FaultyDisk
  boot = 'boot'
  clock = new Clock()
  schedule = new AskedSchedule()
  /** What the option `debug` has said about images. */
  readonly said: string[] = []

  constructor(seed = 1) {
    this.disk = new FaultyDisk(new Chance(seed))
  }

  /** Opens the journal. Returns the options of a host that runs on it. */
  open(options: Partial<ImageKeeperOptions> = {}) {
    const { disk, clock } = this
    this.schedule = new AskedSchedule()
    const images = new ImageKeeper(disk, { isOn: true, build: 'this build', schedule: this.schedule, ...options })
    const debug = (...args: unknown[]): void => {
      if (String(args[2]).includes('image')) this.said.push(format(...args).replace(/^\S+ /, ''))
    }
    return { journal: journalOn(disk, clock, images, this.boot), time: clock, now: clock.date, debug }
  }

  /** The last line of `debug` about a start. */
  get lastStart(): string {
    return this.said.findLast((line) => line.startsWith('starts')) ?? ''
  }

  get isImaged(): boolean {
    return this.lastStart.startsWith('starts from an image')
  }

  /** Ends the process: its timers never ring, and its writes never end. The next one starts `pauseMs` later. */
  kill(pauseMs = 0): void {
    this.disk.crash()
    this.clock = new Clock(this.clock.now() + pauseMs)
  }

  /** Lets `ms` pass in so many steps, and finishes all writes to the disk after each. */
  async run(ms = 0, steps = 1): Promise<void> {
    for (let step = 0; step < steps; step += 1) {
      this.clock.run(ms / steps)
      await this.#finishWrites()
    }
  }

  /** Resolves with a promise's result, while time passes. */
  async finish<Result>(promise: Promise<Result>): Promise<Result> {
    let isSettled = false
    const settle = (): void => void (isSettled = true)
    promise.then(settle, settle)
    await this.run()
    for (let seconds = 0; seconds < 60; seconds += 1) {
      if (isSettled) break
      await this.run(1_000)
    }
    return promise
  }

  /** Calls `act` in each later image, after the state copy was taken and before it is encoded. */
  duringImage(act: () => void): void {
    const { disk } = this
    const open = disk.open.bind(disk)
    disk.open = (name, isFresh) => {
      const file = open(name, isFresh)
      const write = file.write.bind(file)
      if (name === partName) {
        file.write = (bytes, at) => {
          if (at === 0) act()
          return write(bytes, at)
        }
      }
      return file
    }
  }

  async writeImage(): Promise<void> {
    await this.run()
    this.schedule.ask()
    await this.run()
  }

  async #finishWrites(): Promise<void> {
    for (let calls = -1; calls !== this.#calls;) {
      calls = this.#calls
      await new Promise(setImmediate)
      this.clock.settle()
      await new Promise(setImmediate)
    }
  }

  get #calls(): number {
    return Object.values(this.disk.calls).reduce((sum, count) => sum + count)
  }
}
