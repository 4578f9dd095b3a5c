/**
 * Plays one random history of expiring counters and registers, and of a window that subtracts, at hosts whose clocks differ.
 *
 * In each round, hosts first write at any time, while links are cut and hosts restart. After that they must agree on values and cells. Then they take turns,
 * and must behave like one Redis. At the end, no host may hold anything.
 */
import { replicaOf } from '../../addons/sim/checks/check.js'
import { Network, type SimHost } from '../../addons/entries/sim.js'
import { expiringCounter, expiringRegister, slidingWindow } from '../../addons/entries/kinds.js'
import type { ExpiringCounter, ExpiringRegister, SlidingWindow } from '../../addons/entries/kinds.js'
import { codeOf } from '../support/thrown.js'

export type ExpiringOptions = {
  /** With audits, cuts may outlast the entries. Without, they are shorter than `skewMsMax`. */
  audit: boolean
}

/** The most by which clocks differ. */
const skewMs = 100
const limits = {
  skewMsMax: 1_500,
  graceMs: 2_000,
  pingMs: 400,
  timeoutMs: 4_000,
  helloMs: 2_000,
  haveMs: 20,
  roundMs: 150,
  askMs: 200
}
const ttls = [1, 50, 400, 1_500, 4_000, 12_000]

/** What one Redis would hold of a key. The end is the true time, which hosts miss by up to `skewMs`. */
type Key = { value: number | undefined; endsAt: number }

class Expirings {
  readonly faults: string[] = []
  private readonly network: Network
  /** The hosts that know the kinds. The others only forward them. */
  private readonly users: SimHost[] = []
  private written = 0

  constructor(seed: number, private readonly audit: boolean) {
    this.network = new Network({ seed, links: { latencyMs: 5, redialMs: 30 } })
    const { network, network: { chance } } = this
    for (let i = 0, count = chance.whole(2, 5); i < count; i += 1) {
      const isRelay = i === 2 && !audit && chance.odds(0.5)
      const journal = chance.odds(0.5) ? { writeMs: 2 } : undefined
      const kinds = isRelay ? [] : [expiringCounter, expiringRegister, slidingWindow]
      const host = network.add(`h${i}`, { limits, kinds, journal, audit, aheadMs: chance.whole(0, skewMs) })
      if (!isRelay) this.users.push(host)
      if (i > 0) network.link(`h${chance.whole(0, i - 1)}`, host.name)
    }
    if (chance.odds(0.5)) network.link('h0', `h${network.hosts.length - 1}`)
  }

  run(): string[] {
    const { network, faults } = this
    for (let round = network.chance.whole(2, 4); round > 0 && faults.length === 0; round -= 1) {
      this.trouble()
      this.agree()
      if (network.chance.odds(0.5)) this.takeTurns()
      network.run(network.chance.pick([0, 1_500, 3_000]))
    }
    for (const link of network.links) link.cut()
    network.run(Math.max(...ttls) + 2 * (limits.graceMs + limits.skewMsMax) + 1_000)
    for (const { name, store, errors } of network.hosts) {
      if (store.statistics().bytes > 0) faults.push(`${name} still holds ${store.statistics().bytes} bytes`)
      faults.push(...errors.filter((error) => codeOf(error) !== 'ERR_RESET').map(String))
    }
    return faults
  }

  private trouble(): void {
    const { network, network: { chance } } = this
    const until = network.clock.now() + chance.whole(0, this.audit ? 8_000 : 900)
    while (network.clock.now() < until) {
      const roll = chance.next()
      if (roll < 0.15) chance.pick(network.links).cut()
      else if (roll < 0.2) chance.pick(network.links).heal()
      else if (roll < 0.27) network.restart(chance.pick(network.hosts).name)
      else this.write(chance.pick(this.users))
      network.run(Math.min(until - network.clock.now(), chance.pick([0, 1, 10, 100, this.audit ? 1_000 : 30])))
    }
    network.heal()
    network.run(400)
  }

