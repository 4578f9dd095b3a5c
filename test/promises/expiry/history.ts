/**
 * Plays hours of writes with sliding expiries, and compares every host with Redis (oracle.ts).
 *
 * A write comes while its name lives, or at any minute after the expiry. The seed chooses the weather and the
 * shape of the network (weathers.ts). In a third of the histories, each clock is up to 25 seconds off.
 */
/// <reference lib="es2026.collection" />
import type { Store } from '../../../index.js'
import { Chance } from '../../../addons/sim/chance.js'
import { modes } from '../world/modes.js'
import { hour, minute, second } from '../world/time.js'
import { Fleet, type Absence, type Host } from './fleet.js'
import { today, type Product, type Sort } from './hosts.js'
import { Oracle, type Items, type Kind } from './oracle.js'
import { shapes, weatherOf, weathers, type Shape, type Weather, type WeatherName } from './weathers.js'

export type HistoryOptions = {
  /** Default: ten. */
  hours?: number
  /** Default: the seed chooses a sound one. */
  weather?: WeatherName | undefined
  /** The version that the hosts run. Default: today's. */
  product?: Product
  /** Plays on after a fault. */
  isWhole?: boolean
  /** Hears each step. */
  log?: (line: string) => void
}

type Name = {
  kind: Kind
  text: string
  oracle: Oracle
  /** How many items were added. */
  made: number
  /** When the next write comes. */
  dueAt: number
  /** How likely that write comes before the expiry. */
  aliveOdds: number
  /** Earlier writes have no expiry. */
  expiringAt: number
  owner: Host | null
}

/** A store or a client. */
type Handles = Pick<Store, 'counter' | 'set' | 'register' | 'delete'>

/** A counter's items are the powers of two that it has, so it is exact for only so many. */
const itemsMax = 48

/** Returns the first faults, each as "rule: what was seen". */
export async function expiryHistory(sort: Sort, seed: number, options: HistoryOptions = {}): Promise<string[]> {
  const [room = ''] = await modes[sort.mode].rooms(1)
  const history = new History(sort, room, seed, options)
  await history.play().catch((error: Error) => history.faults.push(`fails: ${error.message}`))
  await history.close()
  return history.faults
}

class History {
  readonly faults: string[] = []
  readonly #chance: Chance
  readonly #fleet: Fleet
  readonly #weather: Weather
  readonly #ttlMs: number
  readonly #names: Name[]
  /** When each absent host returns. */
  readonly #away = new Map<Host, number>()
  /** When the split ends; null if there is none. */
  #healAt: number | null = null
  #client: (Handles & { ready(): Promise<unknown>; close(): unknown }) | null = null

