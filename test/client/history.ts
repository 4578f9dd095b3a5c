/**
 * Plays one random history of pages and servers, and checks the promise of a client.
 *
 * Each increment has its own digit of a counter, in base 4. So a value shows how often each write
 * has counted.
 */
import { Edits, sharedSet, type Tracked } from './edits.js'
import { World, type Page, type Server } from './world.js'
import type { Storage } from './storage.js'

type Increment = Tracked & { name: string; amount: number; isRefusalTold: boolean }

/** `open` has the writes that were made since the page last had nothing pending. */
type Tab = { page: Page; storage: Storage | undefined; open: Tracked[] }

const digits = 24
const names = ['n0', 'n1', 'n2', 'forbidden']

function timesOf(value: number, { amount }: Increment): number {
  return Math.floor(value / amount) % 4
}

class History {
  readonly faults: string[] = []
  readonly world: World
  readonly increments: Increment[] = []
  readonly edits: Edits
  readonly tabs: Tab[]
  /** The last write of the register, if it must win; when any was made. */
  title: number | null = null
  titleAt = -Infinity
  readonly hasJournals: boolean
  readonly hasSmallTable: boolean
  readonly canFreeze: boolean
  hasLostMemory = false
  hasSkippedDay = false
  hasFailedStorage = false
  readonly openedAt = new WeakMap<Tab, number>()

  constructor(seed: number) {
    const world = this.world = new World(seed)
    const { chance } = world
    this.edits = new Edits(world)
    this.hasJournals = chance.odds(0.7)
    this.hasSmallTable = chance.odds(0.3)
    this.canFreeze = chance.odds(0.7)
    const options = {
      limits: { clientAmountMax: 4 ** digits, visitsMax: this.hasSmallTable ? 1 : 1_000 },
      authorize: ({ host }: { host: string }) =>
        host !== 'client' ||
        { write: ({ name }: { name: string }) => name !== 'forbidden', sets: true, expire: true, delete: true }
    }
    for (const host of ['a', 'b', 'c'].slice(0, chance.whole(1, 3)))
      world.server(host, options, this.hasJournals || chance.odds(0.5))
    const storage = world.storage()
    this.tabs = [storage, storage, undefined].map((one) => this.open(one))
  }

  open(storage: Storage | undefined): Tab {
    const { world, world: { chance, servers } } = this
    const page = world.page({
      route: () => chance.pick(servers),
      skewMs: chance.pick([0, 3_600_000, -3_600_000]),
      canFreeze: this.canFreeze,
      ...storage && { storage }
    })
    const tab: Tab = { page, storage, open: [] }
    const find = (write: { name: string; amount?: number }): Increment[] =>
      this.increments.filter(({ name, amount }) => name === write.name && amount === write.amount)
    page.client.on('error', (error) => {
      if ((error as { code?: string }).code !== 'ERR_DISK') this.faults.push(String(error))
    })
    page.client.on('refused', (write, code) => {
      for (const one of find(write)) one.isRefusalTold = true
      if (write.name !== 'forbidden') this.faults.push(`${JSON.stringify(write)} was refused with ${code}`)
    })
    page.client.on('unsure', (writes) => {
      for (const one of writes.flatMap((write) => [...find(write), ...this.edits.find(write)])) one.mayBeLost = true
      if (!this.hasSmallTable && !this.hasLostMemory && !this.hasSkippedDay)
        this.faults.push('a write is unsure without a reason')
    })
    for (const name of names) page.client.counter(name).subscribe(() => this.checkShown(tab, name))
    page.watch(page.client.register('title'))
    page.watch(page.client.set(sharedSet))
    page.client.here('room/', 1)
    return tab
  }

  /** With one server, a page never shows a write twice, nor more than all writes together. */
  checkShown({ page }: Tab, name: string): void {
    const { value } = page.client.counter(name)
    if (this.world.servers.length > 1) return
    const made = this.increments.filter((one) => one.name === name)
    if (value > made.reduce((sum, { amount }) => sum + amount, 0) || made.some((one) => timesOf(value, one) > 1))
      this.faults.push(`a page shows a write of ${name} twice`)
  }

  increment(tab: Tab): void {
    const name = this.world.chance.pick(names)
    const amount = 4 ** this.increments.filter((one) => one.name === name).length
    if (amount >= 4 ** digits) return
    const one = { name, amount, mayBeLost: false, isRefusalTold: false }
    this.increments.push(one)
    tab.open.push(one)
    tab.page.client.counter(name).increment(amount)
  }

  /** A page knows the server's time only as well as the hello was fast. So writes are far apart. */
  writeTitle({ page: { client } }: Tab): void {
    const now = this.world.clock.now()
    if (!client.coherent || now < this.titleAt + 14_000) return
    this.title = this.titleAt = now
    client.register('title').write(now)
  }

  /** Notes that a page may have lost what it has not had confirmed. */
  lose(tab: Tab): void {
    for (const one of tab.open) one.mayBeLost = true
    if (tab.page.client.status.value.pending > 0) this.title = null
  }

  async leave(tab: Tab): Promise<void> {
    const { chance } = this.world
    const how = chance.pick(['frozen', 'gone', 'crash'] as const)
    // A page that has just opened may be closed before its database is open.
    const isKept = tab.storage?.fails === 'never' && how !== 'crash' &&
      this.world.clock.now() > (this.openedAt.get(tab) ?? 0) + 200
    if (tab.storage !== undefined) this.edits.endScript(tab.page.client)
    if (how === 'crash') tab.page.crash()
    else await tab.page.hide(how, ...Array.from({ length: chance.whole(0, 2) }, () => () => this.increment(tab)))
    if (!isKept && (how !== 'frozen' || tab.storage !== undefined)) this.lose(tab)
  }

