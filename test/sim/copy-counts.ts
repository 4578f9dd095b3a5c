/**
 * Measures in virtual time how often a change reaches a host of a mesh, and how soon.
 */
import type { SimHost } from '../../addons/sim/host.js'
import { Network } from '../../addons/sim/network.js'

export type MeshOptions = {
  hosts: number
  seed?: number
  /** Returns the latency of one frame. The default is 1 ms, plus a jitter of 0.1 ms on average. */
  latencyMs?: (network: Network, link: number) => number
}

export type Load = {
  /** Turns per second in which one of the writers writes. */
  rate: number
  turns: number
  writers: number
  /** With `bursts`, a turn writes ten changes, and some supersede others before they are sent. */
  what: 'changes' | 'events' | 'bursts'
}

/** `copies` and `bytes` are per change and host. `missed` counts the changes that never came. */
export type Figures = { copies: number; bytes: number; p50Ms: number; p99Ms: number; maxMs: number; missed: number }

/**
 * Returns a network in which each host has dialled eight others. Up to nine hosts are fully linked.
 */
export function mesh({ hosts, seed = 1, latencyMs = ({ chance }) => 1 + chance.span(0.1) }: MeshOptions): Network {
  const network = new Network({ seed, links: { bytesPerMs: 100_000 } })
  const names = Array.from({ length: hosts }, (_, i) => network.add(`h${i}`).name)
  for (const name of names) {
    const others = names.filter((other) => other !== name).map((other) => ({ other, rank: network.chance.next() }))
    for (const { other } of others.sort((a, b) => a.rank - b.rank).slice(0, 8)) {
      const link = network.links.length
      if (network.between(name, other).length === 0)
        network.link(name, other)['pipeOptions'].latencyMs = () => latencyMs(network, link)
    }
  }
  network.run(6_000)
  return network
}

/** Lets each writer write once, so that the hosts choose their routes. */
export function warmUp(network: Network, { writers, what }: Pick<Load, 'writers' | 'what'>): void {
  measure(network, { rate: 20, turns: writers, writers, what })
}

/** Runs a load. `onTurn` is called before each turn, and may break something. */
export function measure(network: Network, { rate, turns, writers, what }: Load, onTurn = (_turn: number): void => {}): Figures {
  const { clock, chance, hosts, links } = network
  const total = (): [number, number] => [
    hosts.reduce((sum, { store }) => sum + store.statistics().recvChanges, 0),
    links.reduce((sum, { bytes }) => sum + bytes, 0)
  ]
  const [copiesBefore, bytesBefore] = total()
  const writtenAt = new Map<string, number>()
  const delays = new Map(hosts.map((host) => [host, [] as number[]]))
  let kept = 0
  const arrive = (host: SimHost, name: string): void => {
    const at = writtenAt.get(name)
    if (at !== undefined) delays.get(host)?.push(clock.now() - at)
  }
  network.watch({
    change(host, { name }, from) {
      if (from === null) return
      kept += 1
      arrive(host, name)
    },
    hear: arrive
  })
  for (let turn = 0; turn < turns; turn += 1) {
    onTurn(turn)
    const writer = hosts[turn % writers] as SimHost
    const name = `${turn} at ${clock.now()}`
    if (what === 'events') writer.bus.emit(name)
    else writer.store.counter(name).increment()
    if (what === 'bursts') {
      for (let i = 0; i < 9; i += 1) writer.store.counter(`hot ${chance.whole(1, 10)}`).increment()
    }
    writtenAt.set(name, clock.now())
    network.run(chance.span(1_000 / rate))
  }
  network.run(1_000)
  const [copies, bytes] = total()
  const sorted = network.running.flatMap((host) => delays.get(host) ?? []).sort((a, b) => a - b)
  const at = (share: number): number => sorted[Math.floor(share * (sorted.length - 1))] ?? NaN
  const needed = what === 'events' ? sorted.length : kept
  return {
    copies: (copies - copiesBefore) / needed,
    bytes: (bytes - bytesBefore) / needed,
    p50Ms: at(0.5),
    p99Ms: at(0.99),
    maxMs: at(1),
    missed: turns * (network.running.length - 1) - sorted.length
  }
}
