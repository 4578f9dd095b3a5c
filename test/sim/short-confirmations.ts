/**
 * Plays histories of plain stores, whose confirmations take two frames and whose claims are implied.
 * Journals are slow, lines are cut, frames of changes are lost, and hosts may run older versions.
 *
 * 1. `settled` names only peers whose memory and journal hold the write.
 * 2. No change leaves a host before its journal has it.
 * 3. Before any ping can help, nobody waits, no peer lags, and all hosts agree. After a lost frame,
 *    that holds three pings later.
 * 4. Between two hosts, a confirmation takes a round trip, however long the peer collects its acknowledgements.
 */
import pull from 'pull-stream'
import { createStore, type Store } from '../../index.js'
import type { Through } from '../../lib/base/pull.js'
import type { Journal } from '../../lib/protocol/persistence/journal.js'
import { Chance } from '../../addons/sim/chance.js'
import { minute, second, WorldTime } from '../promises/world/time.js'
import { Process } from '../addons/rooms/world/process.js'
import { Wire } from '../addons/rooms/world/wire.js'

const pingMs = 20 * second
const latencyMsMax = 10
const diskMsMax = 30

type Host = { store: Store; hasStored: (name: string) => boolean }
type Line = { ends: readonly [Host, Host]; wire?: Wire }

/** Returns a journal that takes `delayMs` for each write, and adds the written keys to `keys`. */
function slowJournal({ clock }: WorldTime, delayMs: number, keys: string[]): Journal {
  const journal: Journal = {
    durable: 'sync',
    doubt: null,
    damaged: false,
    source: null,
    onFault: null,
    load() {},
    write(entries, done) {
      const written = [...entries].map(([key]) => key)
      clock.after(delayMs, () => {
        keys.push(...written)
        done(null)
      })
    },
    rewrite: (done) => journal.write([...journal.source?.entries() ?? []], done),
    close: (done) => done(null)
  }
  return journal
}

class History {
  readonly faults: string[] = []
  readonly #time = new WorldTime()
  readonly #chance: Chance
  readonly #hosts: Host[] = []
  readonly #lines: Line[] = []
  #lossOdds = 0
  #hasLost = false
  #waiting = 0
  #count = 0

  constructor(seed: number, private readonly createOld: typeof createStore) {
    this.#chance = new Chance(seed)
  }

  async play(): Promise<void> {
    // `WorldTime` waits for promises only if it is called from one.
    await Promise.resolve()
    const [chance, hosts] = [this.#chance, this.#hosts]
    for (let count = chance.pick([2, 2, 3, 5]); count > 0; count -= 1) this.#addHost()
    if (hosts.length > 2 && chance.odds(0.5)) this.#lines.push({ ends: chance.shuffled(hosts).slice(0, 2) as [Host, Host] })
    await this.#run(pingMs + second)
    const writers = chance.pick([hosts, hosts.slice(0, 1)])
    this.#lossOdds = chance.pick([0, 0, 0.05])
    for (let step = 0; step < 30; step += 1) {
      this.#act(chance.pick(writers))
      if (chance.odds(0.8)) await this.#run(chance.pick([1, 20, 150]))
    }
    await this.#finish()
    await this.#playQuietEnd(hosts[0] as Host)
  }

  /** Makes single writes, so that no later frame can make up for a missing one. */
  async #playQuietEnd(host: Host): Promise<void> {
    const [time, chance, { store }] = [this.#time, this.#chance, host]
    if (chance.odds(0.5)) {
      // No peer ever sees this seq, so the next write leaves a gap there. It is a register, because
      // 0.19.0 cannot read an expiring counter.
      for (const { wire } of this.#lines) wire?.cut()
      store.register('brief').write(1, { expire: time.date() + 1 })
      await time.run(20 * minute)
      await this.#run(pingMs + second)
    }
    if (this.#hosts.length === 2 && chance.odds(0.5)) await this.#checkSpeed(host)
    this.#hasLost = false
    this.#lossOdds = chance.pick([0, 1])
    store.counter('calls').increment()
    await this.#finish()
  }

  async #finish(): Promise<void> {
    await this.#time.run(100)
    this.#lossOdds = 0
    await this.#run(this.#hasLost ? 3 * pingMs + 5 * second : 5 * second)
    this.#checkEnd()
  }

  #addHost(): void {
    const [time, chance, hosts] = [this.#time, this.#chance, this.#hosts]
    const keys: string[] = []
    const journal = chance.odds(0.3) ? slowJournal(time, chance.pick([1, diskMsMax]), keys) : undefined
    const isOld = hosts.length === 1 || (hosts.length > 1 && chance.odds(0.5))
    const store = (isOld ? this.createOld : createStore)({
      host: `h${hosts.length}`,
      time: time.clock,
      now: time.date,
      random: () => chance.next(),
      limits: { pingMs, timeoutMs: 10 * pingMs, haveMs: chance.pick([50, 400]) },
      // Audits would repair some faults.
      audit: chance.odds(0.5),
      journal
    })
    const host = { store, hasStored: (name: string) => journal === undefined || keys.some((key) => key.includes(name)) }
    if (hosts.length > 0) this.#lines.push({ ends: [host, chance.pick(hosts)] })
    hosts.push(host)
  }

  /** Lets time pass, and connects each line that is down. */
  async #run(ms: number): Promise<void> {
    for (let leftMs = ms; leftMs > 0; leftMs -= second) {
      for (const line of this.#lines) if (line.wire?.isUp !== true) this.#connect(line)
      await this.#time.run(Math.min(leftMs, second))
    }
  }

  #connect(line: Line): void {
    const { clock } = this.#time
    const [client, server] = line.ends
    const endOf = ({ store }: Host) => ({
      name: store.host,
      process: new Process(clock),
      stream: store.createStream({ onEnd() {} })
    })
    const latencyMs = this.#chance.pick([1, latencyMsMax])
    line.wire?.cut()
    line.wire = new Wire(clock, endOf(client), endOf(server), {
      latencyMs,
      toServer: this.#carrier(client),
      toClient: this.#carrier(server)
    })
  }

  #carrier({ hasStored }: Host): Through<unknown, unknown> {
    return pull.filter((frame: unknown) => {
      const names = ([frame].flat() as { c?: unknown; n: string[] }[]).flatMap(({ c, n }) => (c === undefined ? [] : n))
      for (const name of names)
        if (name.startsWith('once') && !hasStored(name)) this.faults.push(`${name} left before it was stored`)
      const isLost = names.length > 0 && this.#chance.odds(this.#lossOdds)
      this.#hasLost ||= isLost
      return !isLost
    })
  }

