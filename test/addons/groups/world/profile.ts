/**
 * Simulates a browser profile and its tabs, with the handover of addons/rooms/page/start-takeover.ts.
 */
import { ignore } from '../../../../lib/base/pull.js'
import type { Device, GroupRooms, GroupStore, TabChannel, TakeFrom, Versioned } from '../../../../addons/groups/device.js'
import { Groups } from '../../../../addons/groups/groups.js'
import type { GroupsOptions, ListedGroup } from '../../../../addons/entries/groups.js'
import { createCore } from '../../../../lib/host/core/create.js'
import { createStore } from '../../../../lib/host/store/store.js'
import type { AnyRoomsOptions } from '../../../../addons/entries/rooms.js'
import { startRooms } from '../../../../addons/rooms/start.js'
import type { Socket } from './socket.js'
import { Storage } from './storage.js'
import { Thread } from './thread.js'
import type { World } from './world.js'

const silentMs = 1_000

/** The methods that stop a tab, or its connection. */
export const faults = ['crash', 'freeze', 'quit', 'cut'] as const
export type Fault = (typeof faults)[number]

type Grant = { tab: SimTab; rooms: GroupRooms | null }
type Listener = { tab: SimTab; name: string; receive(text: string): void }

export class Profile {
  catalog: Versioned = { version: 0, text: null }
  readonly receipts = new Map<string, string>()
  readonly storages: Storage[] = []
  readonly grants = new Map<number, Grant>()
  readonly listeners = new Set<Listener>()
  readonly tabs: SimTab[] = []
  /** How many messages tabs have received from each other. */
  deliveries = 0
  isOnline = true

  constructor(readonly world: World, readonly name: string, readonly options: GroupsOptions) {}

  /** The rooms of all journals. */
  get rooms(): string[] {
    return this.storages.flatMap(({ rooms }) => rooms)
  }

  /** Opens a tab beside the others, without waiting for its start. */
  begin(options: GroupsOptions = {}): SimTab {
    const tab = new SimTab(this, { ...this.options, ...options })
    this.tabs.push(tab)
    return tab
  }

  async window(options: GroupsOptions = {}): Promise<SimTab> {
    const tab = this.begin(options)
    await tab.started
    return tab
  }

  /** Opens a tab that hides all others. */
  tab(options: GroupsOptions = {}): Promise<SimTab> {
    for (const tab of this.tabs) tab.setVisible(false)
    return this.window(options)
  }

  setOnline(isOnline: boolean): void {
    this.isOnline = isOnline
    for (const tab of this.tabs) tab.onNetwork()
  }
}

export class SimTab implements Device {
  readonly thread: Thread
  readonly groups: Groups
  readonly started: Promise<unknown>
  readonly errors: unknown[] = []
  /** The text in the address bar. */
  address = ''
  readonly #sockets: Socket[] = []
  #isVisible = true
  #onUse: () => void = ignore
  #onOnline: () => void = ignore

  constructor(readonly profile: Profile, options: GroupsOptions) {
    const { clock, random } = profile.world
    this.thread = new Thread(clock)
    this.groups = new Groups(this, { connect: 'pub', time: this.thread, now: clock.date, random, ...options })
    this.started = this.groups.on('error', (error) => this.errors.push(error)).start()
  }

  row(id: string): ListedGroup {
    const row = this.groups.list.value.find((one) => one.id === id)
    if (row === undefined) throw new Error(`${this.profile.name} does not list ${id}`)
    return row
  }

  /** Resolves when the writes of `work` are in the journal. */
  async use<Result>(id: string, work: (store: GroupStore) => Result | Promise<Result>): Promise<Result> {
    const store = await this.groups.open(id)
    try {
      return await work(store)
    } finally {
      await store.close()
    }
  }

  /** Counts an item. A lost write leaves 0, and a doubled one 2. */
  add(id: string, item: string): Promise<unknown> {
    return this.use(id, (store) => store.counter(item).increment())
  }

  /** Lists each item as often as it was counted. */
  items(id: string): Promise<string[]> {
    return this.use(id, (store) => store.names().flatMap(({ name }) => Array<string>(store.counter(name).value).fill(name)))
  }

  async savedItems(id: string): Promise<string[]> {
    await this.groups.ready(id)
    return this.items(id)
  }

