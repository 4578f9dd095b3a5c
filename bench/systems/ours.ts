/**
 * pull-gossip as its users get it: the compiled package, its own codec, its own TCP.
 *
 * The bench waits until the store holds enough cells, and then reads the sum from its counters. Where a row listens to each change, the sum is kept as changes come
 * in, as for all rivals.
 */
import type * as Main from '../../index.js'
import type * as Codec from '../../lib/protocol/wire/codec.js'
import type * as Tcp from '../../addons/entries/tcp.js'
import { built } from '../built.js'
import { nowNs, type System } from '../system.js'
import { Tally, Values } from '../tally.js'

const main = await built<typeof Main>('index')
const { doubleline } = await built<typeof Codec>('codec')
const tcp = await built<typeof Tcp>('tcp')

/** How often what is held is looked at. */
const lookMs = 5

/** Names are summed only so long after all are held: going through them would hold up the word that they are, for which the writer waits. */
const restMs = 250

/** Keeps the sum of what other hosts counted, from the `change` events of a store. */
class Told extends Tally {
  private readonly values = new Values()

  constructor(store: Main.Store, onNews: (name: string) => void) {
    super()
    this.onNews = onNews
    store.on('change', ({ name, body }, from) => {
      if (from !== null) this.take(name, this.values.rise(name, (body as [plus: number])[0]))
    })
  }
}

class Ours implements System {
  readonly store: Main.Store
  summingMs = 0
  private added = 0
  private told: Told | null = null

  constructor(readonly host: string) {
    this.store = main.createStore({ host })
  }

  /** Only who listens has changes told one by one. */
  set onNews(tell: (name: string) => void) {
    this.told = new Told(this.store, tell)
  }

  listen(): Promise<number> {
    const server = tcp.createServer((connection) => this.join(connection))
    return new Promise((resolve, reject) => {
      server.listen(0, '127.0.0.1', (error) => (error === null ? resolve(server.address()?.port ?? 0) : reject(error)))
    })
  }

  connect(port: number): Promise<void> {
    return new Promise((resolve) => {
      this.store.once('sync', () => resolve())
      this.join(tcp.connect(port, '127.0.0.1'))
    })
  }

  /** Who writes before anybody is there loses nothing. */
  joined(): Promise<void> {
    return Promise.resolve()
  }

  add(name: string, n: number): void {
    this.added += n
    this.store.counter(name).increment(n)
  }

  /** A store owns no queue: there is nothing to wait for but its turn. */
  drained(): null {
    return null
  }

  async reach(sum: number, names: number): Promise<number> {
    if (this.told !== null) return this.told.reach(sum)
    let at = await this.look(() => this.store.statistics().cells >= names)
    await new Promise((resolve) => setTimeout(resolve, restMs))
    if (this.sum() !== sum) at = await this.look(() => this.sum() === sum)
    return at
  }

  settled(): Promise<unknown> {
    return this.store.settled()
  }

  received(): number {
    return this.store.statistics().recvChanges
  }

  /** Resolves, with the moment, when something is so. */
  private async look(isSo: () => boolean): Promise<number> {
    while (!isSo()) await new Promise((resolve) => setTimeout(resolve, lookMs))
    return nowNs()
  }

  /** What all counters come to, but for what was added here. */
  private sum(): number {
    const before = process.cpuUsage()
    let sum = -this.added
    for (const { name } of this.store.names()) sum += this.store.counter(name).value
    const { user, system } = process.cpuUsage(before)
    this.summingMs += (user + system) / 1_000
    return sum
  }

  private join(connection: Tcp.Connection): void {
    const stream = this.store.createStream()
    connection.sink(doubleline.stringify()(stream.source))
    stream.sink(doubleline.parse()(connection.source))
  }
}

export const make = (host: string): Promise<System> => Promise.resolve(new Ours(host))
