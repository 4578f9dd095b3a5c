/**
 * Runs a host that restarts repeatedly: a single store, or a core with two stores and a bus. It
 * reports its writes to the model.
 */
import { type Bus, type Core, type Store, type Time } from '../../../index.js'
import { type Chance } from './chance.js'
import { Disk } from './disk.js'
import { EventChecker, type Emitter } from './event-checker.js'
import { type Deed, type Setup } from './history.js'
import { type Change, type Model, type Write } from './model.js'
import { Reader } from './reader.js'

/** The package that is played: that of today, or another version of it. */
export type Api = typeof import('../../../index.js') & Pick<typeof import('../../../addons/entries/sim.js'), 'VirtualClock'>
export type Clock = InstanceType<Api['VirtualClock']>

/** When names end, by the time since the history began. */
export const spans: Record<string, number> = { brief: 30_000, hourly: 4_500_000 }

/** The time of one process: when it is gone, nothing of it runs any more. */
class ProcessTime implements Time {
  gone = false

  constructor(private readonly clock: Clock) {}

  now(): number {
    return this.clock.now()
  }

  soon(run: () => void): void {
    this.clock.soon(() => {
      if (!this.gone) run()
    })
  }

  after(ms: number, run: () => void): () => void {
    return this.clock.after(ms, () => {
      if (!this.gone) run()
    })
  }
}

export class Host {
  state: 'up' | 'closing' | 'down' = 'down'
  starts = 0
  aheadMs = 0
  core: Core | Store | null = null
  stores: Store[] = []
  bus: Bus | null = null
  checker: EventChecker
  emitter: Emitter
  /** What was written since the start, without what a wrong clock took. */
  mine: number[] = []
  /** Reads all changes, slowly. */
  reader: Reader | null = null
  /** The newest change heard of each cell since the start, and before it, which a journal may hold. */
  private heard = new Map<string, number>()
  private before = new Map<string, number>()
  /** Changes in the order in which the event `change` told them: a write's own comes before those that its listeners make. */
  private told: Change[] = []
  readonly disk: Disk | null
  private time: ProcessTime

  constructor(
    private readonly api: Api,
    readonly name: string,
    readonly setup: Setup,
    private readonly bufferMax: number,
    private readonly clock: Clock,
    private readonly chance: Chance,
    private readonly model: Model,
    private readonly fault: (text: string) => void
  ) {
    this.time = new ProcessTime(clock)
    this.checker = new EventChecker(name)
    this.emitter = { host: name, id: name, emitted: 0 }
    this.disk = setup.journal === 'none' ? null : new Disk(setup.journal, chance)
  }

  get store(): Store {
    return this.stores[0] as Store
  }

  /** The true time. */
  get at(): number {
    return this.clock.now()
  }

  start(): void {
    const { api, name } = this
    this.time = new ProcessTime(this.clock)
    const options = {
      host: name,
      time: this.time,
      now: () => this.clock.date() + this.aheadMs,
      random: () => this.chance.next(),
      limits: { pingMs: 500, timeoutMs: 5_000 },
      ...(this.disk === null ? {} : { journal: this.disk.open(this.time) })
    }
    this.starts += 1
    this.state = 'up'
    this.mine = []
    this.checker = new EventChecker(`${name}/${this.starts}`)
    this.emitter = { host: name, id: `${name}/${this.starts}`, emitted: 0 }
    if (this.setup.shared) {
      const gossip = api.createGossip(options)
      this.stores = [api.createStore({ gossip }), api.createStore({ gossip })]
      this.core = gossip
      this.bus = api.createBus({ gossip, bufferMax: this.bufferMax })
      const { checker } = this
      this.bus.on('event', (id, n) => checker.hear(id as string, n as number))
      this.bus.stream.on('gap', ({ host, from, to }) => checker.gap(host, to - from + 1))
    } else {
      this.stores = [api.createStore(options)]
      this.core = this.store
    }
    this.before = this.disk === null ? new Map() : new Map([...this.before, ...this.heard])
    this.heard = new Map()
    this.store.on('change', ({ author, kind, name: of, part, seq }) => {
      const change = { cell: JSON.stringify([author, kind, of, part]), seq }
      this.told.push(change)
      this.heard.set(change.cell, seq)
    })
    const read = (): void => {
      this.reader = new Reader(this.store, this.time)
    }
    read()
    // What nobody was told of is issued again under another author: who counts by authors begins anew.
    this.store.on('life', read)
    // Told of a peer that does not answer, or whose journal is full, and that had not yet said who it is; and of a journal that cannot be closed.
    const tell = (error: unknown): void => {
      if (
        !['ERR_TIMEOUT', 'ERR_DISK'].includes((error as { code: string }).code) &&
        (error as Error).cause !== 'disk'
      ) this.fault(`${name} tells an error: ${String(error)}`)
    }
    for (const store of this.stores) store.on('error', tell)
  }

