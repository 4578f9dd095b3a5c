/**
 * Plays one random history of honest hosts whose misfortunes last: rights, full stores, wrong clocks,
 * and gaps that no claim closes. The hosts need not agree in the end, but they must come to rest.
 */
import { isGossipError } from '../../lib/base/errors.js'
import { Network, type SimHost } from '../../addons/entries/sim.js'
import type { Chance } from '../../addons/sim/chance.js'
import type { HostOptions } from '../../addons/sim/host.js'
import { idleFaults } from './idle.js'
import { exportedLines, importLines } from './importers.js'

const minute = 60_000

const misfortunes: Record<string, HostOptions> = {
  'refuses all writes': { authorize: () => ({ write: false }) },
  'refuses some writes': { authorize: () => ({ server: true, write: ({ name }) => !/[37]$/.test(name) }) },
  'refuses relayed writes': { authorize: () => ({ relay: false, sets: true, expire: true, delete: true }) },
  'hides some names': { authorize: () => ({ server: true, read: ({ name }) => !/[258]$/.test(name) }) },
  'is full': { limits: { cellsMax: 100 } },
  'has small quotas': { limits: { authorBytesMax: 30_000 } },
  'knows few authors': { limits: { authorsMax: 2 } },
  'has small sets': { limits: { elementsMax: 8 } },
  'takes only small values': { limits: { bodyBytesMax: 300 } },
  'keeps few ranges': { limits: { rangesMax: 4 } },
  'pings seldom': { limits: { pingMs: 8_000 } },
  'is ahead': { aheadMs: 1_440 * minute },
  'is behind': { aheadMs: -20 * minute }
}

class Misfortunes {
  readonly #network: Network
  readonly #chance: Chance
  readonly #steps: string[] = []
  #serial = 0

  constructor(seed: number) {
    this.#network = new Network({ seed, links: { latencyMs: { mean: 20 }, redialMs: 1_000 } })
    this.#chance = this.#network.chance
  }

  run(): string[] {
    const [network, chance] = [this.#network, this.#chance]
    const audit = chance.odds(0.75)
    const retired = this.#exportOfRetiredHost()
    for (let i = chance.whole(2, 4); i > 0; i -= 1) this.#add(audit, retired)
    const hosts = network.running
    for (const [i, host] of hosts.entries()) {
      const partner = i === 0 ? null : chance.pick(hosts.slice(0, i))
      for (const other of hosts.slice(0, i)) if (other === partner || chance.odds(0.3)) network.link(other.name, host.name)
    }
    for (let i = 0; i < 100; i += 1) {
      this.#write(chance.pick(hosts))
      if (chance.odds(0.02)) this.#restore(chance.pick(hosts))
      network.run(100)
    }
    network.run(15_000)
    // A new session begins with all ranges, also the forgotten ones.
    if (chance.odds(0.6)) { for (const link of network.links) link.lose() }
    network.run(30_000)
    const faults = idleFaults(network)
    return faults.length === 0 ? [] : [...faults, `after ${this.#steps.join(', ')}`]
  }

  /** The export has a gap for each change that its writer has overwritten. */
  #exportOfRetiredHost(): string[] {
    const retired = this.#network.add('retired')
    for (let i = 0; i < 300; i += 1) this.#write(retired)
    const lines = exportedLines(retired)
    retired.crash()
    return lines
  }

  #add(audit: boolean, retired: readonly string[]): void {
    const [network, chance] = [this.#network, this.#chance]
    const misfortune = chance.odds(0.5) ? chance.pick(Object.keys(misfortunes)) : 'is well'
    const host = network.add(`h${network.hosts.length}`, { audit, journal: {}, ...misfortunes[misfortune] })
    const isImporting = chance.odds(0.5)
    if (isImporting) importLines(host, retired)
    for (let i = chance.pick([10, 100]); i > 0; i -= 1) this.#write(host)
    this.#steps.push(`${host.name} ${misfortune}${isImporting ? ' and imports' : ''}`)
  }

  /** The host loses its latest writes to a backup, which it may not notice. */
  #restore(host: SimHost): void {
    const backup = host.shelf?.copy() ?? new Map<string, string>()
    for (let i = 0; i < 5; i += 1) this.#write(host)
    this.#network.run(1_000)
    this.#network.crash(host.name)
    host.shelf?.putBack(backup, this.#chance.odds(0.5))
    this.#network.restart(host.name)
    this.#steps.push(`${host.name} is restored`)
  }

  #write({ store, bus, name, now }: SimHost): void {
    const chance = this.#chance
    const serial = this.#serial += 1
    const text = 'x'.repeat(chance.odds(0.1) ? 500 : 20)
    const fresh = (): unknown => store.register(`fresh${serial}`).write(text)
    const hot = (): unknown => store.register(`hot/${name}`).write(serial)
    const others = [
      () => store.delete({ kind: 'register', name: `fresh${chance.whole(1, serial)}` }),
      () => store.set('set').add(`element${chance.whole(0, 40)}`),
      () => store.set('set').delete(`element${chance.whole(0, 40)}`),
      () => store.counter(`counter${chance.whole(0, 8)}`).increment(),
      () => store.register(`brief${serial}`).write(text, { expire: now + chance.pick([400, 30_000, 600 * minute]) }),
      () => bus.emit('said', text)
    ]
    try {
      chance.pick([fresh, fresh, hot, hot, chance.pick(others), chance.pick(others)])()
    } catch (error) {
      // A host may refuse its own writes too, for example if it is full.
      if (!isGossipError(error)) throw error
    }
  }
}

/** Returns what the hosts of one history keep doing although nobody writes. */
export function misfortuneHistory(seed: number): string[] {
  return new Misfortunes(seed).run()
}