  /** Writes something, which the host must read back at once. */
  private write(host: SimHost): void {
    const { chance } = this.network
    const [counter, register, ttlMs] = [counterOf(host), registerOf(host), chance.pick(ttls)]
    const roll = chance.next()
    if (roll < 0.45) this.expect(`${host.name} counts`, counter.value + 3, counter.increment(3, { ttlMs }).value)
    else if (roll < 0.55) this.expect(`${host.name} clears its counter`, 0, counter.clear().value)
    else if (roll < 0.9) this.expect(`${host.name} writes`, this.written += 1, register.write(this.written, { ttlMs }).value)
    else this.expect(`${host.name} clears its register`, undefined, register.clear().value)
    if (chance.odds(0.3)) windowOf(host)[chance.pick(['add', 'subtract'] as const)](chance.whole(1, 3))
  }

  /** Waits until changes have spread, and all clocks have passed an end that one has passed. An audit takes longer. */
  private agree(): void {
    const views = (): Set<string> => new Set(this.users.map(viewOf))
    const before = [...views()].join(' / ')
    if (!this.network.until(() => views().size === 1, this.audit ? 3_000 : 1_000)) this.faults.push(`hosts differ: ${before}`)
  }

  private takeTurns(): void {
    const { network, network: { chance, clock } } = this
    const first = chance.pick(this.users)
    counterOf(first).increment(1, { ttlMs: 10_000 })
    registerOf(first).write(0, { ttlMs: 1 })
    // A period that began by a faster clock may be in transit.
    network.run(2 * skewMs)
    counterOf(first).clear()
    const [counter, register]: [Key, Key] = [{ value: 0, endsAt: 0 }, { value: undefined, endsAt: 0 }]
    for (let i = chance.whole(3, 12); i > 0; i -= 1) {
      network.run(skewMs + chance.pick([0, 0, 500, 2_000]))
      this.agree()
      while ([counter, register].some(({ endsAt }) => Math.abs(clock.now() - endsAt) <= 2 * skewMs)) network.run(skewMs)
      if (clock.now() > counter.endsAt) counter.value = 0
      if (clock.now() > register.endsAt) register.value = undefined
      for (const host of this.users) {
        this.expect(`${host.name} reads its counter`, counter.value, counterOf(host).value)
        this.expect(`${host.name} reads its register`, register.value, registerOf(host).value)
        const cells = host.store.explain('name').map((one) => one.cells.length)
        if (Math.max(...cells) > this.users.length + 1) this.faults.push(`${host.name} holds ${cells.join(' and ')} cells`)
      }
      this.turn(counter, register)
    }
  }

  private turn(counter: Key, register: Key): void {
    const { chance, clock } = this.network
    const [host, ttlMs] = [chance.pick(this.users), chance.pick([600, 1_500, 4_000])]
    if (chance.odds(0.2)) {
      counterOf(host).clear()
      registerOf(host).clear()
      for (const key of [counter, register]) key.endsAt = 0
      return
    }
    for (const one of chance.odds(0.5) ? this.users : [host]) {
      if (counter.value === 0) counter.endsAt = clock.now() + ttlMs
      counter.value = (counter.value ?? 0) + 1
      counterOf(one).increment(1, { ttlMs })
    }
    Object.assign(register, { value: this.written += 1, endsAt: clock.now() + ttlMs })
    registerOf(host).write(this.written, { ttlMs })
  }

  private expect(what: string, expected: unknown, actual: unknown): void {
    if (actual !== expected)
      this.faults.push(`at ${this.network.clock.now()} ${what}: ${String(actual)}, not ${String(expected)}`)
  }
}

function counterOf({ store }: SimHost): ExpiringCounter {
  return store.use(expiringCounter, 'name')
}

function registerOf({ store }: SimHost): ExpiringRegister {
  return store.use(expiringRegister, 'name')
}

function windowOf({ store }: SimHost): SlidingWindow {
  return store.use(slidingWindow, 'window', { spanMs: 6_000 })
}

/** The values of a host, and the cells of its names that have not expired. */
function viewOf(host: SimHost): string {
  const { log, lifetimes } = replicaOf(host.store)
  const live = [...log.names].filter((name) => lifetimes.phase(name) === 'live')
  const cells = live.flatMap((name) => name.cells().map(({ author, seq }) => `${name.kind} ${author.id}:${seq}`))
  return JSON.stringify([
    counterOf(host).value,
    counterOf(host).expire,
    registerOf(host).value,
    windowOf(host).value,
    cells.sort()
  ])
}

export function expiringHistory(seed: number, { audit }: ExpiringOptions): string[] {
  return new Expirings(seed, audit).run()
}
