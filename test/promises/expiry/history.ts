/**
 * Plays hours of writes with sliding expiries, and compares every host with Redis (oracle.ts).
 *
 * A write comes while its name lives, or at any minute after the expiry. The seed chooses the weather:
 * in `calm` all hosts stay connected, in `downs` they leave for up to four hours, and in `offline` they also
 * write meanwhile. In a third of the histories, each clock is up to 25 seconds off.
 */
import type { Store } from '../../../index.js'
import { Chance } from '../../../addons/sim/chance.js'
import { modes } from '../world/modes.js'
import { hour, minute, second } from '../world/time.js'
import { Fleet, type Host } from './fleet.js'
import { today, type Product, type Sort } from './hosts.js'
import { heldMs, Oracle, type Items, type Kind } from './oracle.js'

export type HistoryOptions = {
  /** Default: ten. */
  hours?: number
  /** Lets some hosts run another version. */
  productOf?: (host: string) => Product
  /** Leaves each name alone while hosts hold its expired value, because 0.18.0 then revives it or throws. */
  isGentle?: boolean
  /** Hears each step. */
  log?: (line: string) => void
}

type Name = { kind: Kind; text: string; oracle: Oracle; made: number; dueAt: number; aliveOdds: number; owner: Host | null }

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
  readonly #weather: string
  readonly #ttlMs: number
  readonly #names: Name[]
  /** For each host that is away: when it returns, and what the oracle must hear then. */
  readonly #away = new Map<Host, { backAt: number; unsent: ((now: number) => void)[] }>()
  #client: (Handles & { ready(): Promise<unknown>; close(): unknown }) | null = null

  constructor(private readonly sort: Sort, room: string, seed: number, private readonly options: HistoryOptions) {
    const chance = this.#chance = new Chance(seed)
    const skewMs = chance.pick([0, 0, 25 * second])
    this.#weather = ['calm', 'downs', 'offline'][seed % 3] as string
    this.#ttlMs = chance.pick([5, 20, 60]) * minute
    this.#fleet = new Fleet(sort, room, seed, (name) => ({
      product: options.productOf?.(name) ?? today,
      aheadMs: chance.whole(-skewMs, skewMs)
    }))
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
      owner: isSigned ? chance.pick(this.#fleet.hosts) : null
    }))
    this.#log(
      `${this.#weather}, a TTL of ${this.#ttlMs / minute} minutes, clocks ahead by ${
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
    while (this.#now < endAt && this.faults.length === 0) {
      const name = this.#names.reduce((a, b) => (b.dueAt < a.dueAt ? b : a))
      await fleet.time.run(Math.max(0, name.dueAt - this.#now))
      await this.#write(name)
      await this.#checkAll()
      this.#schedule(name)
      if (this.#weather !== 'calm') await this.#changeNetwork()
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

  #deliver(): Promise<void> {
    return this.#fleet.time.run(this.sort.arrivalMs ?? 3 * second)
  }

  #openClient(): void {
    const page = this.#fleet.openPage()
    page.client.on('refused', (_, code) => this.#fail('fails', `the client's write was refused with ${code}`))
    const client = this.#client = page.client as unknown as Handles & typeof page.client
    for (const { kind, text } of this.#names) page.watch(handleOf(client, kind, text))
  }

  /** The next write keeps the name alive, or comes after its expiry. Many come just when hosts drop the value. */
  #schedule(name: Name): void {
    const endsAt = Math.max(this.#now, name.oracle.expire)
    const [from, to] = this.#chance.pick([[0, 16], [15, 34], [30.5, 32.5], [32, 90]] as const)
    name.dueAt = this.#chance.odds(name.aliveOdds)
      ? this.#chance.whole(this.#now, Math.max(this.#now + minute, endsAt - minute))
      : endsAt + this.#chance.whole(from * minute, to * minute)
  }

  async #write(name: Name, only?: Host): Promise<void> {
    const canWrite = (host: Host): boolean =>
      host.running?.use !== undefined && (host.isOnline || (this.#weather === 'offline' && !host.machine.isAsleep)) &&
      (name.owner ?? host) === host && (only ?? host) === host
    const writers = [...this.#fleet.hosts.filter(canWrite), ...this.#client !== null && only === undefined ? [null] : []]
    const host = this.#chance.pick(writers) as Host | null | undefined
    const isLeftAlone = name.oracle.hasJustExpired(this.#now, this.options.isGentle === true ? heldMs : 0)
    if (host === undefined || isLeftAlone || name.made === itemsMax) return
    if (host === null) this.#act(name, null, this.#client as Handles)
    else await this.#fleet.use(host, (store) => this.#act(name, host, store))
    if (only === undefined) await this.#deliver()
  }

  /** A host that is away only adds. So does a signed store, which cannot delete a counter that expires. */
  #act(name: Name, host: Host | null, store: Handles): void {
    const { kind, text, oracle } = name
    const before = itemsIn(store, name)
    const action = host?.isOnline === false || name.owner !== null || this.#chance.odds(0.75)
      ? 'adds to'
      : this.#chance.pick(['deletes', 'empties', 'removes from'])
    this.#log(
      `${host?.name ?? 'the client'} ${action} ${text}, ${
        ((this.#now - oracle.expire) / minute).toFixed(1)
      } minutes after its expiry`
    )
    const [first] = before
    if (action === 'adds to') return this.#add(name, host, store, before)
    if (action === 'removes from' && kind === 'set' && first !== undefined) {
      store.set(text).delete(String(first))
      return oracle.remove([first])
    }
    if (action === 'deletes' || host === null) store.delete({ kind, name: text })
    else if (kind === 'counter') store.counter(text).reset()
    else store[kind](text).clear()
    oracle.remove(before)
  }

  #add(name: Name, host: Host | null, store: Handles, before: Items): void {
    const { kind, text, oracle, made: item } = name
    const [now, expire] = [this.#now, this.#now + this.#ttlMs]
    const isClear = !oracle.hasJustExpired(now)
    if (kind === 'counter') store.counter(text).increment(2 ** item, { expire })
    else if (kind === 'set') store.set(text).add(String(item), { expire })
    else store.register(text).write(item, { expire })
    name.made += 1
    const after = itemsIn(store, name)
    const away = host === null ? undefined : this.#away.get(host)
    if (away !== undefined) return void away.unsent.push(oracle.writeOffline(item, now, expire, after))
    oracle.write(item, now, expire)
    const expected = new Set(kind === 'register' ? [item] : [...before, item])
    if (isClear && after.symmetricDifference(expected).size > 0)
      this.#fail('jump', `a write to ${text} gives ${shown(after)}, not ${shown(expected)}`)
  }

  async #changeNetwork(): Promise<void> {
    const [fleet, chance] = [this.#fleet, this.#chance]
    for (const edge of fleet.hosts.slice(1)) {
      const away = this.#away.get(edge)
      // The hosts that stay in a mesh must have each other.
      if (away === undefined && chance.odds(0.06) && (this.sort.isMesh !== true || this.#away.size === 0)) await this.#leave(edge)
      else if (away !== undefined && this.#now >= away.backAt) await this.#return(edge)
      else if (away !== undefined && chance.odds(0.04)) {
        this.#log(`${edge.name} starts offline`)
        await fleet.stop(edge)
        await fleet.start(edge)
      } else if (away !== undefined && chance.odds(0.1)) await this.#write(chance.pick(this.#names), edge)
    }
    if (!chance.odds(0.02) || (this.sort.isMesh === true && this.#away.size > 0)) return
    this.#log('the hub restarts')
    await fleet.leave(fleet.hub, 'stops')
    await fleet.start(fleet.hub)
    fleet.connect(fleet.hub)
    await fleet.time.run(40 * second)
    if (this.#client !== null) await fleet.time.wait(this.#client.ready(), 2 * minute)
  }

  async #leave(edge: Host): Promise<void> {
    const absence = this.#chance.pick(['is cut off', 'stops', 'sleeps'] as const)
    const [from, to] = this.#chance.pick([[0, 15], [15, 100], [60, 240]] as const)
    this.#log(`${edge.name} ${absence}`)
    this.#away.set(edge, { backAt: this.#now + this.#chance.whole(from * minute, to * minute), unsent: [] })
    await this.#fleet.leave(edge, absence)
  }

  async #return(edge: Host): Promise<void> {
    const fleet = this.#fleet
    edge.machine.wake()
    if (edge.running === null) await fleet.start(edge)
    for (const name of this.#names) if (this.#chance.odds(0.25)) await this.#write(name, edge)
    this.#log(`${edge.name} is back`)
    const unsent = this.#away.get(edge)?.unsent ?? []
    for (const deliver of unsent) deliver(this.#now)
    this.#away.delete(edge)
    fleet.connect(edge)
    // A host answers the reset of a count that it had dropped, which takes another round trip.
    if (unsent.length > 0) await this.#deliver()
    await fleet.use(edge, (store) => this.#check(`${edge.name}, at ready(),`, store))
    await this.#deliver()
  }

  async #checkAll(): Promise<void> {
    for (const host of this.#fleet.hosts) if (host.isOnline) await this.#fleet.use(host, (store) => this.#check(host.name, store))
    if (this.#client !== null) this.#check('the client', this.#client)
  }

  #check(who: string, store: Handles): void {
    for (const name of this.#names.filter(({ oracle }) => !oracle.hasJustExpired(this.#now))) {
      const items = itemsIn(store, name)
      for (const [rule, wrong] of Object.entries(name.oracle.judge(items, this.#now))) {
        if (wrong.size > 0) this.#fail(rule, `${shown(wrong)}, since ${who} shows ${shown(items)} in ${name.text}`)
      }
    }
  }

  /** All hosts must agree, also where the oracle allows several results, and then fall silent. */
  async #checkEnd(): Promise<void> {
    const fleet = this.#fleet
    for (const edge of [...this.#away.keys()]) await this.#return(edge)
    await fleet.time.run(2 * minute)
    await this.#checkAll()
    const steady = this.#names.filter(({ oracle }) =>
      !oracle.hasJustExpired(this.#now) && !oracle.hasJustExpired(this.#now + minute)
    )
    const states = new Set<string>()
    for (const host of fleet.hosts)
      await fleet.use(host, (store) => states.add(steady.map((name) => shown(itemsIn(store, name))).join()))
    if (states.size > 1) this.#fail('differ', [...states].join(' and '))
    await fleet.time.run(10 * minute)
    const { changes } = fleet
    await fleet.time.run(5 * minute)
    if (fleet.changes > changes) this.#fail('talk', 'the hosts still send changes ten minutes after the last write')
  }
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
