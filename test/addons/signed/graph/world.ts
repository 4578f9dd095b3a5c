/**
 * Devices with follow graphs and journals, in virtual time, and slow links between them.
 */
import { createHash } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import { createStore, type Store, type StoreOptions } from '../../../../index.js'
import type { Time } from '../../../../lib/base/time.js'
import { records } from '../../../../addons/entries/records.js'
import type { Cryptography } from '../../../../lib/protocol/signed/cryptography.js'
import { Follows } from '../../../../lib/protocol/signed/follows.js'
import { followGraph, identityOf, type FollowGraph, type FollowGraphOptions } from '../../../../addons/entries/signed.js'
import type { FollowWarning, Identity } from '../../../../addons/entries/signed.js'
import { nodeCryptography } from '../../../../addons/signed/node-crypto.js'
import { Signed } from '../../../../addons/signed/signed.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { Clock } from '../../../support/clock.js'
import { net, type Person } from '../hosts.js'

/** With `follow`, a device has that list and no graph. */
export type DeviceOptions = Partial<Omit<StoreOptions, 'host'>> & { graph?: FollowGraphOptions; follow?: Person[] | 'all' }

/** After `frames` frames with changes, nothing more passes. */
export type LinkOptions = { lagMs?: number; frames?: number }

/** An identity without a key. */
export function madeUp(name: number | string): Identity {
  return identityOf(createHash('sha256').update(String(name)).digest())
}

export class Device {
  readonly shelf: Shelf
  readonly warnings: FollowWarning[] = []
  graph!: FollowGraph
  me!: Signed
  store!: Store
  #process = { isRunning: true }

  constructor(
    private readonly world: World,
    readonly person: Person,
    private readonly name: string,
    public options: DeviceOptions
  ) {
    this.shelf = new Shelf(world.chance)
    this.#start()
  }

  get id(): Identity {
    return this.person.id
  }

  /** The own friends, as an application without a graph writes them. */
  get friends(): ReturnType<Store['set']> {
    return this.store.set(`${this.id}/friends`)
  }

  post(count = 1, text = 'x'): void {
    for (let i = 0; i < count; i++) records(this.store, 'post/').insert({ text })
  }

  /** The names of the stored posts, also those that no list shows. */
  held(of = ''): string[] {
    return this.store.names(of).map(({ name }) => name).filter((name) => name.includes('/post/'))
  }

  /** How many posts of a person the feed shows. */
  shown({ id }: Person): number {
    return records(this.store, 'post/').value.filter(({ $by }) => $by === id).length
  }

  /** Kills the process, and starts another. */
  restart(options = this.options, meanwhile = (): void => {}): void {
    this.#process.isRunning = false
    this.shelf.crash()
    meanwhile()
    this.#process = { isRunning: true }
    this.options = options
    this.#start()
  }

  #start(): void {
    const { world: { clock, chance }, person: { id, secret }, options: { graph = { hops: 2 }, follow, ...more } } = this
    const process = this.#process
    const time: Time = {
      now: () => clock.now(),
      soon: (run) => clock.soon(() => process.isRunning && run()),
      after: (ms, run) => clock.after(ms, () => process.isRunning && run())
    }
    const cryptography = nodeCryptography(secret.export({ format: 'der', type: 'pkcs8' })) as Cryptography
    const follows = new Follows(follow === 'all')
    for (const one of [this.person, ...typeof follow === 'object' ? follow : []]) follows.set(one.id, true)
    this.graph = followGraph({ onWarning: (warning) => this.warnings.push(warning), ...graph })
    // `signed()` would need promises.
    this.me = follow === undefined
      ? this.graph.signedFor(id, cryptography, this.name)
      : new Signed(id, cryptography, follows, this.name)
    const journal = this.shelf.open(time)
    this.store = createStore({ time, now: clock.date, random: () => chance.next(), journal, ...more, signed: this.me, net })
    this.store.on('filling', () => {})
  }
}

export class World {
  readonly clock = new Clock()
  readonly chance: Chance
  #devices = 0

  constructor(seed = 1) {
    this.chance = new Chance(seed)
  }

  device(person: Person, options: DeviceOptions = {}): Device {
    this.#devices += 1
    return new Device(this, person, `d${this.#devices}`, options)
  }

  /** Lets time pass until a promise has settled. */
  async finish<Result>(promise: Promise<Result>): Promise<Result> {
    const settled = Promise.allSettled([promise]).then(() => true)
    while (!await Promise.race([settled, setImmediate(false)])) this.clock.run(1)
    return promise
  }

  /** Connects two devices. Returns a function that cuts the link, and loses the frames on their way. */
  link(a: Device, b: Device, { lagMs = 1, frames = Infinity }: LinkOptions = {}): () => void {
    const ends = [a.store.createStream(), b.store.createStream()] as const
    const carry = (from: typeof ends[number], to: typeof ends[number]): void => {
      const arrived: unknown[] = []
      let reading: ((end: null, frame: unknown) => void) | null = null
      const pass = (): void => {
        const done = reading
        if (done === null || arrived.length === 0) return
        reading = null
        done(null, arrived.shift())
      }
      const take = (frame: unknown): void => {
        if (frames <= 0) return
        if (Array.isArray(frame) && frame.some((message) => 'c' in message)) frames -= 1
        arrived.push(frame)
        pass()
      }
      const read = (): void =>
        from.source(null, (end, frame) => {
          if (end) return
          const copy: unknown = JSON.parse(JSON.stringify(frame))
          this.clock.after(lagMs, () => take(copy))
          this.clock.after(1, read)
        })
      to.sink((abort, done) => {
        if (abort) return done(abort)
        reading = done
        pass()
      })
      read()
    }
    carry(ends[0], ends[1])
    carry(ends[1], ends[0])
    return () => {
      frames = 0
      for (const end of ends) end.source(true, () => {})
    }
  }

  /** Connects two devices for some time. The default is too short for the digest comparison to repair anything. */
  meet(a: Device, b: Device, { ms = 1_000, ...options }: LinkOptions & { ms?: number } = {}): void {
    const cut = this.link(a, b, options)
    this.clock.run(ms)
    cut()
    this.clock.run(100)
  }
}
