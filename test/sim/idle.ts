/**
 * Checks that hosts come to rest after a history: ten idle minutes cost only pings and small audits.
 *
 * The minutes are counted in ping intervals, so they are shorter for hosts that ping more often.
 */
import type { Store } from '../../index.js'
import type { Replica } from '../../lib/protocol/replica/replica.js'
import type { Session } from '../../lib/protocol/sync/session.js'
import type { Frame, Message } from '../../lib/protocol/wire/message.js'
import { replicaOf } from '../../addons/sim/checks/check.js'
import type { VirtualClock } from '../../addons/sim/clock.js'
import type { Network } from '../../addons/sim/network.js'
import type { World } from './world.js'

/** Ten minutes of the default `pingMs`. */
const intervals = 120

/** Work that is merely slow to end is no fault, so hosts get this many periods to show a quiet one. */
const periodsMax = 5

/** So many times a period's allowance ends the check early, because a storm is expensive to play. */
const stormFactor = 20

/** What one period may cost for each open session, or for each host in the case of journal writes. */
const costsMax = {
  /** A ping and an answer in each interval. */
  pings: 2.4 * intervals,
  'audit messages': 30,
  /** Audits send refused changes again. */
  changes: 5 * intervals,
  /** For each member of a mesh, whose sign of life the others pass on. */
  'member lists': intervals,
  'other messages': 12,
  'journal writes': 10,
  /** The simulated links need most of these, to carry the pings. */
  timers: 12 * intervals,
  redials: 0
}

type Cost = keyof typeof costsMax

/** Counts what some hosts do from its creation until `faults` is called. */
export class IdleMeter {
  /** How much time must pass meanwhile. */
  readonly periodMs: number
  readonly #costs = new Map<Cost, number>()
  readonly #sessions: Set<Session>
  readonly #timersBefore: number
  readonly #restores: (() => void)[] = []

  constructor(private readonly clock: VirtualClock, private readonly replicas: readonly Replica[]) {
    this.periodMs = intervals * Math.min(...replicas.map(({ limits }) => limits.pingMs))
    this.#sessions = new Set(this.#open())
    this.#timersBefore = clock['made']
    for (const session of this.#sessions) this.#watchFrames(session)
    for (const replica of replicas) this.#watchJournal(replica)
  }

  /** Stops counting, and returns the costs that were too high. */
  faults(): string[] {
    for (const restore of this.#restores) restore()
    this.#add('timers', this.clock['made'] - this.#timersBefore)
    this.#add('redials', this.#open().filter((session) => !this.#sessions.has(session)).length)
    return [...this.#costs].flatMap(([cost, count]) => {
      const max = this.#maxOf(cost)
      return count > max ? [`idle: ${count} ${cost} in ${intervals} ping intervals, instead of at most ${max}`] : []
    })
  }

  get isStorm(): boolean {
    return [...this.#costs].some(([cost, count]) => count > stormFactor * this.#maxOf(cost))
  }

  #maxOf(cost: Cost): number {
    const [hostCount, sessionCount] = [this.replicas.length, Math.max(1, this.#sessions.size)]
    if (cost === 'journal writes') return costsMax[cost] * hostCount
    return costsMax[cost] * sessionCount * (cost === 'member lists' ? hostCount : 1)
  }

  #open(): Session[] {
    return this.replicas.flatMap(({ sessions }) => [...sessions])
  }

  #watchFrames(session: Session): void {
    const receive = session.receive.bind(session)
    session.receive = (frame, ...rest) => {
      for (const message of [frame as Frame].flat()) this.#add(...costOf(message))
      return receive(frame, ...rest)
    }
    this.#restores.push(() => (session.receive = receive))
  }

  #watchJournal({ writer }: Replica): void {
    if (writer === null) return
    const { journal } = writer
    const [write, rewrite] = [journal.write.bind(journal), journal.rewrite.bind(journal)]
    const counted = <Args extends unknown[]>(run: (...args: Args) => void) => (...args: Args): void => {
      this.#add('journal writes', 1)
      run(...args)
    }
    Object.assign(journal, { write: counted(write), rewrite: counted(rewrite) })
    this.#restores.push(() => Object.assign(journal, { write, rewrite }))
  }

  #add(cost: Cost, count: number): void {
    this.#costs.set(cost, (this.#costs.get(cost) ?? 0) + count)
  }
}

function costOf(message: Message): [Cost, number] {
  if ('c' in message) return ['changes', message.q.length]
  if ('t' in message) return ['pings', 1]
  if ('members' in message) return ['member lists', 1]
  return ['g' in message ? 'audit messages' : 'other messages', 1]
}

type Hosts = Network | World | { clock: VirtualClock; stores: readonly Store[] }

function replicasOf(hosts: Hosts): Replica[] {
  if ('stores' in hosts) return hosts.stores.map(replicaOf)
  if ('running' in hosts) return hosts.running.map(({ store }) => replicaOf(store))
  return hosts.hosts.filter(({ alive }) => alive).map(({ replica }) => replica)
}

/** Lets time pass without writes. Returns what it costs too much, unless the hosts come to rest. */
export function idleFaults(hosts: Hosts): string[] {
  const replicas = replicasOf(hosts)
  for (let period = 1;; period += 1) {
    const meter = new IdleMeter(hosts.clock, replicas)
    for (let i = 0; i < intervals && !meter.isStorm; i += 1) hosts.clock.run(meter.periodMs / intervals)
    const { isStorm } = meter
    const faults = meter.faults()
    if (faults.length === 0 || isStorm || period === periodsMax) return faults
  }
}

/** Returns the faults of a history. If it has none, its hosts must also come to rest. */
export function withIdleFaults(faults: string[], hosts: Hosts): string[] {
  return faults.length > 0 ? faults : idleFaults(hosts)
}
