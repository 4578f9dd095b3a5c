/**
 * Plays random histories of a network that is renewed several times, by the real `renew` on real files.
 *
 * The renewed network must show what the given hosts would have shown after a sync, now and as names expire.
 * Then hosts, journals and exports from before, and from a second renewal of the same journals, try to get in.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { bigint, createStore, isGossipError, link, type Store } from '../../index.js'
import { budget, distinct, expiringCounter, expiringRegister, slidingWindow } from '../../addons/entries/kinds.js'
import { renew, type Renewed } from '../../addons/entries/journal.js'
import { Chance } from '../../addons/sim/chance.js'
import { VirtualClock } from '../../addons/sim/clock.js'
import { Shelf } from '../../addons/sim/journal.js'
import { close, entriesIn, exportOf, hold, kinds, spanMs, valuesOf, type Entries } from '../addons/journal/renew/folders.js'

const hosts = ['alpha', 'beta', 'gamma']

/** Short, so that names are dropped within a history. Rare pings make virtual time cheap. */
const limits = { graceMs: 60_000, skewMsMax: 10_000, pingMs: 600_000 }

const periodMs = 120_000

type Host = { store: Store; shelf: Shelf }

export async function renewalHistory(seed: number): Promise<string[]> {
  const history = new History(seed, mkdtempSync(join(tmpdir(), 'pg-renewals-')))
  try {
    for (let round = 0; round < 2 && history.faults.length === 0; round += 1) await history.round()
    return history.faults
  } finally {
    rmSync(history.root, { recursive: true, force: true })
  }
}

class History {
  readonly faults: string[] = []
  readonly #clock = new VirtualClock()
  readonly #chance: Chance
  #generation: string | undefined
  #hosts: Host[]
  #folders = 0
  /** What was counted in `total`, and granted and spent in `money`, over all generations. */
  readonly #ledger = { total: 0, granted: 0, spent: 0 }

  constructor(seed: number, readonly root: string) {
    this.#chance = new Chance(seed)
    this.#hosts = hosts.map((host) => this.#start(host))
  }

  async round(): Promise<void> {
    const chance = this.#chance
    for (let i = chance.whole(40, 160); i > 0; i -= 1) this.#step()
    // This host's journal is not given, so it hands over its writes first.
    const passing = this.#start('passing')
    for (let i = 0; i < 10; i += 1) this.#write(passing.store)
    this.#sync([passing, chance.pick(this.#hosts)])
    if (chance.odds(0.5)) await this.#renewWhileRunning()
    else await this.#renewStopped(passing)
  }

  /** An operator forgets to stop a host. If the renewal goes on, the host's next count is lost. */
  async #renewWhileRunning(): Promise<void> {
    const folder = this.#folder()
    const journal = await hold(folder, this.#chance.pick(this.#hosts).shelf.copy())
    const outcome = await this.#renew([folder]).then(() => 'a new journal', (error: Error) => error.message)
    await close(journal)
    if (!outcome.startsWith('ERR_LOCKED')) this.faults.push(`the renewal of a running host gave ${outcome}`)
    await this.#renewStopped(this.#start('idle'))
  }

  async #renewStopped(stale: Host): Promise<void> {
    const [before, chance] = [this.#generation, this.#chance]
    // The expiries of a period are the same at all hosts, so the pause may be long.
    this.#clock.run(chance.pick([1_000, 1_000, 100_000, 400_000]))
    const old = this.#hosts
    const journals = chance.shuffled(old).map(({ shelf }) => shelf.copy())
    const from = await Promise.all(journals.map(async (entries) => {
      const folder = this.#folder()
      await close(await hold(folder, entries))
      return folder
    }))
    const [renewed, again] = [await this.#renew(from), await this.#renew(from)]
    this.#generation = renewed.generation
    this.#hosts = hosts.map((host) => this.#start(host, host === renewed.host ? renewed.entries : undefined))
    const first = this.#hosts.find(({ store }) => store.host === renewed.host) as Host
    this.#checkLedger(first.store)
    this.#sync([...old], [...this.#hosts])
    this.#compare('after the renewal', old)
    await this.#intrude(stale, old[0] as Host, before)
    await this.#intrude(
      this.#start('twin', undefined, again.generation),
      this.#start(again.host, again.entries, again.generation),
      again.generation
    )
    for (let i = chance.whole(0, 3); i >= 0; i -= 1) {
      this.#clock.run(chance.span(30_000))
      this.#compare('later', old)
    }
  }

  async #renew(from: string[]): Promise<Renewed & { entries: Entries }> {
    const to = this.#folder()
    const renewed = await renew({ from, to, limits, now: this.#clock.date })
    return { ...renewed, entries: entriesIn(to) }
  }

  #checkLedger(store: Store): void {
    const { total, granted, spent } = this.#ledger
    const money = store.use(budget, 'money')
    const [found, wanted] = [
      [store.counter('total').value, money.granted, money.left, money.available],
      [total, granted, granted - spent, granted - spent]
    ]
    if (String(found) !== String(wanted)) this.faults.push(`total, granted, left and available are ${found}, not ${wanted}`)
  }