  #act(host: Host): void {
    const [chance, { store }] = [this.#chance, host]
    const deed = chance.pick(['count', 'overwrite', 'add', 'delete', 'cut', 'confirm', 'confirm', 'confirm'] as const)
    if (deed === 'count') store.counter('calls').increment()
    else if (deed === 'overwrite') { for (const value of [0, this.#count += 1]) store.register('last').write(value) }
    else if (deed === 'confirm') void this.#confirm(host)
    else if (deed !== 'cut') store.set('tags')[deed](chance.pick(['a', 'b']))
    else if (chance.odds(0.3)) chance.pick(this.#lines).wire?.cut()
  }

  async #confirm({ store }: Host): Promise<void> {
    const name = `once ${this.#count += 1}.`
    store.counter(name).increment()
    this.#waiting += 1
    const confirming = await store.settled({ peers: 1, timeoutMs: 60 * minute })
    this.#waiting -= 1
    for (const { store: peer, hasStored } of this.#hosts) {
      if (confirming.includes(peer.host) && (peer.counter(name).value !== 1 || !hasStored(name)))
        this.faults.push(`${peer.host} confirms ${name}, but lacks it`)
    }
  }

  #checkEnd(): void {
    const stores = this.#hosts.map(({ store }) => store)
    const viewOf = (store: Store): string =>
      JSON.stringify([
        store.names('once'),
        store.counter('calls').value,
        store.register('last').value,
        ['a', 'b'].map((tag) => store.set('tags').has(tag))
      ])
    if (new Set(stores.map(viewOf)).size > 1) this.faults.push('the hosts differ')
    if (this.#waiting > 0) this.faults.push(`${this.#waiting} calls of settled() hang`)
    for (const store of stores) {
      for (const { host, lag } of store.peers()) if (lag > 0) this.faults.push(`${host} lags by ${lag} at ${store.host}`)
    }
  }

  async #checkSpeed(host: Host): Promise<void> {
    const tripMs = 2 * latencyMsMax + 4 * diskMsMax + 5
    for (let i = 0; i < 4; i += 1) {
      if (this.#chance.odds(0.5)) { for (const amount of [1, 2]) host.store.counter('calls').increment(amount) }
      if (!await this.#time.isSettledIn(tripMs, this.#confirm(host))) this.faults.push('a confirmation is late')
    }
  }
}

/** Returns the faults of one history. `createOld` creates about half of its hosts. */
export async function shortConfirmationsHistory(seed: number, createOld = createStore): Promise<string[]> {
  const history = new History(seed, createOld)
  await history.play()
  return history.faults
}
