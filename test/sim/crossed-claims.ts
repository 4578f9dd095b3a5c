/**
 * Plays histories in which honest claims turn out to be false. Devices with fast clocks drop changes
 * that others still hold, and hosts that start empty are filled by several peers at once.
 *
 * 1. `settled` names only peers that hold the caller's writes at that instant.
 * 2. In the end nobody waits, and no peer lags, although nothing connects anew.
 *
 * Audits are off, because they would hide faults.
 */
import { createStore, type Store } from '../../index.js'
import { Chance } from '../../addons/sim/chance.js'
import { hour, minute, second, WorldTime } from '../promises/world/time.js'
import { Process } from '../addons/rooms/world/process.js'
import { Wire } from '../addons/rooms/world/wire.js'

const names = ['ann', 'bob', 'carl', 'dora']

class History {
  readonly faults: string[] = []
  readonly #time = new WorldTime()
  readonly #chance: Chance
  readonly #stores = new Map<string, Store>()
  readonly #aheadMs = new Map<string, number>()
  /** A minute is over for all hosts at the next restart, but only a fast clock has dropped such a write by then. */
  readonly #briefMs: number
  #wires: Wire[] = []
  #count = 0

  constructor(seed: number) {
    this.#chance = new Chance(seed)
    this.#briefMs = seed % 2 === 0 ? hour : minute
  }

  async play(): Promise<void> {
    // `WorldTime` waits for promises only if it is called from one.
    await Promise.resolve()
    for (const name of names) this.#start(name)
    for (const name of names) this.#write(name)
    await this.#refill(this.#chance.pick(names), 200)
    for (let i = 0; i < 3; i += 1) {
      for (const wire of this.#wires.splice(0)) wire.cut()
      if (i === 0) this.#aheadMs.set(this.#chance.pick(names), 2 * hour)
      await this.#time.run(2 * minute)
      const name = this.#chance.pick(names.filter((one) => !this.#aheadMs.has(one)))
      this.#start(name)
      await this.#refill(name, this.#chance.pick([0, 60]))
    }
    await this.#time.run(40 * second)
    for (const name of names) await this.#checkEnd(name)
  }

  /** Starts a host without its data, so its earlier writes are those of an earlier life. */
  #start(host: string): void {
    const { clock, date } = this.#time
    const now = (): number => date() + (this.#aheadMs.get(host) ?? 0)
    const store = createStore({ host, time: clock, now, random: () => this.#chance.next(), audit: false })
    this.#stores.set(host, store.on('clock', () => {}))
  }

  #storeOf(name: string): Store {
    return this.#stores.get(name) as Store
  }

  /** Each increment after the first leaves a gap in the seqs. */
  #write(name: string): void {
    const store = this.#storeOf(name)
    for (let i = 0; i < 6; i += 1) {
      const what = this.#chance.pick(['calls', 'calls', 'new', 'brief'])
      if (what === 'brief') store.counter(`brief/${this.#count += 1}`).increment(1, { expire: store.now() + this.#briefMs })
      else store.counter(`${name}/${what === 'new' ? this.#count += 1 : what}`).increment()
    }
  }

  /** Connects a host to all others. With `busyMs`, hosts write and wait meanwhile. */
  async #refill(name: string, busyMs: number): Promise<void> {
    const [time, chance] = [this.#time, this.#chance]
    const endOf = (one: string) => ({ name: one, process: new Process(time.clock), stream: this.#storeOf(one).createStream() })
    for (const other of names.filter((one) => one !== name)) {
      const options = { latencyMs: chance.pick([1, 10, 25]), bytesPerMs: chance.pick([10, 1_000]) }
      this.#wires.push(new Wire(time.clock, endOf(other), endOf(name), options))
      await time.run(chance.pick([0, 0, 5, 20]))
    }
    for (let ms = 0; ms < busyMs; ms += 20) {
      const one = chance.pick(names)
      if (chance.odds(0.5)) this.#write(one)
      void this.#confirm(one)
      if (chance.odds(0.5)) this.#storeOf(one).counter(`${one}/calls`).increment()
      await time.run(20)
    }
    await time.run(2 * second)
  }

  /** Waits for some peers, and checks that they have counted what this host had. */
  async #confirm(name: string, peers = 1): Promise<void> {
    const store = this.#storeOf(name)
    const counts = store.names(`${name}/`).map((one) => [one.name, store.counter(one.name).value] as const)
    for (const peer of await store.settled({ peers })) {
      const lacking = counts.find(([counter, value]) => this.#storeOf(peer).counter(counter).value < value)
      if (lacking) this.faults.push(`settled of ${name} confirms ${lacking[0]}, which ${peer} lacks`)
    }
  }

  /** A host with a fast clock acknowledges no brief change of an author that it does not know. */
  async #checkEnd(name: string): Promise<void> {
    const peers = this.#storeOf(name).peers().filter(({ connected, obstacle }) => connected && obstacle === undefined)
    for (const { host, lag } of peers)
      if (lag > 0 && !this.#aheadMs.has(host)) this.faults.push(`${host} lags by ${lag} at ${name}`)
    if (peers.length > 0 && !await this.#time.isSettledIn(second, this.#confirm(name, peers.length)))
      this.faults.push(`settled of ${name} hangs`)
  }
}

/** Returns the faults of one history. */
export async function crossedClaimsHistory(seed: number): Promise<string[]> {
  const history = new History(seed)
  await history.play()
  return history.faults
}