  constructor(private readonly sort: Sort, room: string, seed: number, private readonly options: HistoryOptions) {
    const chance = this.#chance = new Chance(seed)
    const skewMs = chance.pick([0, 0, 25 * second])
    const weatherName = options.weather ?? weatherOf(seed)
    const weather: Weather = this.#weather = weathers[weatherName]
    const shape = sort.isStar === true ? 'star' : chance.pick(weather.shapes ?? Object.keys(shapes) as Shape[])
    this.#ttlMs = chance.pick([5, 20, 60]) * minute
    const setUp = (name: string) => ({
      product: options.product ?? today,
      aheadMs: weather.hasFastClock === true && name === 'ann' ? 10 * minute : chance.whole(-skewMs, skewMs),
      ...weather.expectsNobody === true && { expect: [] }
    })
    this.#fleet = new Fleet(sort, room, seed, setUp, shapes[shape])
    // In a signed store, each identity's share of a name and each element expires separately. So one identity writes each name.
    const isSigned = sort.mode === 'signed'
    const kinds: Kind[] = isSigned
      ? ['counter', 'counter', 'register']
      : ['counter', 'counter', 'counter', 'set', 'set', 'register']
    this.#names = kinds.map((kind, i) => ({
      kind,
      text: `${kind}${i}`,
      oracle: new Oracle(kind, skewMs + 20 * second),
      made: 0,
      dueAt: this.#now + chance.whole(0, 10 * minute),
      aliveOdds: i % 3 === 0 ? 0.95 : 0.5,
      expiringAt: weather.expiresLate === true ? this.#now + chance.whole(hour, 4 * hour) : 0,
      owner: isSigned ? chance.pick(this.#fleet.hosts) : null
    }))
    this.#log(
      `${weatherName} in a ${shape}, a TTL of ${this.#ttlMs / minute} minutes, clocks ahead by ${
        this.#fleet.hosts.map(({ aheadMs }) => aheadMs).join()
      }`
    )
  }

  async play(): Promise<void> {
    const fleet = this.#fleet
    const endAt = this.#now + (this.options.hours ?? 10) * hour
    for (const host of fleet.hosts) await fleet.start(host)
    for (const edge of fleet.hosts.slice(1)) fleet.connect(edge)
    await this.#deliver()
    if (this.#chance.odds(0.4) && fleet.hub.running?.accept !== undefined) this.#openClient()
    // An edge syncs a room only after it has once opened it.
    await this.#checkAll()
    while (this.#now < endAt && (this.faults.length === 0 || this.options.isWhole === true)) {
      const name = this.#names.reduce((a, b) => (b.dueAt < a.dueAt ? b : a))
      const nextAt = Math.min(name.dueAt, this.#healAt ?? Infinity, ...this.#away.values())
      await fleet.time.run(Math.max(0, nextAt - this.#now))
      if (nextAt === name.dueAt) {
        await this.#write(name)
        this.#schedule(name)
        await this.#breakNetwork()
      } else await this.#repairNetwork(nextAt)
      await this.#checkAll()
    }
    if (this.faults.length === 0) await this.#checkEnd()
    this.faults.push(...fleet.errors.map((error) => `fails: ${String(error)}`))
  }

  async close(): Promise<void> {
    void Promise.resolve(this.#client?.close()).catch(() => {})
    for (const host of this.#fleet.hosts) await this.#fleet.leave(host, 'stops')
  }

  get #now(): number {
    return this.#fleet.time.date()
  }

  #log(text: string): void {
    this.options.log?.(`${(this.#fleet.time.clock.now() / minute).toFixed(2)} ${text}`)
  }

  #fail(rule: string, text: string): void {
    this.#log(`WRONG ${rule}: ${text}`)
    this.faults.push(`${rule}: ${text}`)
  }

  /** Tells the oracles of the time that has passed, and then of the hosts that are connected now. */
  #updateOracles(): void {
    const fleet = this.#fleet
    for (const { oracle } of this.#names) {
      for (const { name } of fleet.hosts) oracle.forget(name, this.#now)
      for (const host of fleet.hosts) oracle.share(namesOf(fleet.reachOf(host)))
    }
  }

  /** A write needs longer to get through a chain of four. */
  async #deliver(): Promise<void> {
    this.#updateOracles()
    await this.#fleet.time.run((this.sort.arrivalMs ?? 3 * second) * (this.#fleet.hosts.length - 2))
  }

  #reachesHub(host: Host): boolean {
    return host.isOnline && this.#fleet.reachOf(host).includes(this.#fleet.hub)
  }

  #openClient(): void {
    const page = this.#fleet.openPage()
    page.client.on('refused', (_, code) => this.#fail('fails', `the client's write was refused with ${code}`))
    const client = this.#client = page.client as unknown as Handles & typeof page.client
    for (const { kind, text } of this.#names) page.watch(handleOf(client, kind, text))
  }

  /** The next write keeps the name alive, or comes after its expiry. Many come just when hosts drop the value. */
  #schedule(name: Name): void {
    const endsAt = Math.max(this.#now, name.oracle.expire ?? this.#now + this.#ttlMs)
    const [from, to] = this.#chance.pick([[0, 16], [15, 34], [30.5, 32.5], [32, 90]] as const)
    name.dueAt = this.#chance.odds(name.aliveOdds)
      ? this.#chance.whole(this.#now, Math.max(this.#now + minute, endsAt - minute))
      : endsAt + this.#chance.whole(from * minute, to * minute)
  }

  /** Writes at a random host that the weather allows, or else at `only`. */
  async #write(name: Name, only?: Host): Promise<void> {
    const fleet = this.#fleet
    const mayWrite = (host: Host): boolean =>
      only === undefined ? this.#weather.offline !== undefined || this.#reachesHub(host) : host === only
    const writers = fleet.hosts.filter((host) => canRead(host) && (name.owner ?? host) === host && mayWrite(host))
    const client = only === undefined && fleet.hub.isOnline ? this.#client : null
    const host = this.#chance.pick([...writers, ...client === null ? [] : [null]]) as Host | null | undefined
    if (host === undefined || name.made === itemsMax) return
    if (host === null) this.#act(name, fleet.hub, 'the client', client as Handles)
    else await fleet.use(host, (store) => this.#act(name, host, host.name, store))
    if (host?.isOnline !== false) await this.#deliver()
  }

  /** A signed store only adds, because it cannot delete a counter that expires. */
  #act(name: Name, host: Host, who: string, store: Handles): void {
    const { kind, text, oracle } = name
    if (!oracle.canJudgeWrite(this.#now)) return
    this.#updateOracles()
    const before = this.#check(name, host, who, store)
    const mayRemove = name.owner === null && (this.#reachesHub(host) || this.#weather.offline === 'adds and removes')
    const action = !mayRemove || this.#chance.odds(0.75) ? 'adds to' : this.#chance.pick(['deletes', 'empties', 'removes from'])
    this.#log(`${who} ${action} ${text}, where it shows ${shown(before)}${action === 'adds to' ? `: ${name.made}` : ''}`)
    const [first] = before
    if (action === 'adds to') return this.#add(name, host, store, before)
    if (action === 'removes from' && kind === 'set' && first !== undefined) {
      store.set(text).delete(String(first))
      return oracle.remove(host.name, this.#now, new Set([first]))
    }
    if (action === 'deletes' || store === this.#client) store.delete({ kind, name: text })
    else if (kind !== 'counter') store[kind](text).clear()
    else {
      store.counter(text).reset()
      return oracle.remove(host.name, this.#now, before)
    }
    // A client does not know what its server holds, so it always writes.
    if (kind === 'register' && store === this.#client) oracle.overwrite(host.name, this.#now)
    else oracle.clear(host.name, this.#now, before)
  }

  #add(name: Name, host: Host, store: Handles, before: Items): void {
    const { kind, text, oracle, made: item } = name
    const expire = this.#now < name.expiringAt ? undefined : this.#now + this.#ttlMs + (isFast(host) ? host.aheadMs : 0)
    if (kind === 'counter') store.counter(text).increment(2 ** item, { expire })
    else if (kind === 'set') store.set(text).add(String(item), { expire })
    else store.register(text).write(item, { expire })
    name.made += 1
    oracle.add(host.name, this.#now, item, expire ?? null)
    const [after, expected] = [itemsIn(store, name), new Set(kind === 'register' ? [item] : [...before, item])]
    if (after.symmetricDifference(expected).size > 0)
      this.#fail('jump', `a write to ${text} gives ${shown(after)}, not ${shown(expected)}`)
  }

  async #breakNetwork(): Promise<void> {
    const [fleet, chance] = [this.#fleet, this.#chance]
    const { absences, leavers = namesOf(fleet.hosts.slice(1)), side, offline } = this.#weather
    if (absences === undefined && side === undefined) return
    if (side !== undefined && this.#healAt === null && chance.odds(0.06)) {
      this.#log(`${side.join(' and ')} cannot reach the others`)
      this.#healAt = this.#backAt()
      fleet.split(side)
    }
    for (const host of fleet.hosts) {
      if (!this.#away.has(host)) {
        if (absences !== undefined && leavers.includes(host.name) && chance.odds(0.04))
          await this.#leave(host, chance.pick(absences))
      } else if (absences?.includes('is cut off') === true && chance.odds(0.04)) {
        this.#log(`${host.name} starts offline`)
        await fleet.stop(host)
        await fleet.start(host)
      } else if (offline !== undefined && chance.odds(0.1)) await this.#write(chance.pick(this.#names), host)
    }
    if (fleet.hub.isOnline && chance.odds(0.02)) {
      await this.#leave(fleet.hub, 'stops')
      await this.#return(fleet.hub)
    }
  }

  /** Ends each absence and split that is due by that time. */
  async #repairNetwork(at: number): Promise<void> {
    for (const [host, backAt] of this.#away) if (backAt <= at) await this.#return(host)
    if (this.#healAt === null || this.#healAt > at) return
    this.#log('the split ends')
    this.#healAt = null
    this.#fleet.heal()
    await this.#deliver()
  }

  #backAt(): number {
    const [from, to] = this.#chance.pick([[0, 15], [15, 100], [60, 240]] as const)
    return this.#now + (this.#weather.isBrief === true ? 0 : this.#chance.whole(from * minute, to * minute))
  }

  async #leave(host: Host, absence: Absence): Promise<void> {
    this.#log(`${host.name} ${absence}`)
    this.#away.set(host, this.#backAt())
    await this.#fleet.leave(host, absence)
  }

  async #return(host: Host): Promise<void> {
    const fleet = this.#fleet
    host.machine.wake()
    if (host.running === null) await fleet.start(host)
    if (this.#weather.writesEarly === true) {
      for (const name of this.#names) if (this.#chance.odds(0.25)) await this.#write(name, host)
    }
    this.#log(`${host.name} is back`)
    this.#away.delete(host)
    this.#updateOracles()
    fleet.connect(host)
    // `ready()` promises what the host's peers had. Their answers to its own news take another round trip.
    const [peers, reach] = [namesOf(fleet.awaitedBy(host)), namesOf(fleet.reachOf(host))]
    const complete = this.#names.filter(({ oracle }) => peers.length > 0 && !peers.some((peer) => oracle.lacksAny(peer, reach)))
    this.#updateOracles()
    await fleet.use(host, (store) => this.#checkNames(complete, host, `${host.name}, at ready(),`, store))
    await this.#deliver()
    if (host !== fleet.hub || this.#client === null) return
    await fleet.time.run(40 * second)
    await fleet.time.wait(this.#client.ready(), 2 * minute)
  }

  /** Connected hosts must agree, also where the oracle allows several results. A room that is offline stays closed. */
  async #checkAll(): Promise<void> {
    const fleet = this.#fleet
    const states = new Map<string, string>()
    const compare = (host: Host, who: string, store: Handles): void => {
      for (const [text, items] of this.#checkNames(this.#names, host, who, store)) {
        const key = `${text} of ${namesOf(fleet.reachOf(host)).join()}`
        const first = states.getOrInsert(key, shown(items))
        if (first !== shown(items)) this.#fail('differ', `${who} shows ${shown(items)} and not ${first} in ${key}`)
      }
    }
    for (const host of fleet.hosts)
      if (fleet.reachOf(host).length > 1 && !isFast(host)) await fleet.use(host, (store) => compare(host, host.name, store))
    if (this.#client !== null && fleet.hub.isOnline) compare(fleet.hub, 'the client', this.#client)
  }

  /** Returns what the host shows of each name that could be judged. */
  #checkNames(names: readonly Name[], host: Host, who: string, store: Handles): [text: string, items: Items][] {
    this.#updateOracles()
    const steady = names.filter(({ oracle }) => !oracle.isNearExpiry(this.#now))
    return steady.map((name) => [name.text, this.#check(name, host, who, store)])
  }

  #check(name: Name, host: Host, who: string, store: Handles): Items {
    const items = itemsIn(store, name)
    for (const [rule, wrong] of isFast(host) ? [] : Object.entries(name.oracle.judge(host.name, this.#now, items))) {
      if (wrong.size > 0) this.#fail(rule, `${shown(wrong)}, since ${who} shows ${shown(items)} in ${name.text}`)
    }
    return items
  }

  /** Once all hosts are connected, they must be right, and then fall silent. */
  async #checkEnd(): Promise<void> {
    const fleet = this.#fleet
    await this.#repairNetwork(Infinity)
    await fleet.time.run(2 * minute)
    await this.#checkAll()
    await fleet.time.run(10 * minute)
    const { changes } = fleet
    await fleet.time.run(5 * minute)
    if (fleet.changes > changes) this.#fail('talk', 'the hosts still send changes ten minutes after the last write')
  }
}

function namesOf(hosts: readonly Host[]): string[] {
  return hosts.map(({ name }) => name)
}

function canRead({ running, machine }: Host): boolean {
  return running?.use !== undefined && !machine.isAsleep
}

/** Such a host sees names expire too early, so only what it does to the others is judged. */
function isFast({ aheadMs }: Host): boolean {
  return aheadMs > minute
}

function handleOf(store: Handles, kind: Kind, text: string): { value: unknown; subscribe(listener: () => void): unknown } {
  return kind === 'counter' ? store.counter(text) : kind === 'set' ? store.set(text) : store.register(text)
}

/** A negative counter has the item -1. */
function itemsIn(store: Handles, { kind, text }: Name): Items {
  const { value } = handleOf(store, kind, text)
  if (kind !== 'counter') return new Set([value ?? []].flat().map(Number))
  const bits = (value as number).toString(2).split('').toReversed()
  return new Set(bits.includes('-') ? [-1] : bits.flatMap((digit, bit) => (digit === '1' ? [bit] : [])))
}

function shown(items: Items): string {
  return `{${[...items].sort((a, b) => a - b).join()}}`
}