  comeBack(index: number): void {
    const tab = this.tabs[index] as Tab
    if (tab.page.state === 'frozen') tab.page.show()
    else this.tabs[index] = this.open(tab.storage)
    this.openedAt.set(this.tabs[index] as Tab, this.world.clock.now())
  }

  disturbLink({ page }: Tab): void {
    const { chance } = this.world
    const end = page.ends.length === 0 ? null : chance.odds(0.7) ? page.end : chance.pick(page.ends)
    chance.pick([
      () => {
        if (end !== null) end.isHeld = true
      },
      () => {
        if (end !== null) end.isHeld = end.other.isHeld = true
      },
      () => {
        for (const one of [end, end?.other]) one?.release()
      },
      () => end?.reset(),
      () => {
        for (const one of [end, end?.other]) one?.reset()
      },
      () => {
        page.isOffline = !page.isOffline
        page.dispatch(page.isOffline ? 'offline' : 'online')
      }
    ])()
  }

  disturbServer(server: Server): void {
    if (!server.isUp) return void server.start()
    server.kill().skewMs = this.world.chance.pick([0, 0, -3_000])
    this.hasLostMemory ||= server.shelf === null
    if (this.world.chance.odds(0.6)) server.start()
  }

  disturbStorage(storage: Storage): void {
    storage.fails = this.world.chance.pick(['never', 'never', 'put', 'always'] as const)
    // A client deletes a record that it cannot update, also one of a page that is gone.
    if (storage.fails !== 'never') this.hasFailedStorage = true
  }

  async step(): Promise<void> {
    const { world, world: { chance } } = this
    const index = chance.whole(0, this.tabs.length - 1)
    const tab = this.tabs[index] as Tab
    const x = chance.next()
    if (tab.page.state !== 'running') {
      if (x < 0.5) this.comeBack(index)
    } else if (x < 0.25) this.increment(tab)
    else if (x < 0.48) { for (let i = chance.whole(1, 3); i > 0; i -= 1) tab.open.push(this.edits.write(tab.page.client)) }
    else if (x < 0.55) this.writeTitle(tab)
    else if (x < 0.65) await this.leave(tab)
    else if (x < 0.85) this.disturbLink(tab)
    else if (x < 0.99) this.disturbServer(chance.pick(world.servers))
    else if (x < 0.995 && tab.storage !== undefined) this.disturbStorage(tab.storage)
    else {
      world.skippedMs += 90_000_000
      this.hasSkippedDay = true
    }
    await world.run(chance.pick([0, 2, 5, 10, 20, 50, 300, 2_000]))
    this.edits.undo()
    for (const one of this.tabs) {
      if (one.page.state === 'running') { for (const name of names) this.checkShown(one, name) }
      // Just after a return from the cache, the writes that the page has left may not be on the disk.
      const isSteady = one.page.state === 'running' && world.clock.now() > (this.openedAt.get(one) ?? -Infinity) + 200
      if (isSteady && one.page.client.status.value.pending === 0) one.open = []
    }
  }

  /** Ends all trouble, and waits until all pages are answered. */
  async heal(): Promise<void> {
    const { world, tabs } = this
    for (const server of world.servers) if (!server.isUp) server.start()
    for (const [index, { page, storage }] of tabs.entries()) {
      if (storage !== undefined) storage.fails = 'never'
      page.isOffline = false
      for (const end of page.ends) for (const one of [end, end.other]) one.release()
      if (page.state !== 'running') this.comeBack(index)
    }
    const isCalm = (): boolean =>
      tabs[0]?.storage?.records.size === 0 && world.servers.every(({ node }) => node.store.coherent) &&
      tabs.every(({ page: { client } }) => client.coherent && client.status.value.pending === 0)
    for (let i = 0, calm = 0; calm < 3; i += 1) {
      if (i === 100) return void this.faults.push('the pages never had all their answers')
      await world.run(2_000)
      calm = isCalm() ? calm + 1 : 0
    }
  }

  check(): void {
    const { faults, world: { servers } } = this
    const server = servers[0] as Server
    const mayLoseAny = this.hasLostMemory || this.hasFailedStorage
    for (const one of this.increments) {
      const times = timesOf(server.counter(one.name), one)
      const isForbidden = one.name === 'forbidden'
      if (times > (isForbidden ? 0 : 1)) faults.push(`${one.amount} of ${one.name} counted ${times} times`)
      if (one.mayBeLost || mayLoseAny) continue
      if (isForbidden ? !one.isRefusalTold : times === 0)
        faults.push(`${one.amount} of ${one.name} was lost, and no page was told`)
    }
    faults.push(...this.edits.faultsIn(server.node.store, mayLoseAny))
    const tags = server.node.store.set(sharedSet).values().sort().join()
    const title = server.node.store.register('title').value
    if (this.title !== null && !mayLoseAny && title !== this.title)
      faults.push(`the title of ${JSON.stringify(title)} won over ${this.title}`)
    for (const { page: { client } } of this.tabs) {
      const isEqual = names.every((name) => client.counter(name).value === server.counter(name)) &&
        client.register('title').value === title && client.set(sharedSet).value.toSorted().join() === tags
      if (!isEqual) faults.push('a page shows other values than the server')
    }
  }
}

/** Returns the faults of one history. */
export async function play(seed: number): Promise<string[]> {
  const history = new History(seed)
  for (let i = 0; i < 120; i += 1) await history.step()
  await history.heal()
  history.check()
  return history.faults
}