  /** Tries the three ways in. `source` has values of another generation, and `peer` relays them. */
  async #intrude(peer: Host, source: Host, generation: string | undefined): Promise<void> {
    const victim = this.#chance.pick(this.#hosts)
    this.#sync([source, peer])
    const text = exportOf(source.store)
    await this.#settle(text)
    await victim.store.importFrom(await text).catch(this.#expect('ERR_IMPORT'))
    this.#sync([peer, victim])
    try {
      const host = this.#start(source.store.host, source.shelf.copy())
      this.#sync([host, this.#hosts.find(({ store }) => store.host !== host.store.host) as Host])
    } catch (error) {
      this.#expect('ERR_JOURNAL')(error)
    }
    this.#sync(this.#hosts)
    const { value } = victim.store.counter('total')
    if (value !== this.#ledger.total)
      this.faults.push(`total is ${value}, not ${this.#ledger.total}, after a visit from ${generation}`)
  }

  #expect(code: string): (error: unknown) => void {
    return (error) => {
      if (!isGossipError(error) || error.code !== code) throw error
    }
  }

  /** Runs the clock until a promise is settled. */
  async #settle(promise: Promise<unknown>): Promise<void> {
    while (await Promise.race([promise.then(() => false), new Promise((resolve) => setImmediate(resolve, true))]))
      this.#clock.run(20)
  }

  #compare(when: string, old: readonly Host[]): void {
    const wanted = valuesOf((old[0] as Host).store)
    for (const { store } of this.#hosts) {
      const found = valuesOf(store)
      for (const line of wanted) if (!found.includes(line)) this.faults.push(`${when}, ${store.host} lacks ${line}`)
      for (const line of found) if (!wanted.includes(line)) this.faults.push(`${when}, ${store.host} has ${line}`)
    }
  }

  #step(): void {
    const [chance, all] = [this.#chance, this.#hosts]
    const index = chance.whole(0, all.length - 1)
    const host = all[index] as Host
    if (chance.odds(0.12)) this.#sync(chance.shuffled(all).slice(1))
    else if (chance.odds(0.04)) this.#clock.run(chance.span(40_000))
    else if (chance.odds(0.05)) {
      this.#clock.run(1_000)
      // A host that starts from a copy is a new author.
      all[index] = this.#start(host.store.host, host.shelf.copy(), this.#generation, chance.odds(0.5))
    } else this.#write(host.store)
  }

  #write(store: Store): void {
    const [chance, ledger] = [this.#chance, this.#ledger]
    const period = Math.floor(this.#clock.date() / periodMs)
    const [name, options] = chance.pick([
      ['a', {}],
      ['b', {}],
      ['far', { expire: chance.odds(0.1) ? 'never' as const : this.#clock.date() + 86_400_000 }],
      [`period/${period}`, { expire: (period + 1) * periodMs }]
    ])
    const [n, element, ttlMs] = [chance.whole(1, 9), `e${chance.whole(1, 6)}`, chance.whole(1, 200) * 1_000]
    chance.pick([
      () => {
        store.counter('total').increment(n)
        ledger.total += n
      },
      () => store.counter(name).increment(n - 4, options),
      () => store.counter(name, bigint).increment(BigInt(n - 3) * 10n ** 20n, options),
      () => store.register(name).write({ n }, options),
      () => store.register('a').clear(),
      () => store.set(name).add(element, options),
      () => store.set(name).add(element, options),
      () => store.set(name).delete(element),
      () => store.set(chance.pick(['a', 'b'])).clear(),
      () => store.delete({ kind: chance.pick(['counter', 'counter', 'counter:bigint', 'register', 'set']), name }),
      () => {
        store.use(budget, 'money').grant(n)
        ledger.granted += n
      },
      () => ledger.spent += store.use(budget, 'money').spend(n) ? n : 0,
      () => store.use(budget, `period/${period}`).grant(n, { expire: (period + 1) * periodMs }),
      () => store.use(budget, `period/${period}`).spend(n),
      () => store.use(slidingWindow, 'a', { spanMs: chance.pick([60_000, spanMs]) }).add(n),
      () => store.use(distinct, name).add(`visitor ${chance.whole(1, 50)}`, options),
      () => store.use(expiringCounter, 'a').increment(n - 2, { ttlMs }),
      () => store.use(expiringRegister, 'a').write(n, { ttlMs }),
      () => store.use(chance.odds(0.5) ? expiringCounter : expiringRegister as unknown as typeof expiringCounter, 'a').clear()
    ])()
  }

  /** Links the hosts of each group in a row for a moment. */
  #sync(...groups: Host[][]): void {
    const cuts = groups.flatMap((group) => group.slice(1).map(({ store }, i) => link((group[i] as Host).store, store)))
    this.#clock.run(1_000)
    for (const cut of cuts) cut()
    this.#clock.run(100)
  }

  #start(host: string, entries?: Entries, generation = this.#generation, isCopy = false): Host {
    const [clock, chance] = [this.#clock, this.#chance]
    const shelf = new Shelf(chance)
    if (entries !== undefined) shelf.putBack(entries, !isCopy)
    const random = (): number => chance.next()
    const store = createStore({
      host,
      generation,
      kinds,
      limits,
      journal: shelf.open(clock),
      time: clock,
      now: clock.date,
      random
    })
    return { store, shelf }
  }

  #folder(): string {
    return join(this.root, String(this.#folders += 1))
  }
}