  /** All that it holds, as its users read it. */
  view(store = this.store): Record<string, unknown> {
    const view: Record<string, unknown> = {}
    for (const { kind, name } of store.names()) {
      if (kind === 'counter') view[`counter ${name}`] = store.counter(name).value
      if (kind === 'register') view[`register ${name}`] = store.register(name).value ?? null
      if (kind === 'set') view[`set ${name}`] = store.set(name).values().sort()
    }
    return view
  }

  /** The process is gone. */
  crash(): void {
    this.time.gone = true
    this.state = 'down'
    this.core = null
  }

  /** Which adds of an element are known here. */
  private known({ name, element }: { name: string; element: string }): { seen: number[]; perhaps: number[] } {
    const adds = this.model.writes.filter((write): write is Extract<Write, { kind: 'add' }> =>
      write.kind === 'add' && write.name === name && write.element === element
    )
    const those = (heard: ReadonlyMap<string, number>): number[] =>
      adds.filter(({ change }) => (heard.get(change.cell) ?? 0) >= change.seq).map(({ id }) => id)
    return { seen: those(this.heard), perhaps: those(this.before) }
  }

  /** Writes something; what it refuses by a documented code has changed nothing. */
  write(deed: Deed, place: number): void {
    const store = this.stores[place % this.stores.length] as Store
    try {
      this.act(store, deed)
    } catch (error) {
      if (!this.api.isGossipError(error) || !['ERR_EXPIRED', 'ERR_CLOSED', 'ERR_DISK'].includes(error.code)) throw error
    }
  }

  private act(store: Store, deed: Deed): void {
    const about = { host: this.name, at: this.at }
    const expire = (name: string): { expire?: number } => (name in spans ? { expire: this.clock.epoch + (spans[name] ?? 0) } : {})
    // A clock that is far ahead makes stamps that others refuse until their time has come.
    if (Math.abs(this.aheadMs) > 60_000 && deed.do !== 'count') return
    if (deed.do === 'count') {
      const counter = store.counter(deed.name, expire(deed.name))
      if (deed.by > 0) counter.increment(deed.by)
      else counter.decrement(-deed.by)
      this.mine.push(this.model.write({ ...about, kind: 'counter', name: deed.name, by: deed.by }).id)
    } else if (deed.do === 'write' || deed.do === 'clear') {
      const register = store.register(deed.name, expire(deed.name))
      const over = (register.value ?? null) as number | null
      if (deed.do === 'clear' && over === null) return void register.clear()
      const value = deed.do === 'clear' ? null : this.model.nextValue()
      if (value === null) register.clear()
      else register.write(value)
      this.mine.push(this.model.write({ ...about, kind: 'register', name: deed.name, value, over }).id)
    } else if (deed.do === 'add' || deed.do === 'delete') {
      const [set, known, before] = [store.set(deed.name, expire(deed.name)), this.known(deed), this.told.length]
      if (deed.do === 'add') set.add(deed.element)
      else set.delete(deed.element)
      const [change, ...others] = this.told.slice(before)
      if (others.length === 0 && set.has(deed.element) !== (deed.do === 'add'))
        this.fault(`${this.name}: ${deed.do} of ${deed.element} has no effect`)
      // An element that is in by another host's add is added here too: that is written, though `add` says that it was in.
      if (change === undefined) return
      this.mine.push(
        this.model.write({
          ...about,
          name: deed.name,
          element: deed.element,
          ...(deed.do === 'add' ? { kind: 'add', change } : { kind: 'delete', ...known })
        }).id
      )
    } else if (deed.do === 'emit') {
      for (let i = 0; i < deed.times && this.bus !== null; i += 1) {
        this.bus.emit('event', this.emitter.id, this.emitter.emitted + 1)
        this.emitter.emitted += 1
      }
    }
  }
}
