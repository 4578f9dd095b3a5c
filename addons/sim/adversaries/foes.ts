/**
 * Adds adversaries (hostile peers, `foes` in the API) to a simulated network.
 *
 * An adversary connects over an ordinary link, but builds its own frames. It may forge values, but
 * must not be able to crash, exhaust or silence a host. Each forgery is recorded, so that checks
 * can skip exactly the forged data.
 */
import { GossipError, shown } from '../../../lib/base/errors.js'
import { replicaOf } from '../checks/check.js'
import type { Sparing } from '../checks/check.js'
import { TrafficRecord } from './traffic-record.js'
import { doubler, forger, impostor, prophet, reaper, tangler } from './forgeries.js'
import { echo, liar, miser, poser, replayer, waverer, withholder } from './false-claims.js'
import { AdversaryLink } from './adversary-link.js'
import { babbler, flapper, flooder, mangler, staller } from './garbage.js'
import { AdversaryContext } from './context.js'
import type { Behaviour } from './context.js'
import type { SimHost } from '../host.js'
import { pipeOptionsOf } from '../link.js'
import type { LinkOptions } from '../link.js'
import type { Network } from '../network.js'

/** All kinds of adversaries. */
export const foeKinds = {
  liar,
  miser,
  waverer,
  withholder,
  replayer,
  echo,
  poser,
  forger,
  doubler,
  impostor,
  reaper,
  prophet,
  tangler,
  babbler,
  mangler,
  flooder,
  staller,
  flapper
} satisfies Record<string, (context: AdversaryContext) => Behaviour>

export type FoeKind = keyof typeof foeKinds

export type FoesOptions = Omit<LinkOptions, 'streams'> & {
  /** The mean interval between the actions of an adversary on one connection. Default 100. */
  actMs?: number
  /** The number of hosts to which each adversary connects. Default 2. */
  hostsEach?: number
}

export class Foes {
  readonly lines: AdversaryLink[] = []
  readonly deeds = new TrafficRecord()
  private isStopped = false

  constructor(
    private readonly network: Network,
    private readonly options: FoesOptions
  ) {
    network.watch({
      crash: (host) => {
        for (const line of this.lines) if (line.host === host) line.drop(false)
      }
    })
  }

  /** Adds an adversary, and connects it to random existing hosts. */
  add(kind: FoeKind): void {
    if (!Object.hasOwn(foeKinds, kind)) {
      throw new GossipError('ERR_OPTION', `there is no foe ${shown(kind)}; there are ${Object.keys(foeKinds).join(', ')}.`)
    }
    const context = this.createContext(`${kind}-foe`)
    const behaviour: Behaviour = foeKinds[kind](context)
    const hosts = this.network.chance.shuffled(this.network.hosts).slice(0, this.options.hostsEach ?? 2)
    for (const host of hosts) this.scheduleAction(this.join(host, context, behaviour), behaviour)
  }

  /** Connects a scripted adversary to one host. It sends a hello, then only the caller's frames. */
  hand(host: string): AdversaryLink {
    return this.join(this.network.host(host), this.createContext('hand'), { act: () => {} })
  }

  /** Disconnects all adversaries permanently. */
  stop(): void {
    this.isStopped = true
    for (const line of this.lines) line.stop()
  }

  /**
   * Selects the places that checks must skip:
   *
   * - Authors whose changes were forged.
   * - Names whose expiry or content was forged.
   * - Ended lives about which an adversary made a claim.
   *
   * A host that believed such a claim does not request the missing changes. Only an audit finds
   * them.
   */
  readonly spares: Sparing = (place) => {
    return this.deeds.taints(place) || (this.deeds.stated.has(place.author) && this.isLost(place.author))
  }

  private isLost(author: string): boolean {
    return !this.network.running.some(({ store }) => replicaOf(store).own.id === author)
  }

  private createContext(name: string): AdversaryContext {
    return new AdversaryContext(name, this.network, this.network.chance, this.deeds)
  }

  private join(host: SimHost, context: AdversaryContext, behaviour: Behaviour): AdversaryLink {
    const { clock, chance } = this.network
    const options = { clock, chance, pipe: pipeOptionsOf(this.options, chance), redialMs: this.options.redialMs ?? 200 }
    const line = new AdversaryLink(host, context, options, behaviour)
    this.lines.push(line)
    line.connect()
    return line
  }

  private scheduleAction(line: AdversaryLink, behaviour: Behaviour): void {
    const { clock, chance } = this.network
    clock.after(chance.span(this.options.actMs ?? 100), () => {
      if (this.isStopped) return
      if (line.up) behaviour.act(line)
      this.scheduleAction(line, behaviour)
    })
  }
}

/**
 * Adds one adversary to the network for each entry of `kinds`. A kind may appear more than once.
 */
export function foes(network: Network, kinds: readonly FoeKind[], options: FoesOptions = {}): Foes {
  const all = new Foes(network, options)
  for (const kind of kinds) all.add(kind)
  return all
}