  setVisible(isVisible: boolean): void {
    this.#isVisible = isVisible
    this.thread.soon(() => this.#onUse())
  }

  freeze(): void {
    this.#isVisible = false
    if (this.thread.state === 'running') this.thread.state = 'frozen'
  }

  wake(): void {
    this.thread.wake()
    this.setVisible(true)
  }

  crash(): void {
    this.thread.state = 'dead'
    this.cut()
  }

  quit(): void {
    this.thread.soon(() => void this.groups.close().catch(ignore).then(() => this.crash()))
  }

  cut(): void {
    for (const socket of this.#sockets.splice(0)) socket.destroy()
  }

  onNetwork(): void {
    if (this.profile.isOnline) this.thread.soon(() => this.#onOnline())
    else this.cut()
  }

  async read(): Promise<Versioned> {
    await this.thread.sleep(1)
    const { catalog } = this.profile
    await this.thread.sleep(1)
    return catalog
  }

  write(version: number, text: string): Promise<boolean> {
    return this.thread.store(() => {
      if (version !== this.profile.catalog.version + 1) return false
      this.profile.catalog = { version, text }
      return true
    })
  }

  async readReceipts(): Promise<Map<string, string>> {
    await this.thread.sleep(1)
    return new Map(this.profile.receipts)
  }

  writeReceipts(texts: ReadonlyMap<string, string | null>): Promise<void> {
    return this.thread.store(() => {
      for (const [key, text] of texts) {
        if (text === null) this.profile.receipts.delete(key)
        else this.profile.receipts.set(key, text)
      }
    })
  }

  async take(slot: number, from: TakeFrom, options: Omit<AnyRoomsOptions, 'journal'>): Promise<GroupRooms | null> {
    const { grants, storages, name } = this.profile
    const grant: Grant = { tab: this, rooms: null }
    if (!await this.#lock(slot, from, grant)) return null
    const journal = (storages[slot] ??= new Storage()).journalsOf(this.thread)
    const free = (): unknown => grants.get(slot) === grant && grants.delete(slot)
    const rooms = await this.#startRooms({ ...options, host: options.host ?? `${name}-${slot}`, journal }).catch((error) => {
      if (free() === true) throw error
      return null
    })
    grant.rooms = rooms
    rooms?.on('close', () => void rooms.close().then(free, free))
    if (grants.get(slot) === grant) return rooms
    giveWay(rooms?.on('error', ignore) ?? null)
    return null
  }

  channel(name: string, receive: (text: string) => void): TabChannel {
    const { profile } = this
    const own = { tab: this, name, receive }
    profile.listeners.add(own)
    const post = (text: string): void => {
      for (const other of profile.listeners) {
        if (other === own || other.name !== name) continue
        profile.deliveries += 1
        other.tab.thread.after(1, () => profile.listeners.has(other) && other.receive(text))
      }
    }
    return { post, close: () => void profile.listeners.delete(own) }
  }

  hide(secret: string): void {
    if (this.address.includes(secret)) this.address = ''
  }

  isVisible(): boolean {
    return this.#isVisible
  }

  watch(listener: () => void): void {
    this.#onUse = listener
  }

  async close(): Promise<void> {
    this.#onUse = ignore
  }

  async #lock(slot: number, from: TakeFrom, grant: Grant): Promise<boolean> {
    const { grants } = this.profile
    await this.thread.sleep(1)
    for (let waitedMs = 0;; waitedMs += 20) {
      const held = grants.get(slot)
      const state = held?.tab.thread.state ?? 'dead'
      if (state !== 'dead' && from === 'nobody') return false
      if (state === 'running' && from === 'hidden' && held?.tab.isVisible() === true) return false
      if (state === 'dead' || waitedMs >= silentMs) {
        held?.tab.thread.soon(() => giveWay(held.rooms))
        grants.set(slot, grant)
        return true
      }
      if (state === 'running') giveWay(held?.rooms ?? null)
      await this.thread.sleep(20)
    }
  }

  #startRooms(options: AnyRoomsOptions): Promise<GroupRooms> {
    const dial = async (): Promise<Socket> => {
      await this.thread.sleep(10)
      if (!this.profile.isOnline) throw new Error('the device is offline')
      const socket = this.profile.world.dial(this.thread)
      this.#sockets.push(socket)
      return socket
    }
    const onWake = (wake: () => void): () => void => {
      this.#onOnline = wake
      return ignore
    }
    const journalsIn = (): never => {
      throw new Error('the simulation has no folders')
    }
    return startRooms(options, {
      network: { diallerOf: () => ({ read: String, dial }), onWake },
      journalsIn,
      createCore,
      createStore
    })
  }
}

function giveWay(rooms: GroupRooms | null): void {
  rooms?.close().catch(ignore)
  for (const stream of [...rooms?.streams.open ?? []]) stream.source(true, ignore)
}
