/**
 * Checks that stores doubt silent peers, and only those.
 *
 * - A store doubts an expected host after 2.3 ping intervals without data.
 * - The reason is `silent` if that host has an open session.
 * - A store does not doubt a host as `silent` that has just sent data.
 * - At rest, a store that receives data from all expected hosts is coherent.
 *
 * A host counts as expected once a store has doubted it. The `incoherent` event names only the
 * first doubted hosts, so the check also calls `doubts()`. A stream's `id` under which no host has
 * answered yet counts only while it is doubted, because that doubt may end with the stream.
 */
import { silentPings } from '../../../lib/base/limits.js'
import type { Doubt } from '../../../lib/host/core/coherence.js'
import type { Store } from '../../../lib/host/store/store.js'
import type { SimHost } from '../../../addons/sim/host.js'
import type { SimLink } from '../../../addons/sim/link.js'
import type { Network } from '../../../addons/sim/network.js'
import { shortened, replicaOf } from '../../../addons/sim/checks/check.js'
import type { Check } from '../../../addons/sim/checks/check.js'
import { isAwake } from './expiry.js'

const lookMs = 100

/** Tolerance for the delay until a store reports a doubt. */
const slackMs = 5

class SilenceCheck {
  readonly faults = new Set<string>()
  private readonly expected = new WeakMap<Store, Set<string>>()
  /** When and over which connection data last arrived. The key is "receiver sender". */
  private readonly lastData = new Map<string, { at: number; link: SimLink; connection: number }>()
  /** The connections on which a host has accepted its peer's hello, as "receiver connection". */
  private readonly greeted = new WeakMap<SimLink, Set<string>>()

  constructor(private readonly network: Network) {}

  watchStore(store: Store): void {
    this.expected.set(store, new Set())
    this.expectedBy(store)
    store.on('connect', ({ host }) => {
      const data = this.lastData.get(`${store.host} ${host}`)
      if (data === undefined) return
      this.greeted.set(data.link, (this.greeted.get(data.link) ?? new Set<string>()).add(`${store.host} ${data.connection}`))
    })
    store.on('incoherent', (doubts) => this.expectedBy(store, doubts))
  }

  onChunk(link: SimLink, to: SimHost): void {
    const from = link.hosts[0] === to ? link.hosts[1] : link.hosts[0]
    const { connections: connection } = link
    // A paused host receives the data when it resumes.
    to.act(() => this.lastData.set(`${to.name} ${from.name}`, { at: this.network.clock.now(), link, connection }))
  }

  inspect(): void {
    for (const host of this.network.running) {
      if (!isAwake(host)) continue
      const doubts = new Map(host.store.doubts().map((doubt) => [doubt.host, doubt]))
      for (const other of this.expectedBy(host.store)) this.checkPeer(host, other, doubts.get(other))
      if (host.store.coherent !== (doubts.size === 0)) {
        this.faults.add(`${host.name} reports that it is ${host.store.coherent ? '' : 'in'}coherent, with ${doubts.size} doubts`)
      }
    }
  }

  /**
   * Describes the hosts that are incoherent although no expected peer is silent. Call it at rest.
   */
  incoherent(): string[] {
    const silent = (host: SimHost): boolean => {
      return [...this.expectedBy(host.store)].some((other) => this.quietMs(host, other) > this.silenceMsMax(host))
    }
    return this.network.running.filter((host) => !silent(host) && !host.store.coherent).map((host) => {
      const doubted = host.store.doubts().map(({ host: other, why }) => `${other} (${why})`)
      return `${host.name} receives data from all expected hosts, but doubts ${doubted.join()}`
    })
  }

  /** Notes the hosts that a store doubts, and returns all that it expects. */
  private expectedBy(store: Store, doubts = store.doubts()): Set<string> {
    const expected = this.expected.get(store) ?? new Set()
    for (const { host, why } of doubts) if (why !== 'disconnected' || store.core.coherence.expected.has(host)) expected.add(host)
    return new Set([...expected, ...doubts.map(({ host }) => host)])
  }

  private checkPeer(host: SimHost, other: string, doubt: Doubt | undefined): void {
    const quietMs = this.quietMs(host, other)
    if (doubt === undefined && quietMs > this.silenceMsMax(host) + slackMs) {
      this.faults.add(`${host.name} does not doubt ${other}, which has been silent for too long`)
    }
    if (doubt?.why === 'silent' && this.isStillConnected(host, other) && quietMs < this.silenceMsMax(host) - slackMs) {
      this.faults.add(`${host.name} doubts ${other} as silent, but has just received data from it`)
    }
    const open = [...replicaOf(host.store).sessions].some(({ peer }) => peer?.host === other)
    if (open && doubt !== undefined && doubt.why !== 'silent' && quietMs > this.silenceMsMax(host) + slackMs) {
      this.faults.add(`${host.name} doubts ${other} as ${doubt.why}, but it has been silent for too long`)
    }
  }

  private quietMs(host: SimHost, other: string): number {
    return this.network.clock.now() - (this.lastData.get(`${host.name} ${other}`)?.at ?? 0)
  }

  /**
   * Whether the connection that last carried data from `other` is still up, and has a session.
   *
   * A session on a connection that was lost without notice may correctly count as silent.
   * So may an old session while the hello on a new connection is not accepted.
   */
  private isStillConnected(host: SimHost, other: string): boolean {
    const heard = this.lastData.get(`${host.name} ${other}`)
    if (heard?.link.up !== true || heard.link.connections !== heard.connection) return false
    return this.greeted.get(heard.link)?.has(`${host.name} ${heard.connection}`) === true
  }

  private silenceMsMax({ store }: SimHost): number {
    return silentPings * replicaOf(store).limits.pingMs
  }
}

/** Creates the check, which watches the network from now on. */
export function doubts(network: Network): Check {
  const silence = new SilenceCheck(network)
  for (const { store } of network.hosts) silence.watchStore(store)
  network.watch({
    start: (_, store) => silence.watchStore(store),
    chunk: (link, to) => silence.onChunk(link, to)
  })
  const look = (): void => {
    silence.inspect()
    network.clock.after(lookMs, look)
  }
  network.clock.after(lookMs, look)
  return {
    faults: () => {
      silence.inspect()
      return shortened([...silence.faults, ...silence.incoherent()])
    }
  }
}
