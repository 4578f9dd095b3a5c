/**
 * Runs a host with a simulated journal, and its peer, in virtual time.
 */
import { setImmediate } from 'node:timers/promises'
import { link, type Store, type StoreOptions } from '../../../../index.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { VirtualClock } from '../../../../addons/sim/clock.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { storeAt } from '../../../support/stores.js'

/** A host with a journal, and its peer without one. */
export class Pair {
  readonly clock = new VirtualClock()
  readonly shelf = new Shelf(new Chance(1), { writeMs: 0.01 })
  readonly peer = storeAt(this.clock, 'peer')
  readonly chance = new Chance(2)

  start(options: Partial<StoreOptions> = {}): Store {
    const { clock, shelf, chance } = this
    shelf.crash()
    return storeAt(clock, 'host', { journal: shelf.open(clock), random: () => chance.next(), ...options })
  }

  /** Starts the host, counts, and stops it. Returns its count. */
  run(amount: number, meets: boolean, options: Partial<StoreOptions> = {}): number {
    const host = this.start(options)
    if (amount > 0) host.counter('n').increment(amount)
    if (meets) link(host, this.peer)
    this.clock.run(300)
    void host.close()
    this.clock.run(300)
    return host.counter('n').value
  }

  /** Exports a store, while the virtual time passes. */
  async export(store: Store): Promise<string> {
    let text = ''
    const write = (piece: string, done: () => void): void => {
      text += piece
      done()
    }
    const exported = store.exportTo({ write, end: (done) => done() })
    while (await Promise.race([exported, setImmediate()]) === undefined) this.clock.run(1)
    return text
  }
}
