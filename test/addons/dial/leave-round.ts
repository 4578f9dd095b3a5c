/**
 * Plays a random round in which a host closes with `leave` and comes back, up to three times.
 *
 * The other hosts keep it by its addresses, by a service name or by its name. It comes back
 * immediately or after minutes. Meanwhile a successor may take its first address.
 *
 * No host may expect it while it is away. In the end, all must keep and expect it as before.
 */
import { Chance } from '../../../addons/sim/chance.js'
import { VirtualClock } from '../../../addons/sim/clock.js'
import { Party, World } from './party.js'
import { eventFaults, pairFaults } from './round.js'

/** Long enough for several dials at the longest backoff. */
const quietMs = 200_000

const service = 'm:service'

/** How a host keeps the leaver: by one address, by both, by the service name, or by name alone. */
type Way = 'address' | 'addresses' | 'service' | 'name'

class LeaveRound {
  private readonly chance: Chance
  private readonly clock = new VirtualClock()
  private readonly world: World
  /** The hosts that stay. The leaver is `m`, so `a` decides about their links and `z` does not. */
  private readonly stayers: { party: Party; way: Way; isNamed: boolean }[]
  private leaver: Party
  private successor: Party | null = null
  /** Whether the leaver dials the others. */
  private readonly doesDial: boolean
  private lives = 0
  private readonly faults: string[] = []

  constructor(seed: number) {
    const chance = this.chance = new Chance(seed)
    this.world = new World(this.clock, () => chance.next(), chance.pick([1, 50, 1_000]))
    this.doesDial = chance.odds(0.5)
    const ways: Way[] = this.doesDial ? ['address', 'addresses', 'service', 'name'] : ['address', 'addresses', 'service']
    this.stayers = ['a', 'z'].map((host) => {
      const way = chance.pick(ways)
      return { party: new Party(this.world, host, 'life1', `m:${host}`), way, isNamed: way === 'name' || chance.odds(0.3) }
    })
    this.leaver = this.start()
  }

  run(): string[] {
    const { chance, clock } = this
    for (const { party, way } of this.stayers) {
      if (way !== 'name')
        party.handle({ type: 'connect', uris: { address: ['m:1'], addresses: ['m:1', 'm:2'], service: [service] }[way] })
    }
    clock.run(30_000)
    for (const { party, isNamed } of this.stayers) if (isNamed) party.handle({ type: 'keep', host: 'm', isKept: true })
    for (let n = chance.whole(1, 3); n > 0 && this.faults.length === 0; n -= 1) {
      this.leaveAndReturn()
      clock.run(quietMs)
      this.checkBack()
    }
    return this.faults
  }

  private start(): Party {
    this.lives += 1
    const party = new Party(this.world, 'm', `life${this.lives}`, this.successor === null ? 'm:1' : 'm:2')
    if (this.doesDial) {
      for (const uri of ['m:a', 'm:z']) party.handle({ type: 'connect', uris: [uri] })
    }
    return party
  }

  private leaveAndReturn(): void {
    const { chance, clock, world } = this
    const awayMs = chance.pick([0, 0, 100, 5_000, 100_000])
    const linked = this.stayers.filter(({ party }) => party.dial.link('m') !== null)
    this.leaver.leave()
    if (this.successor === null && chance.odds(0.3)) this.successor = new Party(world, 'successor', 'life1', 'm:1')
    clock.run(awayMs)
    for (const { party } of awayMs > world.delayMs ? linked : []) {
      if (party.dial.keeps('m') || party.expected.has('m')) this.faults.push(`${party.host} expects m while m is away`)
    }
    this.leaver = this.start()
  }

  private checkBack(): void {
    const { faults, leaver, successor } = this
    for (const { party, way, isNamed } of this.stayers) {
      const { host, dial, expected } = party
      // If the successor has the only address, the leaver is kept only if it is named and linked.
      const isReplaced = way === 'address' && successor !== null
      const mustKeep = !isReplaced || (isNamed && dial.link('m') !== null)
      if (mustKeep && (!dial.keeps('m') || dial.link('m') === null))
        faults.push(`${host} does not keep m, which is back (by ${way})`)
      // An address is not dialled while its last host has a link, which the leaver may have dialled.
      const mustFindSuccessor = successor !== null && (way === 'service' || (isReplaced && !this.doesDial))
      if (mustFindSuccessor && dial.link('successor') === null) faults.push(`${host} has no link to the successor (by ${way})`)
      const kept = dial.hosts().filter((other) => dial.keeps(other))
      if ([...expected].sort().join() !== kept.sort().join())
        faults.push(`${host} keeps ${kept.join()}, and expects ${[...expected].join()}`)
      faults.push(...pairFaults(party, leaver), ...eventFaults(party, Infinity))
    }
  }
}

/** Returns what went wrong in the round of a seed. */
export function runLeaveRound(seed: number): string[] {
  return new LeaveRound(seed).run()
}
